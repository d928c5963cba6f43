import { posix } from 'node:path';
import * as z from 'zod';
import type { InspectedImage } from '../../../../lib/services/compose/mounts/evidence/image.ts';
import { SIGNS } from '../../../../lib/services/compose/mounts/evidence/signs.ts';
import type { ContainerSeen, MountedFile, WrittenFile } from '../../../../lib/services/swarm/answers.ts';
import {
  type Container,
  foldersOf,
  isAsAtStart,
  isInside,
  type Mounted,
  mountFor,
  pathsIn,
  read,
} from './container.ts';
import type { Image } from './images.ts';
import type { Swarm } from './swarm.ts';

const PATHS = z.array(z.string()).default([]);
const LOOK = z.object({
  images: z.array(z.object({ name: z.string(), paths: PATHS, pull: z.boolean() })),
  containers: z.array(z.object({ id: z.string(), paths: PATHS, roots: PATHS, skipped: PATHS })),
});
const COPY = z.object({ container: z.string(), folders: z.record(z.string(), z.string()) });

/** What a machine says about its images and containers. */
export function look(swarm: Swarm, machine: string, request: unknown) {
  const { engines } = swarm;
  const images: Record<string, InspectedImage> = {};
  const containers: Record<string, ContainerSeen> = {};
  if (engines.silent.has(machine)) return { images, containers, withoutSpace: [] };
  const asked = LOOK.parse(request);
  for (const { name, paths, pull } of asked.images) {
    const image = engines.imageNamed(name);
    const isThere = engines.hasPulled(machine, name) || (pull && !image?.isSlow);
    if (image !== undefined && isThere) images[name] = imageSeen(image, paths);
  }
  for (const { id, paths, roots, skipped } of asked.containers) {
    const found = swarm.containerOn(machine, id);
    if (found !== undefined) containers[id] = lookInto(found, { paths, roots, skipped });
  }
  return { images, containers, withoutSpace: [] };
}

/** What a machine says about one container. `what-is-data.test.ts` compares this with the machines' Python. */
export function lookInto(
  container: Container,
  { paths, roots, skipped }: Record<'paths' | 'roots' | 'skipped', readonly string[]>,
): ContainerSeen {
  const volumes = Object.keys(containerSeen(container, []).unnamed).filter((path) => !path.match(SIGNS.packages));
  const mounted = Object.fromEntries(
    [...roots, ...volumes].map((root) => [root, writtenBelow(root, container, skipped)]),
  );
  return { ...containerSeen(container, paths), mounted };
}

/** A machine copies folders of a container to local volumes: now, and again when the container ends. */
export function copyOut(swarm: Swarm, machine: string, request: unknown) {
  const { container: id, folders } = COPY.parse(request);
  const container = swarm.containerOn(machine, id);
  if (container === undefined) return { state: 'done', why: '' };
  const copy = (): void => {
    for (const [volume, folder] of Object.entries(folders)) {
      const { files } = swarm.engines.volumeOn(machine, volume);
      const paths = pathsIn(mountFor(container, folder)).filter((path) => isInside(folder, path));
      for (const path of paths) files.set(path.slice(folder.length), new Set(read(container, path)));
    }
  };
  copy();
  for (const volume of Object.keys(folders)) swarm.engines.copySources.set(volume, id);
  swarm.on('stop', (task) => task.container === container && copy());
  return { state: 'copied', why: '' };
}

function imageSeen(
  { volumes, command, variables = {}, files = [], code }: Image,
  paths: readonly string[],
): InspectedImage {
  const listed = files.filter((file) => [...volumes, ...paths].some((path) => isInside(path, file)));
  const seen = {
    volumes: [...volumes],
    command: command.split(' '),
    entrypoint: [],
    versions: {},
    paths: variables,
    check: null,
    files: listed,
  };
  return code === undefined ? seen : { ...seen, code: describeCode(code) };
}

