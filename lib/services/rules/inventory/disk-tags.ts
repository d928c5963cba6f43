/**
 * Each disk has an AWS tag that summarises how its stack uses it, and its backups and their copies inherit the tag. So
 * this knowledge outlives the record in the DynamoDB table, and even the Region (docs/decisions/0066).
 */

import type { DiskUse, InventoryRecord, RememberedDisk } from '../../../aws/store/inventory.ts';
import type { StackInventory } from '../../model/inventory.ts';
import type { DiskFound, VolumeFacts } from '../../model/volume-facts.ts';

/**
 * The longest value that AWS allows in a tag. The pattern below matches one value within a disk's tag: the characters
 * that AWS allows, without the space, `=` and `+`, which are the separators in `stack=shop services=db+web`.
 */
const MAX_TAG_LENGTH = 256;
const ALLOWED_VALUE = /^[\p{L}\p{N}_.:/-]+$/u;

/** The value that replaces an outdated tag if the new facts don't fit into a tag. */
const UNKNOWN = 'unknown';

type TagFields = Readonly<Record<string, string | readonly string[] | undefined>>;

/**
 * Formats the tag that says how a disk was last used, such as `stack=shop env=compose service=db path=/data
 * image=postgres server=postgres folder=/ version=17`.
 */
export function writeDiskTag(stack: string, disk: RememberedDisk, record: InventoryRecord): string {
  const use = disk.uses.find(({ isDropped }) => !isDropped) ?? disk.uses[0];
  const [database] = disk.databases ?? [];
  const { server, folder, version, isAbandoned } = database ?? {};
  const { service, path, subpath, image, program, isDropped, covered } = use ?? {};
  const required = {
    ...{ stack, env: record.envReading, service, path, subpath, image, program, covered },
    host: use?.hasTaskSuffix ? 'task' : undefined,
    dropped: isDropped ? 'true' : undefined,
    ...{ server, folder, version, abandoned: isAbandoned ? 'true' : undefined },
  };
  const optional = { services: record.services.map(({ name }) => name) };
  return formatTagFields({ ...required, ...optional }) ?? formatTagFields(required) ?? UNKNOWN;
}

/**
 * Lists the new values for the AWS tags that say how a stack uses its disks, where the present tag is outdated. A disk
 * that two stacks share keeps the tag of the stack that tagged it first.
 */
export function listOutdatedTags(stack: string, record: InventoryRecord, disks: readonly DiskFound[]) {
  return disks.flatMap(({ id, volume, isCurrent, lastUse }) => {
    const diskRecord = record.disks.find((disk) => disk.volume === volume);
    if (!isCurrent || diskRecord === undefined) return [];
    const isUntagged = lastUse === undefined || lastUse === UNKNOWN;
    const mayClaim = diskRecord.uses.length > 0 || volume.startsWith(`${stack}_`);
    const isOwn = isUntagged ? mayClaim : readDiskTag(stack, volume, lastUse) !== undefined;
    const value = writeDiskTag(stack, diskRecord, record);
    return isOwn && value !== lastUse ? [{ diskId: id, value }] : [];
  });
}

function formatTagFields(fields: TagFields): string | undefined {
  const present = Object.entries(fields)
    .map(([name, value = []]) => ({ name, values: [value].flat() }))
    .filter(({ values }) => values.length > 0);
  const text = present.map(({ name, values }) => `${name}=${values.join('+')}`).join(' ');
  const isAllowed = present.every(({ values }) => values.every((value) => ALLOWED_VALUE.test(value)));
  return isAllowed && text.length <= MAX_TAG_LENGTH ? text : undefined;
}

function parseTagFields(tag: string) {
  return new Map(tag.split(' ').map((field) => [field.split('=')[0], field.split('=')[1]?.split('+')]));
}

/** Reads the version of the database on a disk from its tag, whichever stack has used the disk. */
export function readTaggedVersion(tag: string): string | undefined {
  return parseTagFields(tag).get('version')?.[0];
}

/** Reads a disk's last use from its tag, or from the backup that it was made of, whichever stack has used it. */
export function listTaggedUses(volume: string, facts: VolumeFacts | undefined): readonly DiskUse[] {
  const disk = facts?.disks.find((one) => one.volume === volume && one.isCurrent);
  const backups = facts === undefined || facts.snapshots instanceof Error ? [] : facts.snapshots;
  const tag = disk?.lastUse ?? backups.find(({ id }) => id === disk?.snapshotId)?.lastUse;
  return readTaggedDisk(volume, tag)?.uses ?? [];
}

