import type { DiskRecord } from '../../../cluster/disks/records.ts';
import type { VolumeMark } from '../../../cluster/seen/observation.ts';
import type { WaitReason } from '../../../cluster/waits/wait-kinds.ts';

/**
 * An attempt at an operation on a volume's disk. If it fails for more than a moment, the volume's record stores why.
 */
export interface DiskAttempt {
  /**
   * The volume's record in DynamoDB, as it was when the action was planned. The action may write it back with changes,
   * because no other action of the same plan writes this record.
   */
  readonly record: DiskRecord;
  /**
   * What this operation should bring about, such as `diskAttached`. The status shows it as what the volume waits for.
   */
  readonly step: WaitReason;
  /** True if the operation has taken so long that even a transient failure is stored and reported. */
  readonly isLate: boolean;
}

/**
 * How a machine reserves a volume's name for its disk. `keep` refuses if the machine has a local volume with that name,
 * `aside` renames such a volume, and `free` ends the reservation.
 */
export type NameReservation = 'keep' | 'aside' | 'free';

export interface ReservationRequest {
  readonly how: NameReservation;
  /**
   * The workers whose consent is not needed: the volume's name counts as reserved for its disk even if the machines in
   * `workers` refuse. `isPartial` is true if further workers are unhealthy, and so aren't asked at all. Absent if every
   * machine must agree.
   */
  readonly waives?: { readonly workers: readonly string[]; readonly isPartial: boolean } | undefined;
}

/** The machines, by instance id, that are asked to reserve a volume's name for its disk, or to release the name. */
export interface ReservingMachines {
  readonly machines: readonly string[];
  /** The workers among the machines. Their answers may be lies (Safety 17). @default none */
  readonly workers?: readonly string[];
}

/** An action on the disk of one volume. The plan pairs it with a `DiskAttempt`. */
export type DiskStep =
  /** Allows a Docker volume to get an empty EBS disk, after checking that no backup has the volume's name. */
  | { readonly kind: 'allowDisk' }
  | {
      readonly kind: 'createDisk';
      readonly zone: string;
      readonly sizeGiB: number;
      /** The snapshot from which the disk gets its data. @default a blank disk */
      readonly snapshotId?: string | undefined;
      /**
       * The name of the Docker volume that the snapshot was taken from, if the new disk is a copy of another volume.
       * The snapshot's tags must name that volume. @default the volume that gets the disk
       */
      readonly copyOf?: string | undefined;
    }
  | { readonly kind: 'attachDisk'; readonly diskId: string; readonly instanceId: string; readonly device: string }
  | { readonly kind: 'growDisk'; readonly diskId: string }
  /** Has the machine unmount the disk, and then detaches the disk. */
  | { readonly kind: 'freeDisk'; readonly diskId: string; readonly instanceId: string }
  | { readonly kind: 'snapshotDisk'; readonly diskId: string }
  /** Takes a snapshot before a failing disk is mounted again. That snapshot doesn't count as a backup. */
  | { readonly kind: 'snapshotFailedDisk'; readonly diskId: string }
  /** Has a machine unmount a failing disk, so that it can be mounted again. The disk stays attached to the instance. */
  | { readonly kind: 'unmountDisk'; readonly diskId: string; readonly instanceId: string }
  /** Copies the machine's local volume to the disk. */
  | { readonly kind: 'fillDisk'; readonly diskId: string; readonly instanceId: string }
  | { readonly kind: 'markDisk'; readonly diskId: string; readonly mark: VolumeMark | undefined };

export type DiskAction =
  | (DiskStep & { readonly attempt: DiskAttempt })
  | { readonly kind: 'recordDisk'; readonly record: DiskRecord }
  | { readonly kind: 'forgetDisk'; readonly volume: string }
  | { readonly kind: 'closeDiskOrder'; readonly volume: string }
  | ({
      readonly kind: 'reserveVolumes';
      readonly attempts: readonly (DiskAttempt & ReservationRequest)[];
    } & ReservingMachines)
  /** Has a machine check and mount the disks that are attached to it, so that Docker can use them as volumes. */
  | { readonly kind: 'linkDisks'; readonly attempts: readonly DiskAttempt[]; readonly instanceId: string }
  | { readonly kind: 'labelDisks'; readonly labels: readonly DiskLabel[]; readonly via: string };

export interface DiskLabel {
  readonly nodeId: string;
  readonly volume: string;
  readonly isOn: boolean;
}
