import { resolve } from 'node:path';
import { SpecError } from '../../../spec/error.ts';
import { MAX_COMPOSE_FILE_SIZE, type TreeSize } from '../limits.ts';
import { decodeComposeText, type LocalFiles } from '../local-files.ts';
import { createComposeProblems, throwProblems } from '../problems.ts';
import type { TreeFields } from '../values/tree.ts';
import { DotEnvError, parseDotEnv, TooLongError } from '../variables/dotenv.ts';
import { mergeVariables, type Variables } from '../variables/use.ts';
import { readCompose } from './read-compose.ts';

/**
 * The path that stands for standard input, as in `-f -`. It is passed to the file reader unchanged, while all other
 * paths are made absolute.
 */
export const STANDARD_INPUT = '-';

/** Parses the files that the user named. @throws SpecError with the mistakes of all files that can't be read */
export async function parseFiles(
  paths: readonly string[],
  read: LocalFiles['read'],
): Promise<readonly [TreeFields, ...TreeFields[]]> {
  const problems = createComposeProblems();
  const trees: TreeFields[] = [];
  for (const path of paths) {
    try {
      const content = await read(path === STANDARD_INPUT ? path : resolve(path));
      if (content === undefined) throw missingFile(path, '-f with the path of a Compose file');
      trees.push(readCompose(decodeComposeText(content, path), path));
    } catch (error) {
      problems.addAll(error, path);
    }
  }
  const [first, ...others] = trees;
  if (first === undefined || problems.all.length > 0) throwProblems(problems.all);
  return [first, ...others];
}

export function missingFile(path: string, remedy: string): SpecError {
  const found = 'the file does not exist';
  return new SpecError([{ path: '', value: undefined, found, remedy, position: undefined }], path);
}

/** A file of variables, such as `.env`. */
export interface VariablesFile {
  /** The file's path as the user typed it, for error messages. */
  readonly name: string;
  readonly text: string;
}

/**
 * Adds the variables of files. A later file overrides the earlier ones, and can refer to them.
 * @param environment the shell's variables, which override all files
 */
export function withVariables(
  files: readonly VariablesFile[],
  environment: Variables,
  {
    problems,
    notes,
    weigh,
  }: Pick<LocalFiles, 'problems' | 'notes'> & { readonly weigh?: (size: Partial<TreeSize>) => void },
): Variables {
  let own: Variables = {};
  for (const { name, text } of files) {
    try {
      const { variables, empty, characters } = parseDotEnv(text, environment, own);
      weigh?.({ values: Object.keys(variables).length, characters });
      // A name that doesn't look like a variable is probably the end of a password with a dollar sign, and is not
      // shown.
      const shown = (own: string) => (/^[A-Z_]+$/.test(own) || text.includes(`\${${own}`) ? own : 'the name after a $');
      notes.push(
        ...empty.map((one) => `${name}:${one.line}: ${shown(one.name)} has no value, so it is an empty text there`),
      );
      own = mergeVariables(own, variables);
    } catch (error) {
      if (!(error instanceof DotEnvError)) throw error;
      weigh?.({ characters: error instanceof TooLongError ? MAX_COMPOSE_FILE_SIZE : text.length });
      problems.add({ file: name, line: error.line, column: 1 }, [], undefined, error.found, error.remedy);
    }
  }
  return mergeVariables(own, environment);
}

/**
 * Reads a file of variables, or returns `undefined` if it doesn't exist. A file that isn't text is reported, and counts
 * as empty.
 */
export async function readVariablesFile(
  path: string,
  name: string,
  { read, inspect, problems, variableFiles, onSecrets }: Omit<LocalFiles, 'folder' | 'variables' | 'notes'>,
): Promise<VariablesFile | undefined> {
  onSecrets?.(path, 'variables');
  const content = await read(path).catch(async (error: unknown) => {
    // A folder named `.env` counts as no file, because Python's virtual environments are often called that.
    if ((await inspect(path))?.kind !== 'folder') throw error;
    return undefined;
  });
  if (content === undefined) return undefined;
  variableFiles?.set(path, variableFiles.get(path) ?? 'files');
  try {
    return { name, text: decodeComposeText(content, name) };
  } catch (error) {
    problems.addAll(error, name);
    return { name, text: '' };
  }
}