/** Reads what the tag of a disk or a backup says about its data, whichever stack has used the disk. */
export function readTaggedDisk(volume: string, tag = UNKNOWN): RememberedDisk | undefined {
  const [stack = ''] = parseTagFields(tag).get('stack') ?? [];
  return readDiskTag(stack, volume, tag)?.disks[0];
}

/**
 * Parses the AWS tag that says how a disk was last used.
 * @returns `undefined` if the tag is about another stack, or makes no sense
 */
export function readDiskTag(stack: string, volume: string, tag: string): InventoryRecord | undefined {
  const fields = parseTagFields(tag);
  const list = (name: string) => fields.get(name)?.filter((value) => ALLOWED_VALUE.test(value));
  const [owner, env, service, path, subpath, image, program, server, folder, version] =
    'stack env service path subpath image program server folder version'.split(' ').map((name) => list(name)?.[0]);
  if (owner !== stack || (service === undefined) !== (path === undefined)) return undefined;
  const details = { subpath, image, program, isDropped: fields.has('dropped'), covered: list('covered') };
  const hostName = fields.has('host') && { hasTaskSuffix: true };
  const isAbandoned = fields.has('abandoned') || undefined;
  const disk = {
    volume,
    uses: service && path ? [{ service, path, ...details, ...hostName }] : [],
    databases: server && folder ? [{ server, folder, version, isAbandoned }] : undefined,
  };
  const services = (list('services') ?? []).map((name) => ({ name }));
  return { services, disks: [disk], envReading: env === 'literal' || env === 'compose' ? env : undefined };
}

/**
 * Completes the record of how a stack uses its disks from the AWS tags of disks and backups, for the volumes that are
 * missing in the DynamoDB table.
 */
export function withDiskTags(inventory: StackInventory, stack: string, facts: VolumeFacts | undefined): StackInventory {
  const { record } = inventory;
  const tags = collectTags(inventory, facts);
  const tagged = [...tags]
    .filter(([volume]) => !record?.disks.some((disk) => disk.volume === volume))
    .flatMap(([volume, tag]) => readDiskTag(stack, volume, tag.value) ?? []);
  // `restoredDisk` names the restored disk for which the recorded database version is known to be right. It is set only
  // if the AWS tag was read from that disk, or from the backup that the disk was created from. Another backup may have
  // another version, so without `restoredDisk`, `owned-disks.ts` treats the version as unknown.
  const disks = tagged
    .flatMap((one) => one.disks)
    .map((disk) => ({ ...disk, restoredDisk: tags.get(disk.volume)?.diskId }));
  if (tagged.length === 0) return inventory;
  const names = new Set(tagged.flatMap(({ services }) => services.map(({ name }) => name)));
  const readings = [...new Set(tagged.map(({ envReading }) => envReading))];
  const merged = {
    ...record,
    services: record?.services ?? [...names].map((name) => ({ name })),
    disks: [...(record?.disks ?? []), ...disks],
    // If the disks' tags disagree on how `env_file`s were parsed (`envReading`), the tags are from different times, so
    // they tell nothing.
    envReading: record?.envReading ?? (readings.length === 1 ? readings[0] : undefined),
  };
  return { ...inventory, record: merged, isFromTags: inventory.isFromTags ?? record === undefined };
}

/**
 * Collects for each volume the AWS tag that says how it was last used. A restored disk has no tag, so the tag of the
 * backup that it came from counts, or else the tag of the newest backup.
 */
function collectTags({ copies }: StackInventory, facts: VolumeFacts | undefined) {
  const backups = [facts?.snapshots, copies?.backups].flatMap((list) => (list instanceof Error ? [] : (list ?? [])));
  const tags = new Map<string, { readonly value: string; readonly diskId?: string }>();
  for (const { volume, lastUse } of backups.toReversed()) {
    if (lastUse !== undefined) tags.set(volume, { value: lastUse });
  }
  for (const { id, volume, lastUse, snapshotId } of facts?.disks.filter(({ isCurrent }) => isCurrent) ?? []) {
    const value = lastUse ?? backups.find((backup) => backup.id === snapshotId && backup.volume === volume)?.lastUse;
    if (value !== undefined) tags.set(volume, { value, ...(snapshotId && { diskId: id }) });
  }
  return tags;
}
