import type { SwarmRole } from '../../base/names.ts';
import type { Timestamp } from '../../base/time.ts';
import type { Outage } from '../../cluster/groups/only-manager.ts';
import type { HeldRule } from '../../cluster/held-rules.ts';
import type { LoadsNoted, Wait } from '../../cluster/input.ts';
import type { FallbackLaunch } from '../../cluster/launches/fallback.ts';
import type { StateVolumeHistory } from '../../cluster/launches/launch-record.ts';
import type {
  GroupSize,
  MachineOrder,
  MissingStateVolume,
  Operation,
  Recovery,
  RolloutRecord,
  Suspicion,
  TokenRotation,
} from '../../cluster/records.ts';
import type { ImpactQuestion } from '../../cluster/seen/impact-seen.ts';
import type { VolumeMark } from '../../cluster/seen/observation.ts';
import type { TrialQuestion } from '../../cluster/seen/trial-seen.ts';
import type { StartRepair } from '../../cluster/starts/records.ts';
import type { TrialRecord } from '../../cluster/trials/records.ts';
import type { WaitKind } from '../../cluster/waits/wait-kinds.ts';
import type { PinnedImage } from '../../spec/spec.ts';
import type { BalancerAction } from './addresses/actions.ts';
import type { DiskAction } from './disks/actions.ts';
import type { KeyTrialStep, PrepareOutage } from './rollout/actions.ts';

