import type { DiskOrder, DiskRecord } from './disks/records.ts';
import type { Outage } from './groups/only-manager.ts';
import type { JobsRecord } from './jobs/records.ts';
import type { LaunchRecord } from './launches/launch-record.ts';
import type { ScalingRecord } from './replicas/records.ts';
import type { WatchRecord } from './services/records.ts';
import type { UnreadableRecord } from './unreadable.ts';

export type { LaunchRecord, LaunchRequest, RootVolume } from './launches/launch-record.ts';

/** What the controller stores between passes, because no observation shows it. */
export interface Records {
  /** By slot: `<logicalId>` or `<group>/<zone>`. */
  readonly launches: ReadonlyMap<string, LaunchRecord>;
  readonly genesis: Genesis | undefined;
  /** By instance id: machines that looked broken in earlier passes. One observation never leads to a repair. */
  readonly suspicions: ReadonlyMap<string, Suspicion>;
  /** By instance id: operations that the controller has started on machines. */
  readonly operations: ReadonlyMap<string, Operation>;
  /** By logical ID: volumes that EC2 doesn't list. */
  readonly missingVolumes: ReadonlyMap<string, MissingStateVolume>;
  readonly mode: ControllerMode;
  /** By group: the last completed configuration, and decisions about the current rollout. */
  readonly rollouts: ReadonlyMap<string, RolloutRecord>;
  /** `undefined`: the controller is not replacing an only manager. */
  readonly outage?: Outage | undefined;
  /** An operator's command to start a new Swarm from one survivor. */
  readonly recovery: Recovery | undefined;
  /** `undefined`: the Swarm still has its first join tokens. */
  readonly rotation?: Rotation | undefined;
  /** If set, the controller only observes. This is not a `mode`, because a pause must not end a removal. */
  readonly pause?: Pause | undefined;
  /** An operator's request to repeat failed launches at once. */
  readonly retry?: LaunchRetry | undefined;
  /** By instance id: operators' orders. An order lasts until it is withdrawn or the machine is gone. */
  readonly orders?: ReadonlyMap<string, MachineOrder> | undefined;
  /** By group. @default none */
  readonly imageChecks?: ReadonlyMap<string, ImageCheck> | undefined;
  /** By group: the size that the controller has chosen. @default the least that the group declares */
  readonly sizes?: ReadonlyMap<string, GroupSize> | undefined;
  /** `undefined`: the controller has not looked at the backups yet. */
  readonly backupCheck?: BackupCheck | undefined;
  /** By the name of a Docker volume. @default none */
  readonly disks?: ReadonlyMap<string, DiskRecord> | undefined;
  /** By the name of a Docker volume: operators' orders. @default none */
  readonly diskOrders?: ReadonlyMap<string, DiskOrder> | undefined;
  /** `undefined`: no service has had trouble yet. */
  readonly watch?: WatchRecord | undefined;
  /** `undefined`: no service has had a schedule yet. */
  readonly jobs?: JobsRecord | undefined;
  /** `undefined`: no service has had labels for its replicas yet. */
  readonly scaling?: ScalingRecord | undefined;
  /** The records that are missing above, although the table has them. @default none */
  readonly unreadable?: readonly UnreadableRecord[] | undefined;
}

/** A kind of record, named by its field in `Records`. */
export type RecordKind = Exclude<keyof Records, 'unreadable'>;

type RecordTypes = {
  readonly [K in RecordKind]: NonNullable<Records[K]> extends ReadonlyMap<string, infer R>
    ? R
    : NonNullable<Records[K]>;
};

/** One record of a kind. */
export type RecordOf<K extends RecordKind> = RecordTypes[K];

type IdFields = {
  readonly [K in RecordKind]: NonNullable<Records[K]> extends ReadonlyMap<string, infer R> ? keyof R : undefined;
};

