import { relative, resolve } from 'node:path';
import { errorMessage } from '../../../aws/errors.ts';
import {
  type SurveyedProject,
  surveyProject,
  type TextsByPath,
} from '../../../services/commands/init/survey-project.ts';
import { CliError } from '../../cli-error.ts';
import type { CliWorld } from '../../command-context.ts';
import { firstComposeFile } from '../../init/compose-file.ts';
import type { ProjectFolder } from '../../init/folder.ts';
import { InitError } from '../../init/init-error.ts';
import { createLocalInspector } from '../../system/inspect-local.ts';
import { DEFAULT_COMPOSE_FILES, findComposeFiles } from '../stacks/find-compose-files.ts';
import type { InitOptions } from './options.ts';

/**
 * The user's Compose project as `everswarm init` has read it: its services, and the file that `init` may edit. The
 * options `-f`, `--compose-profile` and `--env-file` choose what is read.
 */
export interface ComposeProject extends SurveyedProject {
  /** The path of the first Compose file, relative to the project's folder. */
  readonly path: string;
  /** The text of the first Compose file, or a starter text if the project has none yet. */
  readonly text: string;
  /** The options that `deploy` needs to read the same files, such as `-f`. */
  readonly options: readonly string[];
}

/** Finds and reads the project's Compose files. @throws InitError, CliError */
export async function openProject(
  world: CliWorld,
  folder: ProjectFolder,
  options: InitOptions,
): Promise<ComposeProject> {
  const inFolder = (path: string): string => resolve(folder.path, path);
  const readWith = (texts: TextsByPath) => async (path: string) => {
    const name = relative(folder.path, inFolder(path));
    const text = texts.get(name);
    if (text !== undefined) return Buffer.from(text);
    return await world.readFile(inFolder(path)).catch((error: unknown) => {
      throw new InitError(`can't read ${name}: ${errorMessage(error)}`, 'Check the path and its permissions.');
    });
  };
  const [environment, envFiles] = [world.variables, options.envFile.map(inFolder)];
  const local = { environment, envFiles, read: readWith(new Map()), inspect: world.inspect ?? createLocalInspector() };
  const [named, ...further] = options.file;
  const composeFiles =
    named === undefined
      ? await findComposeFiles(local, folder.path).catch(ignoreMissingComposeFile)
      : { paths: [named, ...further] as const, notes: [] };
  const missing = composeFiles?.paths.find((value) => !folder.has(value));
  if (missing !== undefined) {
    const remedy = `Name a Compose file, or leave out -f to get a new ${DEFAULT_COMPOSE_FILES[0]}.`;
    throw new InitError(`there is no file ${missing}`, remedy);
  }
  const [first, ...others] = composeFiles?.paths ?? [DEFAULT_COMPOSE_FILES[0]];
  const path = relative(folder.path, inFolder(first));
  const text = folder.read(path) ?? firstComposeFile(folder.read('Dockerfile'));
  const paths = [inFolder(first), ...others.map(inFolder)] as const;
  const project = await surveyProject({
    ...local,
    root: folder.path,
    paths,
    profiles: options.composeProfile,
    isHostTyped: options.host !== undefined,
    readWith: (texts) => readWith(new Map([[path, text], ...texts])),
  });
  const isDefaultFile = others.length === 0 && path === DEFAULT_COMPOSE_FILES.find(folder.has);
  return {
    ...project,
    path,
    text,
    options: [
      ...(isDefaultFile ? [] : options.file).flatMap((value) => ['-f', value]),
      ...options.composeProfile.flatMap((value) => ['--compose-profile', value]),
      ...options.envFile.flatMap((value) => ['--env-file', value]),
    ],
    notes: [...project.notes, ...(composeFiles?.notes ?? []).map((note) => `${note}.`)],
  };
}

function ignoreMissingComposeFile(error: unknown): undefined {
  if (!(error instanceof CliError)) throw error;
  return undefined;
}