/** One thing that the controller does to bring the cluster closer to its `swarm.yaml`, with the reason. */
export type Action = {
  readonly reason: string;
  /**
   * The name of the action's queue. Actions in one queue run in order, up to the first failure. @default see
   * `action-table.ts`
   */
  readonly lane?: string;
} & (
  | LaunchAction
  | DiskAction
  /** Records that a launch's machines became healthy, so that the launch no longer counts as a failure. */
  | { readonly kind: 'confirmLaunch'; readonly slot: string; readonly generation: number }
  /** Records how many machines a group should have now, if `swarm.yaml` gives a range for its size. */
  | { readonly kind: 'chooseSize'; readonly record: GroupSize }
  /**
   * Cancels a launch that the group no longer needs, and of which EC2 lists no machine. Its request is not sent again.
   */
  | { readonly kind: 'abandonLaunch'; readonly slot: string; readonly generation: number }
  | {
      readonly kind: 'attachVolume';
      readonly logicalId: string;
      readonly instanceId: string;
      readonly volumeId: string;
      readonly deviceName: string;
    }
  | {
      readonly kind: 'terminate';
      readonly instanceIds: readonly string[];
      /** The machines among `instanceIds` that need no clean shutdown. @default none */
      readonly skipShutdown?: readonly string[];
    }
  /**
   * Has EC2 end a machine that hangs in its shutdown. `suspicion`, the record of that problem, is stored beforehand.
   */
  | { readonly kind: 'forceTermination'; readonly suspicion: Suspicion }
  /** Restores the cluster's tag on machines. Without the tag they can't receive commands. */
  | { readonly kind: 'restoreTag'; readonly instanceIds: readonly string[] }
  /** Chooses the manager that initialises the Swarm. This happens once in a cluster's life. */
  | { readonly kind: 'claimGenesis'; readonly seed: string }
  /** Records the id of the existing Swarm, so that the controller never initialises another. */
  | {
      readonly kind: 'recordGenesis';
      readonly seed: string;
      readonly clusterId: string;
      /** The id of the previously recorded Swarm, if a restore from backups has replaced it. @default there is none */
      readonly replaces?: string | undefined;
    }
  | { readonly kind: 'initSwarm'; readonly instanceId: string; readonly logicalId: string }
  | {
      readonly kind: 'join';
      readonly role: SwarmRole;
      readonly instanceIds: readonly string[];
      /** Private addresses of the healthy managers to join, the leader's first. */
      readonly managers: readonly string[];
      /** The healthy manager that encrypts the role's join token for these machines. */
      readonly via: string;
      /** The id of the Swarm to join. A worker that is still in another Swarm leaves that one first. */
      readonly clusterId?: string;
    }
  /** Has a manager rotate the Swarm's join tokens. */
  | { readonly kind: 'rotateTokens'; readonly instanceId: string; readonly record: TokenRotation }
  /**
   * Creates a new EBS volume for Docker's data of the machine at a fixed IP address (logical ID), because the previous
   * volume is lost or tagged as stale.
   */
  | {
      readonly kind: 'createVolume';
      readonly logicalId: string;
      readonly group: string;
      readonly zone: string;
      /**
       * The lost EBS volume, whose loss is checked again before acting. `undefined` if a rebuild of the Swarm has given
       * it up.
       */
      readonly lostVolumeId: string | undefined;
      /** The snapshot from which the volume gets its data, and with it the tag `restoring`. @default a blank volume */
      readonly snapshotId?: string | undefined;
      /** The source of EC2's client token. It stays the same for one loss of a volume, and differs for the next. */
      readonly token: string;
    }
  | { readonly kind: 'markVolume'; readonly volumeId: string; readonly logicalId: string; readonly mark: VolumeMark }
  /**
   * Removes the tag `retired` from an EBS volume whose machine's IP address is in `swarm.yaml` again, or the tag
   * `restoring` from a volume that a restore now hands to its manager.
   */
  | { readonly kind: 'unmarkVolume'; readonly volumeId: string; readonly logicalId: string }
  /** Sets or removes the tag by which Data Lifecycle Manager finds the volume. */
  | {
      readonly kind: 'tagBackup';
      readonly volumeId: string;
      readonly logicalId: string;
      /** The tag's value, or `undefined` if the volume needs no backups. */
      readonly target: string | undefined;
    }
  /**
   * Checks and records the age of the backups. `sources` has, by disk id, the snapshot that each disk was made from.
   */
  | { readonly kind: 'checkBackups'; readonly sources?: Readonly<Record<string, string>> }
  | { readonly kind: 'expireSnapshots'; readonly snapshotIds: readonly string[] }
  /** Stops a manager's engine cleanly before its machine is terminated. The script checks the quorum first. */
  | { readonly kind: 'stopEngine'; readonly instanceId: string; readonly nodeId: string }
  /** Changes the settings (labels) of running engines without a restart. */
  | {
      readonly kind: 'applySettings';
      readonly group: string;
      /**
       * The hash of the engine labels to apply. Each Docker daemon then shows it as a label, which proves the change.
       */
      readonly hash: string;
      readonly instanceIds: readonly string[];
    }
  /**
   * Has machines restore lost forwarding entries of Docker's overlay networks, so that their tasks reach other
   * machines, and restart the tasks that Docker has not registered in those networks.
   */
  | { readonly kind: 'repairNetwork'; readonly instanceIds: readonly string[] }
  /** Has a machine grow the file system with Docker's data to the size of its EBS volume, while Docker keeps running. */
  | { readonly kind: 'growFileSystem'; readonly instanceId: string }
  /** Has a manager set the declared labels and the zone on nodes. */
  | { readonly kind: 'labelNodes'; readonly sets: readonly LabelSet[]; readonly via: string }
  /** Promotes a declared manager whose node is a worker. */
  | { readonly kind: 'promoteNode'; readonly nodeId: string; readonly via: string }
  /** Ends drains that the controller started. */
  | { readonly kind: 'activateNodes'; readonly nodeIds: readonly string[]; readonly via: string }
  /** Deletes a machine's state of a Swarm that no longer knows it, so that it can join as a new member. */
  | { readonly kind: 'leaveSwarm'; readonly instanceId: string; readonly logicalId: string }
  /**
   * Records that a rebuild of the Swarm begins to give up all managers but one. Until then a person can change the
   * request.
   */
  | { readonly kind: 'beginRecovery'; readonly recovery: Recovery }
  /** Starts a new one-manager Swarm from a survivor's state, on an operator's explicit command. */
  | {
      readonly kind: 'forceNewCluster';
      readonly instanceId: string;
      readonly logicalId: string;
      readonly clusterId: string;
    }
  /**
   * Deletes a person's request to rebuild the Swarm (`everswarm rescue recover`), because that is over or was refused.
   */
  | { readonly kind: 'closeRecovery' }
  /** Deletes a person's request to drain or replace a machine, because the machine is gone. */
  | { readonly kind: 'closeOrder'; readonly instanceId: string }
  /** Records a configuration as good, because every machine of the group has it and is healthy. */
  | { readonly kind: 'settleRollout'; readonly record: RolloutRecord }
  | { readonly kind: 'pauseRollout'; readonly record: RolloutRecord }
  /**
   * Returns a group of machines to its settings from an earlier version of `swarm.yaml`, because the newest ones
   * failed.
   */
  | {
      readonly kind: 'rollBack';
      readonly group: string;
      readonly toVersion: number;
      /** The AMI that the group returns to. @default the AMI of `toVersion` */
      readonly image?: PinnedImage;
      readonly record: RolloutRecord;
    }
  | { readonly kind: 'recordTrial'; readonly group: string; readonly trial: TrialRecord }
  | PrepareOutage
  | KeyTrialStep
  | { readonly kind: 'recordOutage'; readonly outage: Outage }
  | { readonly kind: 'closeOutage' }
  /**
   * Reads the SSM parameter that names a group's AMI again. If it names another AMI, stores that as the group's AMI.
   */
  | {
      readonly kind: 'refreshImage';
      readonly group: string;
      /** If true, the AMI changes only if EC2 no longer offers the pinned AMI. */
      readonly onlyIfGone: boolean;
      /** If true, the group keeps its AMI, and the controller only records whether there is a newer one. */
      readonly onlyLooks?: true;
    }
  | { readonly kind: 'demoteNode'; readonly nodeId: string; readonly via: string }
  | { readonly kind: 'removeNodes'; readonly nodeIds: readonly string[]; readonly via: string }
  /** Restarts services, so that their tasks start on other machines before the old ones stop. Doesn't wait for them. */
  | {
      readonly kind: 'moveServices';
      /** Nodes that get no new tasks from now on. */
      readonly nodeIds: readonly string[];
      readonly services: readonly { readonly id: string; readonly name: string }[];
      readonly via: string;
    }
  /** Moves the tasks of nodes to other nodes, and doesn't wait for the end. */
  | { readonly kind: 'drainNodes'; readonly nodeIds: readonly string[]; readonly via: string }
  | {
      readonly kind: 'restartEngine';
      readonly instanceId: string;
      readonly suspicion: Suspicion;
      readonly repair?: StartRepair;
    }
  /** Reboots a machine that hangs or starts no tasks. The records of that problem are stored before the reboot. */
  | {
      readonly kind: 'rebootMachine';
      readonly instanceId: string;
      readonly suspicion: Suspicion;
      readonly repair?: StartRepair;
    }
  /** Stores a request to replace a machine, just as a person's `everswarm machine replace` does. */
  | { readonly kind: 'orderReplacement'; readonly order: MachineOrder }
  /** Records that a machine looks broken, and how. The record `suspicion` is stored unchanged. */
  | { readonly kind: 'suspect'; readonly suspicion: Suspicion }
  /**
   * Deletes the record that a machine looks broken, because the machine is healthy or gone, or no longer has that
   * problem.
   */
  | { readonly kind: 'absolve'; readonly instanceId: string }
  /** Records how far the repair of a machine that starts no tasks has come. */
  | { readonly kind: 'recordStartRepair'; readonly repair: StartRepair }
  | { readonly kind: 'forgetStartRepair'; readonly instanceId: string }
  /**
   * Records that work of several steps on a machine begins, such as its replacement, before the first of those steps.
   */
  | { readonly kind: 'beginOperation'; readonly operation: Operation }
  /**
   * Deletes the record of work on a machine, such as its replacement, when that is done or given up, or the machine is
   * gone.
   */
  | { readonly kind: 'endOperation'; readonly instanceId: string }
  /** Records since when EC2 has not listed the EBS volume of the machine at a fixed IP address (logical ID). */
  | { readonly kind: 'recordMissingVolume'; readonly missing: MissingStateVolume }
  /**
   * Deletes the record that a machine's EBS volume is missing, because its fixed IP address (logical ID) has one again.
   */
  | { readonly kind: 'forgetMissingVolume'; readonly logicalId: string }
  | BalancerAction
);

