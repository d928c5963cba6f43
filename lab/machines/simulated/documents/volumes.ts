import { gzipSync } from 'node:zlib';
import { DISK_LABEL_PREFIX, VOLUME_LABELS } from '../../../../lib/base/names.ts';
import { DISK_IS_HERE } from '../../../../lib/cluster/disks/labels.ts';
import type { Disk } from '../disk.ts';
import type { Machine } from '../machine.ts';
import type { ServiceRecord, SwarmState } from '../swarm/log.ts';
import { mountsOf } from '../swarm/mounts.ts';

/** What a disk counts as used, because simulated disks have no bytes. */
const USED_BYTES = 2 ** 27;

/** The default of mkfs.ext4. */
const INODES_PER_GIB = 65_536;

/** The state of a file system in a report. It is empty for the script of a version that doesn't print it. */
export function fileSystemField(disk: Disk, script: string): readonly string[] {
  if (!script.includes('iavail')) return [];
  const inodes = disk.sizeGiB * INODES_PER_GIB;
  const { freeInodes = inodes - 11, fault } = disk;
  return [`${inodes - freeInodes}:${freeInodes}:${fault?.condition ?? 'ok'}`];
}

/** The `disks` line of a probe: the links that lead to a device. */
export function disksLine({ links, attached, engine }: Machine, script: string): readonly string[] {
  const items = [...links].flatMap(([volume, { diskId, sizeGiB }]) => {
    const disk = attached.get(diskId);
    if (disk === undefined) return [];
    const { usedBytes = USED_BYTES } = disk;
    const isMounted = mountsOf(engine).some((one) => one.disk === disk);
    const use = [usedBytes, sizeGiB * 2 ** 30 - usedBytes, ...fileSystemField(disk, script)];
    return [[volume, diskId, sizeGiB, ...(isMounted ? use : [])].join(':')];
  });
  return items.length === 0 ? [] : [`disks ${items.join(' ')}`];
}

/** The `volumes` line of a manager's probe. */
export function volumesLine({ engine }: Machine, state: SwarmState): readonly string[] {
  const lines = [
    ...[...state.nodes.values()].flatMap(({ id, labels }) =>
      diskLabelsOf(labels).flatMap(([volume, value]) => (value === DISK_IS_HERE ? [`label ${id} "${volume}"`] : [])),
    ),
    ...[...(engine?.disk.dockerVolumes ?? [])].flatMap(([name, { kind }]) =>
      kind === 'reserved' ? `reserved ${name}` : [],
    ),
    ...[...state.services.values()].flatMap((service) => serviceLine(state, service)),
  ];
  return lines.length === 0 ? [] : [`volumes ${gzipSync(lines.join('\n')).toString('base64')}`];
}

/** Pairs of a volume's name and its label's value. */
function diskLabelsOf(labels: Readonly<Record<string, string>>): (readonly [string, string])[] {
  return Object.entries(labels)
    .filter(([key]) => key.startsWith(DISK_LABEL_PREFIX))
    .map(([key, value]) => [key.slice(DISK_LABEL_PREFIX.length), value]);
}

function serviceLine(state: SwarmState, service: ServiceRecord): readonly string[] {
  const { name, labels, mounts = [] } = service;
  const { key, value } = VOLUME_LABELS.disposable;
  const wishes = diskLabelsOf(labels);
  const local = labels[key] === value ? [] : mounts.flatMap(({ volume, hasDevice }) => (hasDevice ? [] : [volume]));
  if (wishes.length === 0 && local.length === 0) return [];
  const nodes = local.length === 0 ? [] : nodesOf(state, service);
  return [`service ${JSON.stringify({ name, global: false, wishes: Object.fromEntries(wishes), local, nodes })}`];
}

/** The nodes of its running tasks. If a task is missing, all nodes on which it had a container. */
function nodesOf({ tasks, nodes }: SwarmState, { id, replicas, ranOn = [] }: ServiceRecord): readonly string[] {
  const running = [...tasks.values()].filter(({ serviceId, state }) => serviceId === id && state === 'running');
  if (running.length >= replicas) return [...new Set(running.map(({ nodeId }) => nodeId))];
  return ranOn.filter((nodeId) => nodes.has(nodeId));
}