/** The field with the id of a record. `undefined`: there is only one record of this kind. */
export const ID_FIELDS = {
  launches: 'slot',
  genesis: undefined,
  suspicions: 'instanceId',
  operations: 'instanceId',
  missingVolumes: 'logicalId',
  mode: undefined,
  rollouts: 'group',
  outage: undefined,
  recovery: undefined,
  rotation: undefined,
  pause: undefined,
  retry: undefined,
  orders: 'instanceId',
  imageChecks: 'group',
  sizes: 'group',
  backupCheck: undefined,
  disks: 'volume',
  diskOrders: 'volume',
  watch: undefined,
  jobs: undefined,
  scaling: undefined,
} as const satisfies IdFields;

type RecordIds = { readonly [K in RecordKind]: (typeof ID_FIELDS)[K] extends undefined ? undefined : string };

/** The id of one record of a kind. */
export type RecordId<K extends RecordKind> = RecordIds[K];

/** `active`: the controller repairs. `removing`: the cluster is being deleted, and the controller launches nothing. */
export type ControllerMode = 'active' | 'removing';

/** The initialisation of the Swarm, which happens once in a cluster's life (Safety 4). */
export interface Genesis {
  /** Logical ID of the manager that may initialise the Swarm. It never changes. */
  readonly seed: string;
  readonly claimedAt: number;
  /** The Swarm's cluster id, once known. From then on the controller never initialises a Swarm. */
  readonly clusterId: string | undefined;
  /**
   * The last machine that was asked to initialise the Swarm, recorded before the command. If set, the seed's volume may
   * already hold the Swarm.
   */
  readonly begunOn?: string | undefined;
}

/** Decisions about a group's rollouts. The instances' tags show the progress. */
export interface RolloutRecord {
  readonly group: string;
  /** The newest spec version that every machine of the group had while healthy; `undefined`: none yet. */
  readonly good: { readonly version: number; readonly hash: string } | undefined;
  /** Pauses the rollout of the configuration with this hash, and no other. */
  readonly pause: RolloutPause | undefined;
  /** When a person last resumed the rollout, in milliseconds since the epoch. Earlier failures don't count. */
  readonly resumedAt: number | undefined;
}

export interface RolloutPause {
  readonly hash: string;
  /** `controller`, or the operator. */
  readonly by: string;
  readonly reason: string;
  /** Milliseconds since the epoch. */
  readonly at: number;
}

/** The size of a group that declares limits instead of a number. */
export interface GroupSize {
  readonly group: string;
  readonly size: number;
  /** When it was chosen, in milliseconds since the epoch. */
  readonly at: number;
  readonly reason: string;
  /** When the controller last chose a smaller one. @default never */
  readonly shrunkAt?: number | undefined;
  /** Milliseconds after which a machine that is not needed leaves. @default `LIMITS.spare` */
  readonly patience?: number | undefined;
  /** Instance ids of the machines that leave first, because their tasks fit on the others. */
  readonly leaving?: readonly string[] | undefined;
}

/** What the controller last knew about the backups of volumes. */
export interface BackupCheck {
  /** Milliseconds since the epoch. */
  readonly at: number;
  /** By logical ID, and for disks by the name of their volume after `volume:`. */
  readonly volumes: Readonly<
    Record<
      string,
      {
        /** When the controller first looked. */
        readonly since: number;
        /** When the newest backup began; `undefined`: there is none. */
        readonly newest?: number | undefined;
      }
    >
  >;
  /**
   * The snapshots of releases whose time is over. The controller deletes no others. `undefined`: the cluster has no
   * snapshot of a release, not even a young one.
   */
  readonly expired?: readonly ExpiredSnapshot[] | undefined;
}

export interface ExpiredSnapshot {
  readonly id: string;
  /** The name of a Docker volume. */
  readonly volume: string;
}

/** `Recovery.clusterId` of a restore: only the snapshot knows the id of its Swarm. */
export const ANY_SWARM = 'any';

/**
 * An operator's decision to start a new Swarm from one manager's state, after the quorum is lost for good or to return to
 * a backup. The state of all other managers is lost.
 */
