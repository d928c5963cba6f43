import * as z from 'zod';
import { STACK_NAME } from '../../../base/names.ts';
import { FileTooLargeError } from '../../../base/text/file-size.ts';
import { identifyProject } from '../../../services/commands/own-stacks.ts';
import { STANDARD_INPUT } from '../../../services/compose/read/parse-files.ts';
import { DEFAULT_COMPOSE_FILES } from '../../../services/model/compose-options.ts';
import type { ComposeFiles } from '../../../services/model/options.ts';
import { SpecError } from '../../../spec/error.ts';
import { CliError } from '../../cli-error.ts';
import { parseOptions, type TypedArguments } from '../../command.ts';
import type { CliWorld, CommandContext } from '../../command-context.ts';
import { EXIT } from '../../exit-codes.ts';
import { createLocalInspector } from '../../system/inspect-local.ts';
import { printNotes } from '../../terminal/output.ts';
import {
  type ComposeSearch,
  createComposeSearch,
  type FoundFiles,
  findComposeFiles,
  listRecordedStacks,
  type TypedComposeOptions,
} from './find-compose-files.ts';

export const COMPOSE_OPTIONS = [
  {
    flags: '-f, --file <path>',
    what: `a Compose file; several override each other [as \`init\` recorded, or ${DEFAULT_COMPOSE_FILES[0]}]`,
    repeatable: true,
  },
  // Docker Compose calls this option `--profile`. It has another name here, because `--profile` chooses the AWS
  // profile.
  {
    flags: '--compose-profile <name>',
    what: 'also take the services of this profile [COMPOSE_PROFILES]',
    repeatable: true,
  },
  { flags: '--env-file <path>', what: 'a file with variables for the Compose files [.env]', repeatable: true },
] as const;

export const STACK_OPERAND = {
  syntax: '[stack]',
  what: "the stack's name, also one that `init` recorded [as in the Compose file, or the name of its folder]",
} as const;

export const VERBOSE_OPTION = {
  flags: '--verbose',
  what: 'print each step, and the whole plan with the notes of earlier plans',
} as const;

export const MAKE_PUBLIC_OPTION = {
  flags: '--make-public <host>',
  what: 'let this private host become public, which --yes alone does not allow',
  repeatable: true,
  destroys: true,
} as const;

export const SKIP_OPTION = {
  flags: '--skip <name>',
  what: 'override the refusal or warning that names this volume, file, variable or setting; this can give up data',
  repeatable: true,
} as const;

const NAMES = z.array(z.string().min(1)).default([]);
const CHOICE = z.object({ file: NAMES, composeProfile: NAMES, envFile: NAMES, cluster: z.string().optional() });

/**
 * Finds the Compose files that the user chose. The first operand is the stack, so without options the result is what
 * `cdk.json` records for that stack.
 * @throws CliError
 */
export async function resolveComposeFiles(world: CliWorld, args: TypedArguments): Promise<ComposeFiles> {
  const { file, composeProfile: profiles, envFile: envFiles, cluster } = parseOptions(args, CHOICE);
  if (cluster !== undefined && /\.ya?ml$/i.test(cluster)) {
    const remedy = `Use -f ${cluster}. Here, -c names the cluster.`;
    throw new CliError(EXIT.usage, `-c ${cluster} is a file, not a cluster`, remedy);
  }
  const disk = createLocalFileReader(world);
  const typed = { files: file, envFiles, profiles, stack: args.operands[0] };
  const { files: paths, ...found } = await findFilesOfStack(typed, createComposeSearch(world, disk));
  return { ...disk, ...found, paths, environment: world.variables, marksOf: world.marksOf };
}

/** Finds the files for the typed stack, or for the stack that the files name, and says whether they are its own. */
async function findFilesOfStack(
  typed: TypedComposeOptions,
  search: ComposeSearch,
): Promise<Omit<FoundFiles, 'chosenBy'> & Pick<ComposeFiles, 'chosenBy' | 'stack'>> {
  const { stack } = typed;
  const found = await findComposeFiles(typed, search);
  if (found.chosenBy === 'option') return { ...found, stack, chosenBy: 'option' };
  if (found.chosenBy === 'stackRecord') return { ...found, stack, chosenBy: 'ownRecord' };
  const recordedStacks = await listRecordedStacks(search);
  const isRecord = found.chosenBy === 'record';
  const needsName = stack === undefined ? recordedStacks.length > 0 : isRecord;
  const named = needsName
    ? await findNameOfStack({ ...search, paths: found.files, envFiles: found.envFiles })
    : undefined;
  // COMPOSE_PROJECT_NAME can name a further stack too, which must not get the files of the first stack.
  if (stack === undefined && named !== undefined && recordedStacks.includes(named))
    return await findFilesOfStack({ ...typed, stack: named }, search);
  const isFirstStack = stack === undefined || stack === named;
  return { ...found, stack, chosenBy: isRecord && isFirstStack ? 'ownRecord' : 'default' };
}

/** Finds the name that the files give their stack. Mistakes in the files are left to the command that reads them. */
async function findNameOfStack(files: Omit<ComposeFiles, 'stack'>): Promise<string | undefined> {
  try {
    const { stack } = await identifyProject({ ...files, inspect: files.inspect ?? createLocalInspector() });
    return STACK_NAME.test(stack) ? stack : undefined;
  } catch (error) {
    if (error instanceof SpecError) return undefined;
    throw error;
  }
}

/**
 * Runs a command's steps for the stack of these files, and names the files that were not read before the mistakes
 * that their absence may cause. Without mistakes, the steps print those notes among their own.
 */
export async function withNotesBeforeMistakes<T>(
  context: CommandContext,
  files: ComposeFiles,
  steps: () => Promise<T>,
): Promise<T> {
  const { notes = [], stack = await findNameOfStack(files) } = files;
  context.subject.stack = stack;
  try {
    return await steps();
  } catch (error) {
    if (error instanceof SpecError) printNotes(context, notes);
    throw error;
  }
}

/** Reads local files, and standard input as `-`. Each file is read only once, because it may be a pipe. */
export function createLocalFileReader(world: CliWorld) {
  const contents = new Map<string, Promise<Uint8Array | undefined>>();
  const read = (path: string) => {
    const content = contents.get(path) ?? readLocal(world, path);
    contents.set(path, content);
    return content;
  };
  return { read, inspect: world.inspect ?? createLocalInspector() };
}

/** Reads a local file, or standard input for `-`. @throws CliError for a file that can't be read, e.g. a directory */
async function readLocal(world: CliWorld, path: string): Promise<Uint8Array | undefined> {
  try {
    return await (path === STANDARD_INPUT ? world.readInput(true) : world.readFile(path));
  } catch (error) {
    if (error instanceof FileTooLargeError || !(error instanceof Error && 'code' in error)) throw error;
    throw new CliError(EXIT.usage, `can't read ${path}: ${error.message}`, 'Check the path and its permissions.');
  }
}
