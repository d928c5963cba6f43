import type { KnownImage } from '../../../docker/programs.ts';
import { fieldAt, isNothing, type TreeFields, textOf, textsOf } from '../../values/tree.ts';
import type { ComposeMount } from '../binds.ts';
import type { DockerfileImage } from '../evidence/dockerfile.ts';
import { hasCodeAt, type InspectedImage } from '../evidence/image.ts';
import { isScratch } from '../evidence/signs.ts';
import { guessFolderContent } from '../hints.ts';
import { normalizeMountPath, pathBelow } from '../paths.ts';
import { recogniseKnownImage } from './known-images.ts';

/**
 * A container path in an anonymous volume. `docker compose` hands such a volume from one container to the next, but
 * Swarm starts each task with a new one.
 * - `data`: the path has data, and should get a disk.
 * - `unclear`: a disk would be a guess.
 * - `release`: the data's path depends on the image's release, and the tag names none.
 * - `cache`: the server, such as Redis, often holds only what may be lost.
 */
export interface UnnamedPath {
  readonly target: string;
  readonly kind: 'data' | 'unclear' | 'release' | 'cache';
}

export interface DataEvidence {
  readonly service: TreeFields;
  /** The targets of the service's writable volumes without a name. */
  readonly nameless: readonly string[];
  /** All other mounts of the service. */
  readonly others: readonly ComposeMount[];
  /** What the service's Dockerfile says. It is `undefined` if the service has no `build`. */
  readonly built: DockerfileImage | undefined;
  /**
   * What Docker reports about the service's image. @default only the list of well-known images and the Dockerfile are
   * used
   */
  readonly image?: InspectedImage | undefined;
}

/** Matches the command-line options that move the data folder of a well-known server, such as `--datadir=/path`. */
const DATA_FOLDER_OPTION = /(?:^|\s)(?:--datadir|--dbpath|--storage(?:\.tsdb)?\.path|-D|data_directory)[= ](\/\S+)/;

export function findUnnamedData(evidence: DataEvidence): readonly UnnamedPath[] {
  const { service, nameless, others, built, image } = evidence;
  const known = recogniseKnownImage(
    built === undefined ? (textOf(service.fields.get('image')) ?? '') : built.base,
    image,
  );
  const command = textsOf(service.fields.get('command')).join(' ').trim() || (built?.command ?? '');
  const hasEntrypoint = !isNothing(service.fields.get('entrypoint')) || (built?.hasEntrypoint && image === undefined);
  const isServer = known !== undefined && !hasEntrypoint && (command === '' || known.server.test(command));
  const ofServer = isServer ? findServerData(known, command, evidence) : undefined;
  const isUnmounted = (path: string): boolean => !others.some(({ target }) => target === path);
  const written = [...nameless, ...(built?.volumes ?? []).filter(isUnmounted)];
  const declared = (image?.volumes ?? []).filter(isUnmounted);
  const hidesVolume = (path: string): boolean =>
    declared.includes(path) &&
    others.some((one) => one.source !== '' && !one.isReadOnly && pathBelow(one.target, path));
  // Whether a `VOLUME` path of the image may hold data that needs a disk. In a well-known image it usually doesn't,
  // because the one folder with its data is known and handled above. In another image it does, unless the user mounts
  // something inside that `VOLUME`, because the rest then rarely matters.
  const mayHaveData = (path: string): boolean =>
    known === undefined
      ? hidesVolume(path) || !others.some((one) => one.source !== '' && pathBelow(path, one.target))
      : hidesVolume(path) && !(isServer && path === known.folder);
  const rest = [...new Set([...written, ...declared.filter(mayHaveData)])]
    .filter((target) => target !== ofServer?.target && !isScratch(target) && guessFolderContent(target) !== 'settings')
    .map((target): UnnamedPath => {
      // If the Dockerfile copies files to this path, it gets no disk by itself, because a disk would hide what the next
      // build copies there.
      const isCopied = built?.copies.some(({ to }) => pathBelow(target, to ?? '') !== undefined);
      const isData =
        guessFolderContent(target) !== undefined || (declared.includes(target) && !hasCodeAt(image, target));
      return { target, kind: isData && !isCopied ? 'data' : 'unclear' };
    });
  if (ofServer === undefined) return rest;
  return [hidesVolume(ofServer.target) ? { ...ofServer, kind: 'data' } : ofServer, ...rest];
}

function findServerData(known: KnownImage, command: string, evidence: DataEvidence): UnnamedPath | undefined {
  const { service, nameless, others, built, image } = evidence;
  const { folder, variable = '' } = known;
  const typed =
    DATA_FOLDER_OPTION.exec(command)?.[1] ??
    textOf(fieldAt(service, 'environment', variable)) ??
    image?.paths[variable] ??
    built?.variables.get(variable);
  const path = typed?.startsWith('/') ? normalizeMountPath(typed) : folder;
  const isInside = pathBelow(folder, path) !== undefined;
  const holdsData = (target: string): boolean => {
    const rest = pathBelow(folder, target);
    // A mount of a parent folder doesn't hold the server's data, because the image's `VOLUME` hides that part of the
    // mount.
    if (isInside && rest === undefined) return false;
    return pathBelow(target, path) !== undefined || (path === folder && known.inner?.test(rest ?? '') === true);
  };
  if (others.some(({ target }) => holdsData(target))) return undefined;
  const [anonymousVolume] = nameless.filter(holdsData).toSorted((a, b) => b.length - a.length);
  // A server whose data folder is in no volume at all is only reported, and gets no disk by itself. Even Compose loses
  // that data with the container, so the user may not need it.
  if (anonymousVolume === undefined && !isInside) return { target: path, kind: known.isCache ? 'cache' : 'unclear' };
  const isCertain = anonymousVolume !== undefined && anonymousVolume !== folder;
  return {
    target: anonymousVolume ?? folder,
    kind: isCertain ? 'data' : classifyServerData(known, { command, built }),
  };
}

function classifyServerData(
  known: KnownImage,
  { command, built }: { command: string; built: DockerfileImage | undefined },
): UnnamedPath['kind'] {
  if (known.isUnsure) return 'release';
  if (known.isCache) return /--appendonly ["']?yes/.test(command) ? 'data' : 'cache';
  return known.hasCode && built !== undefined ? 'unclear' : 'data';
}