export interface Recovery {
  /** Logical ID of the manager whose state survives. */
  readonly survivor: string;
  /** The Swarm's cluster id that the operator confirmed, or `ANY_SWARM`. */
  readonly clusterId: string;
  /**
   * Snapshots, by the logical ID of the manager that first gets a volume from it. @default the survivor's own volume has
   * the state
   */
  readonly snapshots?: Readonly<Record<string, string>> | undefined;
  readonly by: string;
  /** Milliseconds since the epoch. */
  readonly requestedAt: number;
  /** When the controller began to give up the other managers. From then on the request can't be changed. */
  readonly begunAt?: number | undefined;
}

/** An operator's decision that the controller only observes until it is resumed. */
export interface Pause {
  readonly by: string;
  readonly reason: string;
  /** Milliseconds since the epoch. */
  readonly at: number;
}

/** An operator's request to repeat failed launches at once, for example after a quota was raised. */
export interface LaunchRetry {
  readonly by: string;
  /** By slot: the generation of its failed launch. Later launches wait as usual. */
  readonly generations: Readonly<Record<string, number>>;
}

/** When the Swarm's join tokens were last rotated. The record never holds the tokens themselves. */
export interface Rotation {
  /** Milliseconds since the epoch. */
  readonly at: number;
  /** The managers' launch generations at that time. A later generation means that an old machine knows the tokens. */
  readonly generations: Readonly<Record<string, number>>;
}

/** When the controller last looked for a newer image of a group, and what came of it. */
export interface ImageCheck {
  readonly group: string;
  /** Milliseconds since the epoch. */
  readonly at: number;
  /** Why the group does not get the newest image; `undefined`: it has it, or gets it now. */
  readonly problem: string | undefined;
  /** Hash of the last configuration that got a newer image. If that fails, the controller waits for another image. */
  readonly refreshedTo: string | undefined;
  /** True if there is a newer image, but the refresh would have cost local data. */
  readonly isHeld?: boolean | undefined;
}

/**
 * An operator's order about one machine. `replace`: the controller replaces it as in a rollout. `drain`: its node runs no
 * tasks while the order lasts.
 */
export interface MachineOrder {
  readonly instanceId: string;
  readonly what: 'replace' | 'drain';
  /** The person accepts an outage of the only manager, for a machine with this configuration. @default no outage */
  readonly outageFor?: string | undefined;
  readonly by: string;
  readonly reason: string;
  /** Milliseconds since the epoch. */
  readonly at: number;
}

/** A running machine that looks broken. */
export interface Suspicion {
  readonly instanceId: string;
  /** Stable name, e.g. `engine-down`, `silent`, `node-down`. A new symptom restarts the wait before a repair. */
  readonly symptom: string;
  /** Milliseconds since the epoch. */
  readonly since: number;
  /** When the controller last restarted the engine because of it; `undefined`: not yet. */
  readonly restartedAt: number | undefined;
}

/**
 * An operation that the controller has started on a machine. It is stored before the first step, so that the next pass can
 * continue it. A machine has one operation at a time; a new one replaces the last. A suspicion is a separate record, so
 * that neither overwrites the other.
 */
export type Operation = {
  readonly instanceId: string;
  /** Milliseconds since the epoch. */
  readonly since: number;
} & (
  | {
      /**
       * `leaving`: the controller removes the machine. `rolling`: it replaces the machine, at the same address.
       * `handed-over`: the machine was the leader, and its replacement waits until the new leader has settled.
       */
      readonly kind: 'leaving' | 'rolling' | 'handed-over';
    }
  /** The machine got the settings with this hash, last at `appliedAt`. Its node doesn't show them yet. */
  | { readonly kind: 'settings'; readonly hash: string; readonly appliedAt: number }
);

/** The volume of a logical ID that EC2 doesn't list. */
export interface MissingStateVolume {
  readonly logicalId: string;
  /** Milliseconds since the epoch. */
  readonly since: number;
  /** True: a recovery has given up its state. If the volume appears again, it must never be used. */
  readonly givenUp?: boolean | undefined;
  /** The volume that the controller made for a logical ID that never had a machine. A launch record names later ones. */
  readonly madeVolumeId?: string | undefined;
}
