import { printableLine } from '../../base/text/printable.ts';
import { OperateError } from '../../operate/errors.ts';
import type { LocalDocker } from '../model/local-docker.ts';

/** What the user's current `docker buildx` builder can do. */
export interface BuilderAbilities {
  /** The platforms whose programs the builder can run, natively or with an emulator. */
  readonly platforms: readonly string[];
  /** Whether the builder uses Docker's classic image store, which has one platform per image and exports no cache. */
  readonly isClassic: boolean;
}

/** The abilities that can be assumed of every builder without asking Docker. */
export const ANY_BUILDER: BuilderAbilities = { platforms: [], isClassic: true };

const NO_BUILD_HINT = 'To deploy without a build, use --no-build.';
/**
 * The oldest buildx that Everswarm can build with is 0.10, because that is the first release with the option
 * `--provenance`. This constant is the minor part of that version.
 */
const MIN_BUILDX_MINOR = 10;

/** Asks the local Docker about its buildx version, its builder and its image store, all at once. */
export function askDocker(docker: LocalDocker) {
  return Promise.all([
    docker.ask(['buildx', 'version']),
    docker.ask(['buildx', 'inspect', '--bootstrap']),
    docker.ask(['info', '--format', '{{.DriverStatus}}']),
  ]);
}

export type DockerAnswers = Awaited<ReturnType<typeof askDocker>>;

/**
 * Works out what the local builder can do, from the outputs of `docker buildx version`, `docker buildx inspect` and
 * `docker info`.
 * @param services the names of the services to build, for error messages
 * @throws OperateError `NoBuilder`
 */
export function readBuilderAbilities([version, inspected, store]: DockerAnswers, services: string): BuilderAbilities {
  const refuse = (found: string, remedy: string): OperateError =>
    new OperateError('NoBuilder', `can't build ${services}: ${found}`, `${remedy} ${NO_BUILD_HINT}`);
  if (version === undefined) {
    throw refuse('this computer has no `docker`', 'Install Docker: https://docs.docker.com/get-started/get-docker/.');
  }
  const minor = /buildx v?0\.(\d+)\./.exec(version.output)?.[1];
  const install = `buildx 0.${MIN_BUILDX_MINOR} or newer: https://github.com/docker/buildx#installing.`;
  if (version.code !== 0) {
    const errorOutput = printableLine(version.output.trim().replace(/\s+/g, ' ')).slice(0, 300);
    const found = `\`docker buildx version\` failed: ${errorOutput === '' ? `exit code ${version.code}` : `"${errorOutput}"`}`;
    throw refuse(found, `Fix that. A build needs ${install}`);
  }
  if (Number(minor) < MIN_BUILDX_MINOR) throw refuse(`your buildx has version 0.${minor}`, `Install ${install}`);
  const { code, output } = inspected ?? version;
  const readFieldValues = (name: string): string[] =>
    [...output.matchAll(new RegExp(`^${name}:(.*)$`, 'gim'))].map(([, value = '']) => value.trim());
  // `buildx inspect` exits with 0 even if the engine doesn't answer, and only prints a line that begins with `Error:`.
  const [error = code === 0 ? undefined : output.trim().split('\n').at(-1)] = readFieldValues('Error');
  if (error !== undefined) {
    const found = `Docker's builder doesn't answer (${printableLine(error).slice(0, 300)})`;
    throw refuse(found, 'Start Docker, and check `docker buildx ls`.');
  }
  const platforms = readFieldValues('Platforms').flatMap((line) => line.split(/[\s,*]+/).filter(Boolean));
  if (readFieldValues('Driver')[0] !== 'docker') return { platforms, isClassic: false };
  return { platforms, isClassic: !store?.output.includes('io.containerd.snapshotter') };
}
