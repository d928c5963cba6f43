import type { DiskWish } from '../disks/labels.ts';
import type { DiskFault } from '../disks/records.ts';

/** How the Swarm's services use named volumes, as a manager lists it. */
export interface VolumeUseSeen {
  /** The services that ask for a disk or mount a local volume. */
  readonly services: readonly VolumeUserSeen[];
  /** The nodes with labels of disks. Always complete. */
  readonly labelled: readonly { readonly nodeId: string; readonly volumes: readonly string[] }[];
  /** The names that this manager itself reserves for disks. Always complete. @default none */
  readonly reserved?: readonly string[];
  /** True if some of `services` or their `nodeIds` are missing. The report first names each disk once. */
  readonly isCut: boolean;
}

export interface VolumeUserSeen {
  readonly name: string;
  readonly isGlobal: boolean;
  readonly wishes: readonly DiskWish[];
  /** Of a service beside a disk, without those that follow its wishes. @default none */
  readonly constraints?: readonly string[];
  /** Names of its volumes on the machines' own disks, apart from those whose data may be lost. */
  readonly local: readonly string[];
  /** If it has such volumes and is not global: the nodes that run its tasks, or ran the last ones. None: any node. */
  readonly nodeIds: readonly string[];
}

/** A disk that a machine offers to Docker. This is the machine's own claim. */
export interface DiskLink {
  readonly volume: string;
  readonly diskId: string;
  /** The size to which the machine has grown the file system. */
  readonly sizeGiB: number;
  /** Of the file system, as `df` counts it. `undefined` while no container has mounted it. */
  readonly use?: { readonly usedBytes: number; readonly freeBytes: number } | undefined;
  /** @default unknown */
  readonly fileSystem?: FileSystemSeen | undefined;
}

/** What a mounted file system has besides its bytes. Each file takes one inode. */
export interface FileSystemSeen {
  readonly usedInodes: number;
  readonly freeInodes: number;
  /** @default it works */
  readonly fault?: DiskFault | undefined;
}
