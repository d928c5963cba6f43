import { relative, resolve } from 'node:path';
import { errorMessage } from '../../../aws/errors.ts';
import { FileTooLargeError } from '../../../base/text/file-size.ts';
import { isRemark } from '../../../base/text/remarks.ts';
import {
  type SurveyedProject,
  surveyProject,
  type TextsByPath,
} from '../../../services/commands/init/survey-project.ts';
import { selectLocalEnvFiles } from '../../../services/compose/read/project.ts';
import {
  type ComposeOptions,
  DEFAULT_COMPOSE_FILES,
  formatComposeOptions,
  mapComposePaths,
  rebaseLocalPath,
} from '../../../services/model/compose-options.ts';
import type { CliWorld } from '../../command-context.ts';
import { firstComposeFile } from '../../init/compose-file.ts';
import type { ProjectFolder } from '../../init/folder.ts';
import { InitError } from '../../init/init-error.ts';
import { ComposeRecordError } from '../../project/compose-record.ts';
import { createLocalInspector } from '../../system/inspect-local.ts';
import {
  type ComposeSearch,
  type FoundFiles,
  findComposeFiles,
  findOverrideFile,
  NO_COMPOSE_OPTIONS,
  NoComposeFileError,
} from '../stacks/find-compose-files.ts';
import type { InitOptions } from './options.ts';
import { findProductionFiles, type ProductionFile } from './production-files.ts';

/**
 * The user's Compose project as `everswarm init` has read it: its services, and the file that `init` may edit. The
 * options `-f`, `--compose-profile` and `--env-file` choose what is read.
 */
export interface ComposeProject extends SurveyedProject {
  /** The path of the first Compose file, relative to the project's folder. */
  readonly path: string;
  /** The text of the first Compose file, or a starter text if the project has none yet. */
  readonly text: string;
  /** Whether the project has no Compose file yet. */
  readonly isPlaceholder: boolean;
  /** Other files that the user may mean. They are only searched if nothing but its default name has chosen the file. */
  readonly productionFiles: readonly ProductionFile[];
  /** The files and profiles that `init` has read, with paths from the project's folder. */
  readonly chosen: ComposeOptions;
  /** What `cdk.json` should record from now on. It is `undefined` if the record stays as it is. */
  readonly record: ComposeOptions | undefined;
  /** Writes the options that `deploy` needs to read the same files, which depend on what `cdk.json` records by now. */
  formatDeployOptions(): Promise<string>;
}

const NO_COMPOSE_FILE = "the project had no Compose file that shows who may reach your Dockerfile's image";

const UPDATE_RECORDS_NOTHING =
  '--update never changes which Compose files cdk.json records. To record these options, run `init` without --update';

/** Finds and reads the project's Compose files. @throws InitError, CliError */
export async function openProject(
  world: CliWorld,
  folder: ProjectFolder,
  options: InitOptions,
): Promise<ComposeProject> {
  const inFolder = (path: string): string => resolve(folder.path, path);
  const readWith = (texts: TextsByPath) => createFolderReader(world, folder, texts);
  const search = createFolderSearch(world, folder);
  const local = { environment: search.environment, read: search.read, inspect: search.inspect };
  const found = await findFilesToSetUp(options, folder, search);
  const chosen = toProjectPaths(found, folder);
  const path = relative(folder.path, inFolder(found.files[0]));
  const text = folder.read(path) ?? firstComposeFile(folder.read('Dockerfile'));
  const { files: paths, envFiles } = mapComposePaths(found, inFolder);
  const override = found.chosenBy === 'name' ? await findOverrideFile(search) : undefined;
  const project = await surveyProject({
    ...local,
    root: folder.path,
    paths,
    envFiles: options.envFile.length > 0 ? envFiles : await selectLocalEnvFiles(envFiles, local.read),
    profiles: found.profiles,
    unreadOverride: override && inFolder(override),
    isHostTyped: options.host !== undefined,
    readWith: (texts) => readWith(new Map([[path, text], ...texts])),
  });
  const hasOptions = options.file.length + options.envFile.length + options.composeProfile.length > 0;
  const isUnrecorded =
    hasOptions && options.update && (await formatOptionsUnlessDefault(chosen, folder, search)) !== '';
  const fileNotes = [...found.notes, ...(isUnrecorded ? [UPDATE_RECORDS_NOTHING] : [])];
  const productionFiles = found.chosenBy === 'name' ? await findProductionFiles(search) : [];
  return {
    ...project,
    // The port of a starter file is only a guess, and says nothing about who could reach the user's image before.
    ...(!folder.has(path) && folder.has('Dockerfile') && { choice: { ...project.choice, doubt: NO_COMPOSE_FILE } }),
    path,
    text,
    isPlaceholder: !folder.has(path),
    // A file that the Compose file mentions, as in `include`, is no forgotten file.
    productionFiles: productionFiles.filter((file) => !mentionsFile(text, file.path)),
    chosen,
    record: hasOptions && !options.update ? chosen : undefined,
    formatDeployOptions: () => formatOptionsUnlessDefault(chosen, folder, search),
    notes: [...project.notes, ...fileNotes.flatMap((note) => (isRemark(note) ? [] : `${note}.`))],
  };
}

