import type { Labels } from '../../docker/service-spec.ts';
/** A service's label for each mount from the user's computer, e.g. `everswarm.mount./data` = `volume ./data`. */
export const MOUNT_LABEL_PREFIX = 'everswarm.mount.';
/** The label of a config or secret that carries a mounted file. Its value is the file's name in the project. */
export const FILE_LABEL = 'everswarm.file';
/** The label of a config or secret that carries only a part of a file. Its value is the part's number, from 0. */
export const PART_LABEL = 'everswarm.part';
/** The size of each part of a large file. A secret must have less than 500 KB, and a config less than 1000 KB. */
export const PART_BYTES = 480 * 1024;
/** Where a container has the parts of a large file: `<folder><target>/<number>`. */
export const PARTS_FOLDER = '/.everswarm';

/**
 * The label of the one-off service that copies a project's folder into its `writable` volume. Its value is the folder's
 * name.
 */
export const STEP_LABEL = 'everswarm.copies';
/**
 * The prefix of a container label, e.g. `everswarm.copied./data`, for each volume into which the project's files are
 * copied (`writable`). Its value is a hash of those files, so that the service restarts when a file changes.
 */
export const COPIED_LABEL_PREFIX = 'everswarm.copied.';

/**
 * What a bind mount of a local path can become in the cluster.
 * - `volume`: a volume that starts without the local files.
 * - `writable`: a volume, into which the files that Git tracks are copied.
 * - `both`: a volume, with the files that Git tracks mounted over it.
 * - `files`: a read-only copy.
 * - `empty`: a folder without files.
 * - `scratch`: a folder for logs or caches, which is deleted with its task.
 */
const KINDS = ['volume', 'writable', 'both', 'files', 'empty', 'scratch'] as const;
export type MountKind = (typeof KINDS)[number];

/**
 * What a bind mount from the Compose files became in a running service, such as a volume or a read-only copy. It is
 * recorded in a label of the service.
 */
export interface DeployedMount {
  readonly target: string;
  readonly kind: MountKind;
  /** The name of the mount's source, such as `./conf`. */
  readonly name: string;
}

export function mountLabel({ target, kind, name }: DeployedMount): readonly [string, string] {
  return [`${MOUNT_LABEL_PREFIX}${target}`, `${kind} ${name}`];
}

export function readDeployedMounts(labels: Labels | null | undefined): readonly DeployedMount[] {
  return Object.entries(labels ?? {}).flatMap(([key, value]) => {
    const [word, ...name] = value.split(' ');
    const kind = KINDS.find((knownKind) => knownKind === word);
    if (!key.startsWith(MOUNT_LABEL_PREFIX) || kind === undefined) return [];
    return [{ target: key.slice(MOUNT_LABEL_PREFIX.length), kind, name: name.join(' ') }];
  });
}

export function isLasting(kind: string | undefined): kind is 'volume' | 'writable' | 'both' {
  return kind === 'volume' || kind === 'writable' || kind === 'both';
}

/**
 * Whether a running service's labels say that this container path is a mount from the project without a named volume,
 * so that what is written there ends with the task.
 */
export function isCopyAt(labels: Labels | null | undefined, path: string): boolean {
  return readDeployedMounts(labels).some(({ target, kind }) => target === path && !isLasting(kind));
}

/** The paths of a service's folders for logs and caches. */
export function scratchPaths(labels: Labels | null | undefined): readonly string[] {
  return readDeployedMounts(labels).flatMap(({ target, kind }) => (kind === 'scratch' ? [target] : []));
}

/**
 * The values of a service's label `everswarm.mount.PATH` for a container path that has no mount. Commands without a
 * Compose file learn from them what happens to data there.
 * - `image`: a writable mount is left out, because the image has its files.
 * - `skip`: an `x-everswarm` line says that the service's data at this path may be lost.
 */
export type PathMark = 'image' | 'skip';

export function findMarkedPaths(labels: Labels | null | undefined, mark: PathMark): readonly string[] {
  return Object.entries(labels ?? {}).flatMap(([key, value]) =>
    key.startsWith(MOUNT_LABEL_PREFIX) && value === mark
      ? [key.slice(MOUNT_LABEL_PREFIX.length).replace(/\/$/, '')]
      : [],
  );
}
