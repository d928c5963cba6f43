import { dirname, join, resolve } from 'node:path';
import { checkServiceCount } from '../limits.ts';
import { inspectByReading, type LocalFiles } from '../local-files.ts';
import { createComposeProblems } from '../problems.ts';
import { fieldAt, servicesOfTree, type TreeFields, withFields } from '../values/tree.ts';
import { markAsShell, type Variables } from '../variables/use.ts';
import { applyClusterDifferences } from './cluster-differences.ts';
import { loadFiles } from './load.ts';
import type { OriginMarks, ProjectOrigin } from './origin.ts';
import {
  missingFile,
  parseFiles,
  readVariablesFile,
  STANDARD_INPUT,
  type VariablesFile,
  withVariables,
} from './parse-files.ts';
import { withProfiles } from './profiles.ts';
import { chooseStackName, findRivalName, isNamedByFolder } from './stack-name.ts';

/**
 * The parts of `LocalFiles` that the caller of `readProject` provides: how to read this computer's files, and what
 * already runs in the Swarm.
 */
type Access = Omit<LocalFiles, 'folder' | 'variables' | 'problems' | 'notes' | 'inspect' | 'isPiped' | 'variableFiles'>;

export interface ProjectOptions extends Access {
  /** The paths of the Compose files. Later files override earlier ones. */
  readonly paths: readonly [string, ...string[]];
  /** The stack's name from the command. With `undefined`, the files, the variables or the folder name the stack. */
  readonly stack: string | undefined;
  readonly environment: Variables;
  /** The files of `--env-file`. @default `.env` beside the first Compose file, if there is one */
  readonly envFiles?: readonly string[];
  /** Whether `envFiles` come from the project's `cdk.json`, and not from the command. @default false */
  readonly areEnvFilesRecorded?: boolean;
  /**
   * Reads what identifies the project in a folder, such as its Git remotes and first commits. With it, `deploy` notices
   * when another project would overwrite a stack of the same name.
   * @default the project is not identified
   */
  readonly marksOf?: ((folder: string) => Promise<OriginMarks>) | undefined;
  /** The chosen profiles. @default those in the variable COMPOSE_PROFILES */
  readonly profiles?: readonly string[];
  /** Describes what is at a path. @default all that `read` finds is a file, and there are no folders */
  readonly inspect?: LocalFiles['inspect'];
}

export interface ReadProject {
  /** The stack's name, which has not been validated yet. */
  readonly stack: string;
  /** What `docker compose` may call the project, here or in another clone. @default only the stack's name */
  readonly projectNames?: readonly string[];
  /** All Compose files merged into one, with their variables replaced, and only the services of the chosen profiles. */
  readonly tree: TreeFields;
  readonly files: LocalFiles;
  /** The services that no chosen profile has. @default none */
  readonly inactive?: readonly string[];
  /**
   * What identifies this project among others that may use the same stack name, such as its Git remotes.
   * @default unknown
   */
  readonly origin?: ProjectOrigin | undefined;
  /** COMPOSE_PROJECT_NAME, if it contradicts the name in the files and the command names no stack. */
  readonly rivalStackName?: string | undefined;
}

/** Reads the Compose files, and all that they include or extend. @throws SpecError for files that can't be read at all */
export async function readProject(options: ProjectOptions): Promise<ReadProject> {
  const { paths, stack: chosenStack, environment, envFiles = [], profiles = [], marksOf, ...access } = options;
  const folder = dirname(resolve(paths[0]));
  const parsed = await parseFiles(paths, access.read);
  const inspect = access.inspect ?? inspectByReading(access.read);
  const local = { ...access, inspect, folder, problems: createComposeProblems(), notes: [], variableFiles: new Map() };
  const variables = await readVariables(envFiles, environment, local);
  const files: LocalFiles = {
    ...local,
    variables,
    isPiped: paths.includes(STANDARD_INPUT),
    mountedContents: new Map(),
  };
  const stack = chosenStack ?? chooseStackName(parsed, files);
  const loaded = await loadFiles(parsed, stack, files);
  checkServiceCount(servicesOfTree(loaded).length, loaded.place);
  const { COMPOSE_PROFILES = '' } = variables;
  const chosenProfiles = (profiles.length > 0 ? profiles : COMPOSE_PROFILES.split(',')).map((profile) =>
    profile.trim(),
  );
  // The stack's name is passed separately, and the manager adds a `version` if its Docker needs one.
  const written = withFields(loaded, { name: undefined, version: undefined });
  const active = withProfiles(written, chosenProfiles.filter(Boolean), files);
  const tree = applyClusterDifferences({ active, written }, files);
  const marks = await marksOf?.(folder);
  const origin = marks && { marks, isNamedByFolder: chosenStack === undefined && isNamedByFolder(parsed, variables) };
  const inactive = servicesOfTree(written).flatMap(([name]) => (fieldAt(active, 'services', name) ? [] : [name]));
  const rivalStackName =
    chosenStack === undefined ? findRivalName(parsed, await readLocalVariables(options, files)) : undefined;
  const projectNames = [parsed, []].map((some) => chooseStackName(some, { folder, variables, notes: [] }));
  return { stack, projectNames, tree, files, origin, rivalStackName, inactive };
}

/**
 * Reads the variables from the shell and from local files such as `.env`, and ignores the files from Secrets Manager.
 * Those files are found by the stack's name, so a COMPOSE_PROJECT_NAME in them can't show which stack the user means.
 */
async function readLocalVariables(
  { envFiles = [], environment }: ProjectOptions,
  files: LocalFiles,
): Promise<Variables> {
  if (files.stored === undefined) return files.variables;
  const { disk } = files.stored;
  const existingEnvFiles = await selectLocalEnvFiles(envFiles, disk.read);
  if (existingEnvFiles.length === 0 && envFiles.length > 0) return environment;
  const silentFiles = { ...disk, folder: files.folder, problems: createComposeProblems(), notes: [] };
  return await readVariables(existingEnvFiles, environment, silentFiles);
}

/** Leaves out the files of `--env-file` that this computer lacks, because they may be stored in Secrets Manager. */
export async function selectLocalEnvFiles(
  envFiles: readonly string[],
  read: LocalFiles['read'],
): Promise<readonly string[]> {
  const present: string[] = [];
  for (const name of envFiles) if ((await read(resolve(name))) !== undefined) present.push(name);
  return present;
}

/**
 * Reads the variables of a project. The environment overrides the files.
 * @param envFiles the files of `--env-file`. Without any, `.env` in the project's folder is read.
 * @throws SpecError if a file of `envFiles` is missing
 */
export async function readVariables(
  envFiles: readonly string[],
  environment: Variables,
  files: Pick<LocalFiles, 'folder' | 'read' | 'inspect' | 'problems' | 'notes' | 'variableFiles'>,
): Promise<Variables> {
  const all: VariablesFile[] = [];
  for (const name of envFiles) {
    const file = await readVariablesFile(resolve(name), name, files);
    if (file === undefined) throw missingFile(name, '--env-file with the path of a file of variables');
    files.variableFiles?.set(resolve(name), 'command');
    all.push(file);
  }
  const defaultFile =
    envFiles.length > 0 ? undefined : await readVariablesFile(join(files.folder, '.env'), '.env', files);
  return withVariables(defaultFile === undefined ? all : [defaultFile], markAsShell(environment), files);
}