export interface LaunchAction {
  readonly kind: 'launch';
  readonly slot: string;
  readonly group: string;
  /** The launch's serial number. The launch is recorded in DynamoDB under this number before EC2 is called. */
  readonly generation: number;
  /**
   * True if the launch is already recorded. The controller then repeats the identical request, in case EC2 missed it.
   */
  readonly replay: boolean;
  /**
   * The version of the cluster's settings to launch with: the newest, or the last that worked if a rollout is paused.
   */
  readonly version: number;
  /** How many launches in a row before this one, for the same IP address or zone, never gave a healthy machine. */
  readonly failures: number;
  /**
   * How many of the earlier failed launches (`failures`) produced a machine that then failed without EC2 itself having
   * ended it. @default all of them
   */
  readonly failedMachines?: number;
  readonly order: LaunchOrder;
  /** Set if the launch tries one of the group's `fallbackTypes`. @default the group's first instance type */
  readonly fallback?: FallbackLaunch | undefined;
}

/** Nodes that get the same labels, those of their group and zone. */
export interface LabelSet {
  readonly group: string;
  readonly zone: string;
  /** The hash of the node labels to set. Each node then shows it, so that the controller sees which nodes have them. */
  readonly hash: string;
  readonly nodeIds: readonly string[];
}

export type LaunchOrder =
  | {
      readonly kind: 'interface';
      readonly logicalId: string;
      readonly interfaceId: string;
      readonly volumeId: string;
      /** What is known about the volume's earlier use. @default the volume is new */
      readonly volumeHistory?: StateVolumeHistory;
    }
  | { readonly kind: 'subnet'; readonly zone: string; readonly subnetId: string; readonly count: number };

