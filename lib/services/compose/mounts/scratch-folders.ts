/**
 * Recognises mounted folders that only hold logs, caches or temporary files. They get no EBS disk, because a disk would
 * tie their service to one machine, and pause it in each update.
 */

import { posix } from 'node:path';
import { joinDatabasePatterns } from '../../docker/programs.ts';
import { labelsIn } from '../labels.ts';
import { fieldAt, itemsOf, textOf, textsOf } from '../values/tree.ts';
import { type BindMount, isDiskless, parseMountEntry } from './binds.ts';
import { isDataInAnyFolder } from './evidence/signs.ts';
import type { MountFacts } from './facts.ts';
import { guessFolderContent, isDatabaseFile } from './hints.ts';
import { scratchPaths } from './labels.ts';
import { type MountSource, pathBelow, volumeKeyOf } from './paths.ts';
import { findKnownImage } from './unnamed/known-images.ts';

const SCRATCH_NAME = /^(logs?|te?mp|(\.|\w+[-_])?caches?)$/i;
const DATABASE_NAME = new RegExp(
  `(?<![a-z])(${joinDatabasePatterns('names', 'words')}|db|database|broker)(?![a-z])`,
  'i',
);
const DATABASE_FOLDER = new RegExp(`^${joinDatabasePatterns('folders')}(/|$)`);
/**
 * Matches a variable or option that tells a server where to store its data. `log.dirs` is among them, because that is
 * Kafka's name for its data folder.
 */
const DATA_SETTING = /log[._]dirs|data|stor(e|age)|sqlite|(?<![a-z])(db|wal)(?![a-z])/i;

/** Whether a path is named for logs, caches or temporary files. `/var/log/nginx` is, and `/tmp/uploads` isn't. */
export function isNamedAsScratch(path: string): boolean {
  const parts = path.split('/');
  const last = parts.findLastIndex((part) => SCRATCH_NAME.test(part));
  return last !== -1 && guessFolderContent(parts.slice(last + 1).join('/')) === undefined;
}

/** Whether the Compose files use a folder only for logs or caches. @param binds all mounts of the folder */
export function isOnlyScratch(source: MountSource, binds: readonly BindMount[], facts: MountFacts): boolean {
  const isDeclared = fieldAt(facts.tree, 'volumes', volumeKeyOf(source)) !== undefined;
  if (isDeclared || facts.answers.given.has(source.name)) return false;
  // The folder needs a real volume if a service mounts it read-only, because that service, e.g. a log shipper, must see
  // the files that other services write. It also needs one if the user has asked for it with an `x-everswarm` line.
  if (binds.some(({ service, target, isReadOnly }) => isReadOnly || facts.hasLine(service, target, 'volume'))) {
    return false;
  }
  return binds.every((bind) => hasScratchNames(bind) && !mayHoldDatabase(bind, facts) && !needsSharing(bind, facts));
}

/**
 * For a mount of a folder such as `./tmp`: the mounts through which other services would see the same temporary files
 * under Compose.
 */
export function findTempSharers(bind: BindMount, binds: readonly BindMount[]): readonly BindMount[] {
  const overlaps = ({ source: { path } }: BindMount): boolean =>
    pathBelow(path, bind.source.path) !== undefined || pathBelow(bind.source.path, path) !== undefined;
  return isTemporary(bind)
    ? binds.filter((other) => other.service !== bind.service && isTemporary(other) && overlaps(other))
    : [];
}

function isTemporary({ source, target }: BindMount): boolean {
  const name = `${target}/${source.name}`.split(/[-_/]/).findLast((part) => SCRATCH_NAME.test(part));
  return /^te?mp$/i.test(name ?? '');
}

/**
 * Whether a folder for temporary files, such as `./tmp`, needs a volume after all, because several services mount it to
 * hand files to each other. Services that already run with separate folders keep those, because an unchanged Compose
 * file must restart nothing.
 */
function needsSharing(bind: BindMount, { binds, running, stack, tree }: MountFacts): boolean {
  const others = findTempSharers(bind, binds);
  const sharers = [bind, ...others];
  const runsApart = ({ service, target }: BindMount): boolean =>
    scratchPaths(running.find(({ name }) => name === `${stack}_${service}`)?.labels).includes(target);
  return others.length > 0 && !sharers.every(runsApart) && !sharers.some((sharer) => isDiskless(sharer, tree));
}

/**
 * Whether a mounted folder for logs or caches already has data: a database or uploads on this computer, or a disk or
 * backup in the cluster.
 */
export function hasKnownData(source: MountSource, { stack, surveys, keptVolumes }: MountFacts): boolean {
  const hasData = surveys
    .get(source.path)
    ?.files.some(({ path }) => isDataInAnyFolder({ file: `/${path}`, isDatabase: isDatabaseFile(path, undefined) }));
  return hasData === true || keptVolumes.includes(`${stack}_${volumeKeyOf(source)}`);
}

/**
 * Whether both the source and the target of a bind mount are named for logs or caches. The target alone is not enough,
 * because people mount data below `/tmp` too.
 */
function hasScratchNames({ source, target }: BindMount): boolean {
  if (!isNamedAsScratch(target)) return false;
  if (isNamedAsScratch(source.name.replaceAll(/[-_]/g, '/'))) return true;
  return pathBelow('/var/log', target) !== undefined && guessFolderContent(posix.basename(source.name)) === undefined;
}

/**
 * Whether a mounted folder that is named for logs may really hold the data of a database or a message broker. The logs
 * of such a server can be its data, so they count as data unless its data is evidently in another folder.
 */
function mayHoldDatabase({ service, target }: BindMount, { tree, built }: MountFacts): boolean {
  const field = (name: string) => fieldAt(tree, 'services', service, name);
  const variables = [...labelsIn(field('environment'))].map(([name, value]) => `${name}=${textOf(value)}`);
  const command = [...textsOf(field('entrypoint')), ...textsOf(field('command'))].join(' ');
  const settings = [...variables, ...command.split(/\s(?=-)/)].filter((one) => one.includes(target));
  if (DATABASE_FOLDER.test(target) || settings.some((one) => DATA_SETTING.test(one))) return true;
  const image = built.get(service)?.image?.base ?? textOf(field('image')) ?? '';
  if (!DATABASE_NAME.test(`${service} ${image}`)) return false;
  const mounts = itemsOf(field('volumes')).map(parseMountEntry);
  const others = mounts.filter((one) => !one.isReadOnly && !isNamedAsScratch(one.target)).map((one) => one.target);
  const folders = [
    ...others.filter((one) => guessFolderContent(one) === 'data'),
    findKnownImage(image)?.folder ?? [],
  ].flat();
  const isElsewhere = folders.length > 0 && folders.every((folder) => pathBelow(folder, target) === undefined);
  return settings.length > 0 || !isElsewhere || !/\/logs?(\/|$)/.test(target);
}