/** Prepares the search for Compose files in the folder that `init` sets up, which needn't be the working directory. */
export function createFolderSearch(world: CliWorld, folder: ProjectFolder): ComposeSearch {
  return {
    environment: world.variables,
    read: createFolderReader(world, folder, new Map()),
    inspect: world.inspect ?? createLocalInspector(),
    folder: folder.path,
    findCdkJson: async () => ({ path: 'cdk.json', text: folder.read('cdk.json') ?? '{}' }),
  };
}

/** @param texts the files that are read as if they had these texts */
function createFolderReader(world: CliWorld, folder: ProjectFolder, texts: TextsByPath): ComposeSearch['read'] {
  return async (path) => {
    const absolute = resolve(folder.path, path);
    const name = relative(folder.path, absolute);
    const text = texts.get(name);
    if (text !== undefined) return Buffer.from(text);
    return await world.readFile(absolute).catch((error: unknown) => {
      if (error instanceof FileTooLargeError) throw error;
      throw new InitError(`can't read ${name}: ${errorMessage(error)}`, 'Check the path and its permissions.');
    });
  };
}

async function findFilesToSetUp(
  options: InitOptions,
  folder: ProjectFolder,
  search: ComposeSearch,
): Promise<FoundFiles> {
  const typed = { files: options.file, envFiles: options.envFile, profiles: options.composeProfile };
  const found = await findComposeFiles(typed, search).catch((error: unknown) => {
    if (error instanceof NoComposeFileError) return undefined;
    throw error;
  });
  const missing = found?.files.find((path) => !folder.has(path));
  if (missing !== undefined) {
    const remedy = `Name a Compose file, or leave out -f to get a new ${DEFAULT_COMPOSE_FILES[0]}.`;
    throw new InitError(`there is no file ${missing}`, remedy);
  }
  return found ?? { ...typed, files: [DEFAULT_COMPOSE_FILES[0]], chosenBy: 'name', notes: [] };
}

function toProjectPaths(options: ComposeOptions, folder: ProjectFolder): ComposeOptions {
  return mapComposePaths(options, (path) => rebaseLocalPath(path, { from: folder.path, to: folder.path }));
}

function mentionsFile(text: string, path: string): boolean {
  return text
    .replace(/(^|\s)#.*/g, '')
    .split(/[\s"',[\]{}]+/)
    .some((word) => word === path || word === `./${path}`);
}

/** Returns an empty text if a command without options reads what `init` has read. */
async function formatOptionsUnlessDefault(chosen: ComposeOptions, folder: ProjectFolder, search: ComposeSearch) {
  const plain = await findComposeFiles(NO_COMPOSE_OPTIONS, search).catch((error: unknown) => {
    if (error instanceof NoComposeFileError || error instanceof ComposeRecordError) return undefined;
    throw error;
  });
  const needed = formatComposeOptions(chosen);
  return plain !== undefined && formatComposeOptions(toProjectPaths(plain, folder)) === needed ? '' : needed;
}