export type ActionKind = Action['kind'];

export type ActionOf<K extends ActionKind> = Extract<Action, { readonly kind: K }>;

/** An action that the controller postpones (holds) because a rule forbids it for now. It appears in the event log. */
export interface Held {
  readonly rule: HeldRule;
  /** What the postponed action concerns: a machine's fixed IP address or instance id, or a group of machines. */
  readonly subject: string;
  readonly reason: string;
  /** When it is worth planning this postponed action again. `undefined` if something must change first. */
  readonly until: Timestamp | undefined;
  /**
   * Set if this entry only reports that a volume's disk has waited too long. It says what the disk waits for, such as
   * `diskAttached`.
   */
  readonly waitKind?: WaitKind;
  /** Set if nothing but the data in these local volumes keeps the machine. */
  readonly localVolumes?: readonly string[];
  /** Set if the hold keeps a machine from its security update, and so raises the alarm `refresh-held`. */
  readonly isRefresh?: true;
}

export interface Plan {
  readonly actions: readonly Action[];
  readonly held: readonly Held[];
  readonly waiting: readonly Wait[];
  /** The ids of the machines that the controller must ask for their state before the planner can decide more. */
  readonly ask: readonly string[];
  /**
   * True if the machines shouldn't be asked for their state now, because that can take 8 s and a new machine will need
   * the controller's next action sooner.
   */
  readonly askCanWait: boolean;
  /**
   * True while services wait for something that no event announces, so the controller must check again soon. @default
   * false
   */
  readonly isPressing?: boolean | undefined;
  /** The machines whose overlay networks the controller must check before it acts. @default none */
  readonly askAboutNetwork?: readonly string[] | undefined;
  /** What the controller must ask the machines to test a new AMI, before it plans again. @default nothing */
  readonly askAboutTrial?: TrialQuestion | undefined;
  /**
   * The instance types whose CPU and memory the controller must look up, along with what services reserve. @default
   * none
   */
  readonly askAboutLoads?: readonly string[] | undefined;
  /**
   * True if the controller must read which KMS key encrypts EBS volumes and plan again, before it acts. @default false
   */
  readonly askAboutKey?: boolean | undefined;
  /** What the controller must find out about the machines that the plan would stop, before it acts. @default nothing */
  readonly askAboutImpact?: ImpactQuestion | undefined;
  /** What the plan has found out about the load of groups of machines that autoscale. `undefined` if no group does. */
  readonly loads?: LoadsNoted | undefined;
}
