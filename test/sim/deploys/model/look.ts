import { posix } from 'node:path';
import type { InspectedImage } from '../../../../lib/services/compose/mounts/evidence/image.ts';
import { SIGNS } from '../../../../lib/services/compose/mounts/evidence/signs.ts';
import type { ContainerSeen, MountedFile, WrittenFile } from '../../../../lib/services/swarm/answers.ts';
import type { AskEngines } from '../../../../lib/services/swarm/look.ts';
import { type Container, foldersOf, isInside, type Mounted, pathsIn, read } from './container.ts';
import type { Image } from './images.ts';
import type { Swarm } from './swarm.ts';

/** `templates/programs/look.py` on the model. */
export function lookOf(swarm: Swarm): AskEngines {
  return async (questions) => {
    const [images, containers] = [new Map<string, InspectedImage>(), new Map<string, ContainerSeen>()];
    const all = swarm.servicesOf(null).flatMap((service) => service.containers);
    for (const question of questions.filter(({ machine }) => !swarm.silent.has(machine))) {
      if ('image' in question) {
        const { name, paths, pull } = question.image;
        const image = swarm.imageNamed(name);
        const isThere = swarm.hasPulled(question.machine, name) || (pull && !image?.isSlow);
        if (image !== undefined && isThere) images.set(name, imageSeen(image, paths));
      } else {
        const found = all.find(({ id, machine }) => id === question.container.id && machine === question.machine);
        const { paths, roots = [], skipped = [] } = question.container;
        if (found === undefined) continue;
        const mounted = Object.fromEntries(roots.map((root) => [root, writtenBelow(root, found, skipped)]));
        containers.set(found.id, { ...containerSeen(found, paths), mounted });
      }
    }
    return { images, containers };
  };
}

function imageSeen({ volumes, command, variables = {}, files = [] }: Image, paths: readonly string[]): InspectedImage {
  const listed = files.filter((file) => [...volumes, ...paths].some((path) => isInside(path, file)));
  return { volumes: [...volumes], command: command.split(' '), paths: variables, check: null, files: listed };
}

function containerSeen({ hostname, image, mounts }: Container, paths: readonly string[]): ContainerSeen {
  const volumes = mounts.filter(({ store }) => store.kind !== 'own' && store.kind !== 'memory');
  const unnamed = volumes.filter(
    ({ store, isReadOnly }) => (store.kind === 'unnamed' || paths.includes(store.name)) && !isReadOnly,
  );
  const sign = /^[0-9a-f]{12}$/.test(hostname) ? hostname : `@${hostname}`;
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

/** `templates/programs/layers.py`. The images of the model have no files in the folders below a mount. */
function writtenBelow(root: string, container: Container, skipped: readonly string[]): MountedFile[] {
  const mount = container.mounts.find(({ target }) => target === root || target === '');
  return (mount === undefined ? [] : pathsIn(mount))
    .filter((file) => isInside(root, file) && !file.slice(root.length).match(SIGNS.excused))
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
      };
    });
}
