import type { DiskWish } from '../disks/labels.ts';
import type { DiskFault } from '../disks/records.ts';

/** How the Swarm's services use named volumes, as a manager lists it. */
export interface VolumeUseSeen {
  /** The services that ask for a disk or mount a local volume. */
  readonly services: readonly VolumeUserSeen[];
  /**
   * The Swarm nodes whose labels say that a volume's disk is attached to them, each with the names of those volumes.
   * This list is complete even if the manager's report was truncated.
   */
  readonly labelled: readonly { readonly nodeId: string; readonly volumes: readonly string[] }[];
  /**
   * The volume names that this manager has reserved for EBS disks, so that no local volume gets them. This list is
   * never truncated. @default none
   */
  readonly reserved?: readonly string[];
  /**
   * True if the manager's report was truncated, so that some `services` or their `nodeIds` are missing. The requested
   * disks are the last to be lost, because the report begins by naming each of them once.
   */
  readonly isCut: boolean;
}

export interface VolumeUserSeen {
  readonly name: string;
  readonly isGlobal: boolean;
  readonly wishes: readonly DiskWish[];
  /** The placement constraints of a service with a disk, except those that tie it to its own disks. @default none */
  readonly constraints?: readonly string[];
  /**
   * The names of the service's local volumes on the machines' own disks, except volumes that are labelled disposable.
   */
  readonly local: readonly string[];
  /**
   * The nodes that have the data of a replicated service's local volumes: those that run its tasks, or ran its last
   * tasks. An empty list means that the data may be on any node.
   */
  readonly nodeIds: readonly string[];
}

/** An EBS disk that a machine has made available to Docker, as the machine itself reports it. */
export interface DiskLink {
  readonly volume: string;
  readonly diskId: string;
  /** The size to which the machine has grown the file system. */
  readonly sizeGiB: number;
  /**
   * The file system's used and free bytes, as `df` counts them. `undefined` while no container has mounted the disk.
   */
  readonly use?: { readonly usedBytes: number; readonly freeBytes: number } | undefined;
  /** The file system's inodes and faults. @default unknown */
  readonly fileSystem?: FileSystemSeen | undefined;
}

/** The inodes and faults of a mounted file system. Each file takes one inode. */
export interface FileSystemSeen {
  readonly usedInodes: number;
  readonly freeInodes: number;
  /** What is wrong with the file system. @default nothing */
  readonly fault?: DiskFault | undefined;
}