function describeCode(code: Readonly<Record<string, string>>): InspectedImage['code'] {
  const entries = Object.keys(code).flatMap((file) =>
    foldersOf(file).map((folder) => {
      const digest = JSON.stringify(Object.entries(code).filter(([path]) => isInside(folder, path)));
      return [folder, { file, digest }] as const;
    }),
  );
  return Object.fromEntries(entries);
}

function containerSeen({ hostname, image, mounts }: Container, paths: readonly string[]): ContainerSeen {
  const volumes = mounts.filter(({ store }) => store.kind !== 'own' && store.kind !== 'memory');
  const unnamed = volumes.filter(
    ({ store, isReadOnly }) => (store.kind === 'unnamed' || paths.includes(store.name)) && !isReadOnly,
  );
  const name = hostname.replace(/\.task$/, '');
  const sign = /^[0-9a-f]{12}$/.test(name) ? name : `@${name}`;
  const hasHostFolder = ({ store }: Mounted): boolean =>
    [...store.files.keys()].some((file) => foldersOf(file).slice(0, 3).join().includes(sign));
  const isFilled = (path: string): boolean => {
    const above = volumes.find(({ target }) => path.startsWith(`${target}/`));
    return above !== undefined && pathsIn(above).some((file) => isInside(path, file));
  };
  return {
    hostname,
    folder: image.folder ?? '/',
    unnamed: Object.fromEntries(unnamed.map((mount) => [mount.target, writtenIn(mount)])),
    own: mounts.filter(({ store }) => store.kind === 'own').flatMap(writtenIn),
    byHostName: volumes.filter(hasHostFolder).map(({ target }) => target),
    filled: paths.filter(isFilled),
    image: imageSeen(image, []),
  };
}

/** One written file for each folder with evident data, and one other. */
function writtenIn(mount: Mounted): WrittenFile[] {
  const found = new Map<string | null, WrittenFile>();
  for (const file of pathsIn(mount).filter((path) => !path.match(SIGNS.scratch))) {
    const match = `${posix.dirname(file)}/`.match(SIGNS.folder);
    const named = match && file.slice(0, (match.index ?? 0) + match[0].length);
    if (file.match(SIGNS.database)) {
      const folder = named ?? posix.dirname(file);
      found.set(folder, { file, folder, isDatabase: true });
    } else if (!file.match(SIGNS.noise) && !found.has(named)) {
      found.set(named, { file, folder: named, isDatabase: false });
    }
  }
  return [...found.values()];
}

const isCrashDump = (file: string): boolean => file.match(SIGNS.dump) !== null && !file.match(SIGNS.uploads);

/** Whether a file is an upload or a database, which no folder's name excuses. */
function hasEvidence(root: string, file: string): boolean {
  return (
    !file.slice(root.length).match(SIGNS.unsearched) &&
    Boolean(file.match(SIGNS.uploaded) ?? file.match(SIGNS.database))
  );
}

/** The images of the model have no files in the folders below a mount. */
function writtenBelow(root: string, container: Container, skipped: readonly string[]): MountedFile[] {
  const mount = container.mounts.find(({ target }) => target === root || target === '');
  const excused = `${root}/`.match(SIGNS.folder) ? SIGNS.litter : SIGNS.excused;
  return (mount === undefined ? [] : pathsIn(mount))
    .filter((file) => isInside(root, file) && !isCrashDump(file))
    .filter((file) => !file.slice(root.length).match(excused) || hasEvidence(root, file))
    .map((file) => {
      const fresh = foldersOf(file).find((one) => one.length > root.length);
      const part = skipped.find((one) => isInside(one, file)) ?? fresh ?? file;
      // All is early, so that only the bytes tell data from what a start makes.
      const digest = `${[...(read(container, file) ?? [])]}`;
      return {
        file,
        folder: fresh ?? root,
        part,
        isDatabase: file.match(SIGNS.database) !== null,
        digest,
        isEarly: true,
        isGenerated: isAsAtStart(container, file),
      };
    });
}
