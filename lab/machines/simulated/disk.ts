import type { ContainerExit } from './swarm/completions.ts';
import type { LogEntry } from './swarm/log.ts';

/** How a disk can be damaged. */
export type Damage =
  /** Garbage in the Raft log, or an empty certificate or key: the engine runs in the state `error`. */
  | 'raft-garbage'
  | 'certificate'
  /**
   * The Raft directory is deleted, the certificates remain, `state.json` is empty: the engine crashes every few
   * seconds.
   */
  | 'raft-deleted'
  /** The end of the Raft log is torn: 20.10 repairs it, 26.1.5 runs in the state `error`. */
  | 'torn-tail';

/** `/var/lib/docker` of one machine, on a volume or on the root disk. Or the disk of a service's volume. */
export interface Disk {
  format: 'blank' | 'ext4';
  sizeGiB: number;
  /** True if the volume has grown, and the file system with Docker's data has not followed yet. @default false */
  isGrowable?: boolean;
  /** `/var/lib/docker/swarm`. `undefined` if the engine is in no Swarm. */
  swarm: SwarmDisk | undefined;
  damage: Damage | undefined;
  /** `/var/lib/docker/volumes`, by name. A change replaces the map, so that copies of the disk can share it. */
  dockerVolumes: ReadonlyMap<string, DockerVolume>;
  /** The pulled images. Each service has its own image, which has the service's name. @default none */
  images?: readonly string[];
  /** The containers that have exited with 0, by task id. A change replaces the map. @default none */
  exits?: ReadonlyMap<string, ContainerExit>;
  /** The label of the file system, if the document `disks` made it. */
  label: 'in-use' | 'copying' | 'copied' | undefined;
  /** What a service has stored: the number of its last write. */
  data: number;
  /** What `df` reports. @default a small part */
  usedBytes?: number | undefined;
  /** @default nearly all */
  freeInodes?: number | undefined;
  /** What is wrong with its file system, and what a new mount does. @default nothing */
  fault?: { readonly condition: 'read-only' | 'failing'; readonly nextMount: 'helps' | 'fails' } | undefined;
}

/** The data of an empty volume. */
export const NO_DATA = 0;

/** `reserved`: it mounts the link to a disk. */
export type DockerVolume = { readonly kind: 'reserved' } | { readonly kind: 'local'; readonly data: number };

export interface SwarmDisk {
  readonly nodeId: string;
  readonly clusterId: string;
  /** The address that the node advertised when it joined. Other members reach it only there. */
  readonly address: string;
  certificateEnds: number;
  /** The autolock key at the time of the engine's last write. The next start needs it. */
  lockKey: string | undefined;
  /**
   * `JoinInProgress`: on the disk for some seconds after a join. If the machine dies within them, it stays there until
   * the engine starts while the target is up.
   */
  joining: { readonly target: string; readonly until: number } | undefined;
  /** `undefined` for a worker. */
  raft: RaftDisk | undefined;
}

export interface RaftDisk {
  readonly raftId: string;
  /** Increases with each vote. */
  term: number;
  /**
   * The newest entry. Entries are immutable and link to their predecessors, so a copy of a disk copies only this
   * reference.
   */
  head: LogEntry;
  /** When the Raft files last changed, in milliseconds since the epoch. */
  changedAt: number;
}

export function blankDisk(sizeGiB: number): Disk {
  const empty = { swarm: undefined, damage: undefined, dockerVolumes: new Map(), label: undefined, data: NO_DATA };
  return { format: 'blank', sizeGiB, ...empty };
}

/** Makes an empty file system for a service's volume. */
export function formatDisk(disk: Disk, label: Disk['label']): void {
  Object.assign(disk, { ...blankDisk(disk.sizeGiB), format: 'ext4', label });
}

/** A new root disk. The image has already formatted it. */
export function rootDisk(sizeGiB = 8): Disk {
  return { ...blankDisk(sizeGiB), format: 'ext4' };
}

/** Makes a crash-consistent copy, like an EBS snapshot. */
export function copyDisk(disk: Disk): Disk {
  const { swarm } = disk;
  return { ...disk, swarm: swarm && { ...swarm, raft: swarm.raft && { ...swarm.raft } } };
}
