import { delimiter, resolve } from 'node:path';
import { createComposeProblems } from '../../../services/compose/problems.ts';
import { type ProjectOptions, readVariables } from '../../../services/compose/read/project.ts';
import { CliError } from '../../cli-error.ts';
import { EXIT } from '../../exit-codes.ts';

/** The default names of a Compose file, in the order in which `docker compose` looks for them. */
export const DEFAULT_COMPOSE_FILES = [
  'compose.yaml',
  'compose.yml',
  'docker-compose.yaml',
  'docker-compose.yml',
] as const;

export class NoComposeFileError extends CliError {}

export interface FoundFiles {
  readonly paths: readonly [string, ...string[]];
  /** Notes about files that `docker compose` would read, but Everswarm does not. */
  readonly notes: readonly string[];
}

type Local = Required<Pick<ProjectOptions, 'environment' | 'envFiles' | 'read' | 'inspect'>>;

/**
 * Finds the Compose files for a command without `-f`. If there is a file with a default name such as `compose.yaml`, it
 * ignores COMPOSE_FILE and `compose.override.yaml`, unlike `docker compose`. Running stacks were deployed that way, and
 * those further files often hold settings for a laptop.
 * @throws CliError if there is no Compose file
 */
export async function findComposeFiles(
  { environment, envFiles, read, inspect }: Local,
  folder = resolve(),
): Promise<FoundFiles> {
  const findFirstExisting = async (names: readonly string[]): Promise<string | undefined> => {
    for (const name of names) if ((await read(name)) !== undefined) return name;
    return undefined;
  };
  // The `.env` files are read here only to find COMPOSE_FILE. Their mistakes are collected but never shown, because
  // they are reported later, when the Compose files are read.
  const silentReader = { folder, read, inspect, problems: createComposeProblems(), notes: [] };
  // An `--env-file` that is missing on this computer is skipped, because it may be stored in Secrets Manager.
  const present: string[] = [];
  for (const name of envFiles) if ((await read(resolve(name))) !== undefined) present.push(name);
  const { COMPOSE_FILE = '', COMPOSE_PATH_SEPARATOR } = await readVariables(present, environment, silentReader);
  const listed = COMPOSE_FILE.split(COMPOSE_PATH_SEPARATOR || delimiter).filter((path) => path !== '');
  const [first, ...others] = listed;
  const defaultFile = await findFirstExisting(DEFAULT_COMPOSE_FILES);
  if (defaultFile === undefined) {
    if (first !== undefined) return { paths: [first, ...others], notes: [] };
    throw new NoComposeFileError(
      EXIT.usage,
      `this directory has no ${DEFAULT_COMPOSE_FILES[0]}`,
      'Name a Compose file with -f.',
    );
  }
  const flags = (paths: readonly string[]): string => paths.map((path) => `-f ${path}`).join(' ');
  if (first !== undefined) {
    const isSame = others.length === 0 && resolve(first) === resolve(defaultFile);
    const note = `only ${defaultFile} is read, not the files of COMPOSE_FILE. To deploy those, add ${flags(listed)}`;
    return { paths: [defaultFile], notes: isSame ? [] : [note] };
  }
  const override = await findFirstExisting(DEFAULT_COMPOSE_FILES.map((name) => name.replace('.', '.override.')));
  const note = `${override} is not read, because it is often for a laptop. To deploy it, add ${flags([defaultFile, `${override}`])}`;
  return { paths: [defaultFile], notes: override === undefined ? [] : [note] };
}
