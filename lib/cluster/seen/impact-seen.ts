import type { Milliseconds } from '../../base/time.ts';
import type { ResourcesSeen } from './loads-seen.ts';

/** The machines about which the controller must learn what would stop, before it drains, restarts or replaces them. */
export interface ImpactQuestion {
  /** The machines that the controller is about to drain, restart or replace. */
  readonly instanceIds: readonly string[];
  /**
   * Those of `instanceIds` that the controller would replace. For each of them, it checks that EC2 would allow the
   * launch of the new machine.
   */
  readonly replacedIds: readonly string[];
}

/** What the controller has learned in this round about the harm of draining, restarting or replacing machines. */
export interface ImpactSeen {
  /**
   * True if the controller has put off asking what a drain or replacement would stop, because waiting for the answers
   * would have delayed a repair. The other fields are then empty. @default false
   */
  readonly isPostponed?: boolean;
  /** The Swarm's services and nodes, or `undefined` if the manager did not list them. */
  readonly workloads: WorkloadsSeen | undefined;
  /**
   * By instance id: what each machine that the controller has asked about keeps locally, and whether it can be
   * replaced.
   */
  readonly machines: ReadonlyMap<string, MachineImpactSeen>;
}

export interface MachineImpactSeen {
  /** What the machine has on its own disk, or `undefined` if the machine did not answer. */
  readonly copies: LocalCopies | undefined;
  /** Whether EC2 would launch a replacement, or `undefined` if the controller has not asked. */
  readonly launch: LaunchPermission | undefined;
}

/** What a machine has on its own disk. This is the machine's own claim, so it can only delay work on that machine. */
export interface LocalCopies {
  /** The names of the local volumes that are not empty. */
  readonly volumes: readonly string[];
  /**
   * The container images of services that are still on the machine's disk, although their registry no longer has them.
   */
  readonly images: readonly string[];
  /** The volumes with files that a command has saved from a task, and that no task mounts. @default none */
  readonly saved?: readonly string[];
  /** The data that running and recently stopped tasks keep without a named volume. @default none */
  readonly taskData?: readonly TaskDataSeen[];
  /** True if the machine's time ran out before it had searched all tasks for data. @default false */
  readonly isUnfinished?: boolean;
}

export interface TaskDataSeen {
  readonly service: string;
  /** The folder in the container that needs a disk. */
  readonly path: string;
  /** One of the files with data. */
  readonly file: string;
  /** The machine's folder that is mounted at `path`. @default the data ends with the task */
  readonly source?: string | undefined;
  /** The ID of the stopped container that has the data. @default the task runs */
  readonly stoppedContainer?: string | undefined;
}

/** EC2's answer to a dry run of the launch. A dry run shows denials, but not whether EC2 has capacity. */
export type LaunchPermission =
  { readonly kind: 'allowed' } | { readonly kind: 'denied'; readonly reason: string } | { readonly kind: 'unknown' };

/** The Swarm's services and nodes, as one manager lists them. */
export interface WorkloadsSeen {
  readonly services: readonly WorkloadSeen[];
  /** The free resources of each node, or `undefined` if the report had no space for all nodes. */
  readonly nodes: readonly NodeRoomSeen[] | undefined;
}

/** A service with what its tasks need in order to start. */
export interface WorkloadSeen {
  readonly name: string;
  /** `job`: its tasks end by themselves. */
  readonly mode: 'replicated' | 'global' | 'job';
  readonly image: string;
  /** True only if the registry has answered that it lacks the image, or has refused the cluster's credentials. */
  readonly isImageMissing: boolean;
  /** True if the image counts as missing because the registry has refused the credentials. @default false */
  readonly isImageRefused?: boolean | undefined;
  /** The host names that the service's labels ask for. */
  readonly hosts: readonly string[];
  readonly constraints: readonly string[];
  /** What each task reserves. */
  readonly reserved: ResourcesSeen;
  /** The maximum number of the service's tasks on one node. 0 means any number. */
  readonly maxPerNode: number;
  /** The ports that the service's tasks open directly on their machine, such as `tcp/80`. */
  readonly hostPorts: readonly string[];
  /** The node of each running task. */
  readonly runsOn: readonly string[];
  /** True if a task has a node, but is not running and healthy yet. */
  readonly isStarting: boolean;
  readonly movement: MovementSeen;
  /** The paths in the service's containers whose data may be lost, as its labels say. @default none */
  readonly disposablePaths?: readonly string[] | undefined;
}

/** What decides whether a service can leave a machine without an interruption. */
export interface MovementSeen {
  readonly id: string;
  readonly replicas: number;
  /** How a restart replaces the tasks. `in-turn` stops a task first, but never all of the tasks together. */
  readonly restart: 'start-first' | 'in-turn' | 'all-at-once';
  /**
   * The state of the last update. After `failed`, only older tasks work, and a new task would be like the tasks that
   * have failed. With `paused`, Swarm has stopped the update too, but a new task works.
   */
  readonly update: 'done' | 'running' | 'paused' | 'failed';
  readonly changedFor: Milliseconds;
  readonly stopGrace: Milliseconds;
  /** How many tasks wait for a node. */
  readonly unplaced: number;
  /** The nodes with a task that starts or runs. For jobs and long grace periods, tasks that are stopping count too. */
  readonly busyOn: readonly string[];
}

export interface NodeRoomSeen {
  readonly id: string;
  /** The node's value for each key that a constraint uses. A key that the node lacks is missing. */
  readonly attributes: Readonly<Record<string, string>>;
  /** The node's resources that no task has reserved. */
  readonly free: ResourcesSeen;
}
