import { printableLine } from '../../base/text/printable.ts';
import { OperateError } from '../../operate/errors.ts';
import type { LocalDocker } from '../model/local-docker.ts';

/** What the user's current builder can do. */
export interface BuilderAbilities {
  /** Those whose programs it can run, itself or with an emulator. */
  readonly platforms: readonly string[];
  /** It uses the engine's classic store, which has one platform for an image and exports no cache. */
  readonly isClassic: boolean;
}

/** What each builder can do. */
export const ANY_BUILDER: BuilderAbilities = { platforms: [], isClassic: true };

const OR_NOT = 'To deploy without a build, use --no-build.';
/** The first release with `--provenance`. */
const OLDEST_MINOR = 10;

/** Asks Docker all that `builderOf` needs, at once. */
export function askDocker(docker: LocalDocker) {
  return Promise.all([
    docker.ask(['buildx', 'version']),
    docker.ask(['buildx', 'inspect', '--bootstrap']),
    docker.ask(['info', '--format', '{{.DriverStatus}}']),
  ]);
}

export type DockerAnswers = Awaited<ReturnType<typeof askDocker>>;

/** @param services the names of those that need it @throws OperateError `NoBuilder` */
export function builderOf([version, inspected, store]: DockerAnswers, services: string): BuilderAbilities {
  const refuse = (found: string, remedy: string): OperateError =>
    new OperateError('NoBuilder', `can't build ${services}: ${found}`, `${remedy} ${OR_NOT}`);
  if (version === undefined) {
    throw refuse('this computer has no `docker`', 'Install Docker: https://docs.docker.com/get-started/get-docker/.');
  }
  const minor = /buildx v?0\.(\d+)\./.exec(version.output)?.[1];
  const install = `buildx 0.${OLDEST_MINOR} or newer: https://github.com/docker/buildx#installing.`;
  if (version.code !== 0) {
    const said = printableLine(version.output.trim().replace(/\s+/g, ' ')).slice(0, 300);
    const found = `\`docker buildx version\` failed: ${said === '' ? `exit code ${version.code}` : `"${said}"`}`;
    throw refuse(found, `Fix that. A build needs ${install}`);
  }
  if (Number(minor) < OLDEST_MINOR) throw refuse(`your buildx has version 0.${minor}`, `Install ${install}`);
  const { code, output } = inspected ?? version;
  const valuesOf = (name: string): string[] =>
    [...output.matchAll(new RegExp(`^${name}:(.*)$`, 'gim'))].map(([, value = '']) => value.trim());
  // It reports an engine that doesn't answer in a line, but succeeds.
  const [error = code === 0 ? undefined : output.trim().split('\n').at(-1)] = valuesOf('Error');
  if (error !== undefined) {
    const found = `Docker's builder doesn't answer (${printableLine(error).slice(0, 300)})`;
    throw refuse(found, 'Start Docker, and check `docker buildx ls`.');
  }
  const platforms = valuesOf('Platforms').flatMap((line) => line.split(/[\s,*]+/).filter(Boolean));
  if (valuesOf('Driver')[0] !== 'docker') return { platforms, isClassic: false };
  return { platforms, isClassic: !store?.output.includes('io.containerd.snapshotter') };
}
