import { dirname, relative, resolve } from 'node:path';
import { errorMessage } from '../../../aws/errors.ts';
import { createComposeProblems } from '../../../services/compose/problems.ts';
import { mergeFiles } from '../../../services/compose/read/merge.ts';
import { parseFiles } from '../../../services/compose/read/parse-files.ts';
import { readProject, readVariables } from '../../../services/compose/read/project.ts';
import { nameOfStack } from '../../../services/compose/read/stack-name.ts';
import { fieldAt, fieldsTree, servicesOf, type TreeFields, textOf } from '../../../services/compose/values/tree.ts';
import { SpecError } from '../../../spec/error.ts';
import { CliError } from '../../cli-error.ts';
import type { CliWorld } from '../../command-context.ts';
import { chooseService, type EntryServiceChoice } from '../../init/address/choose.ts';
import { readServiceFacts, type ServiceFacts } from '../../init/compose-facts.ts';
import { firstComposeFile } from '../../init/compose-file.ts';
import type { ProjectFolder } from '../../init/folder.ts';
import { InitError } from '../../init/init-error.ts';
import { type IgnoreLines, secretLines } from '../../init/secret-lines.ts';
import { inspectLocal } from '../../system/inspect-local.ts';
import { findComposeFiles, USUAL_FILES } from '../stacks/find-compose-files.ts';
import type { InitOptions } from './options.ts';

/** Texts by their paths in the project's folder. */
export type TextsByPath = ReadonlyMap<string, string>;

/** The project as `deploy` reads it, but without its checks. */
export interface ComposeProject {
  /** The first Compose file, in the project's folder. */
  readonly path: string;
  /** Its text, or what it begins with if there is none. */
  readonly text: string;
  /** What `deploy` needs to read the same. */
  readonly options: readonly string[];
  /** With its variables as they are. */
  readonly name: string | undefined;
  /** What `docker compose` calls the project if it has no `name`. */
  readonly usualName: string;
  /** Those of all profiles. None if the files are no YAML. */
  readonly services: readonly ServiceFacts[];
  /** Those of the chosen profiles; all, if that leaves none. */
  readonly deployed: readonly ServiceFacts[];
  /** What keeps the secrets of all profiles out of Git and of images. */
  readonly secretLines: IgnoreLines;
  readonly choice: EntryServiceChoice;
  readonly notes: readonly string[];
  /** The services of all profiles, if these files had other texts. */
  servicesWith(texts: TextsByPath): Promise<readonly ServiceFacts[]>;
}

const NO_TREE = fieldsTree([], { file: '', line: 1, column: 1 });

/** @throws InitError, CliError */
export async function openProject(world: CliWorld, folder: ProjectFolder, given: InitOptions): Promise<ComposeProject> {
  const inFolder = (path: string): string => resolve(folder.path, path);
  const readWith = (texts: TextsByPath) => async (path: string) => {
    const name = relative(folder.path, inFolder(path));
    const text = texts.get(name);
    if (text !== undefined) return Buffer.from(text);
    return await world.readFile(inFolder(path)).catch((error: unknown) => {
      throw new InitError(`can't read ${name}: ${errorMessage(error)}`, 'Check the path and its permissions.');
    });
  };
  const [environment, envFiles] = [world.variables, given.envFile.map(inFolder)];
  const local = { environment, envFiles, read: readWith(new Map()), inspect: world.inspect ?? inspectLocal };
  const [named, ...further] = given.file;
  const found =
    named === undefined
      ? await findComposeFiles(local, folder.path).catch(unless(CliError))
      : { paths: [named, ...further] as const, notes: [] };
  const missing = found?.paths.find((one) => !folder.has(one));
  if (missing !== undefined) {
    const remedy = `Name a Compose file, or leave out -f to get a new ${USUAL_FILES[0]}.`;
    throw new InitError(`there is no file ${missing}`, remedy);
  }
  const [first, ...others] = found?.paths ?? [USUAL_FILES[0]];
  const path = relative(folder.path, inFolder(first));
  const text = folder.read(path) ?? firstComposeFile(folder.read('Dockerfile'));
  const paths = [inFolder(first), ...others.map(inFolder)] as const;
  const own = new Map([[path, text]]);
  const treeOf = async (texts: TextsByPath, profiles: readonly string[]) => {
    const options = { ...local, paths, profiles, stack: undefined, read: readWith(new Map([...own, ...texts])) };
    return (await readProject(options).catch(unless(SpecError)))?.tree;
  };
  // If an included file is missing, the named ones still say much.
  const namedOnly = async (texts: TextsByPath): Promise<TreeFields | undefined> =>
    await parseFiles(paths, readWith(new Map([...own, ...texts]))).then(mergeFiles, unless(SpecError));
  const [whole, written] = [await treeOf(own, ['*']), await namedOnly(own)];
  const chosen = await treeOf(own, given.composeProfile);
  const active = chosen !== undefined && servicesOf(chosen).length > 0 ? chosen : (whole ?? written);
  // `deploy` reports the mistakes of `.env`.
  const files = {
    ...local,
    folder: dirname(paths[0]),
    problems: createComposeProblems(),
    notes: [],
    variableFiles: new Map(),
  };
  const variables = await readVariables(envFiles, environment, files);
  const factsOf = async (tree: TreeFields | undefined) =>
    tree === undefined ? [] : await readServiceFacts(tree, { ...files, variables });
  const [services, deployed] = [await factsOf(whole ?? written), await factsOf(active)];
  const isUsual = others.length === 0 && path === USUAL_FILES.find(folder.has);
  const what = written === undefined ? path : `all that ${path} refers to`;
  const unread = `Can't read ${what}. \`everswarm config\` says why. Fix it, and run \`everswarm init\` again.`;
  return {
    ...{ path, text, services, deployed },
    options: [
      ...(isUsual ? [] : given.file).flatMap((one) => ['-f', one]),
      ...given.composeProfile.flatMap((one) => ['--compose-profile', one]),
      ...given.envFile.flatMap((one) => ['--env-file', one]),
    ],
    secretLines: await secretLines(whole ?? written ?? NO_TREE, { ...files, variables }, folder.path),
    name: textOf(fieldAt(written, 'name')),
    usualName: nameOfStack([], { ...files, variables }),
    choice: active === undefined ? { service: undefined, doubt: unread } : chooseService(deployed),
    notes: [...(whole === undefined ? [unread] : []), ...(found?.notes ?? []).map((note) => `${note}.`)],
    servicesWith: async (texts) => factsOf(whole === undefined ? await namedOnly(texts) : await treeOf(texts, ['*'])),
  };
}

/** Makes `undefined` of one kind of error. */
function unless(kind: typeof SpecError | typeof CliError) {
  return (error: unknown): undefined => {
    if (!(error instanceof kind)) throw error;
    return undefined;
  };
}
