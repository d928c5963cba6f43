/**
 * The events that a cluster sends to EventBridge, for other programs. `docs/reference/events.md` describes them.
 * Within a version, types and fields are only added.
 */

/** The `source` of all events. */
export const SWARM_EVENT_SOURCE = 'everswarm';

/** The `detail-type` of each event. */
export const SWARM_EVENT = {
  machineLost: 'Machine Lost',
  machineBack: 'Machine Back',
  rolloutFinished: 'Rollout Finished',
  rolloutPaused: 'Rollout Paused',
  rolloutRolledBack: 'Rollout Rolled Back',
  actionHeld: 'Action Held',
  clusterWhole: 'Cluster Whole',
  serviceDown: 'Service Down',
  serviceStillDown: 'Service Still Down',
  serviceBack: 'Service Back',
  serviceWarning: 'Service Warning',
  jobFailed: 'Job Failed',
  jobMissed: 'Job Missed',
} as const;

export type SwarmEventType = (typeof SWARM_EVENT)[keyof typeof SWARM_EVENT];

/**
 * The kinds of trouble with a service: too few `tasks` run, it `crashes` repeatedly, or its `address` (URL) is dead.
 */
export const TROUBLE_KINDS = ['tasks', 'crashes', 'address'] as const;

export type TroubleKind = (typeof TROUBLE_KINDS)[number];

/** One event names at most this many services. */
export const MAX_NAMED_SERVICES = 50;

/** A service in `Service Down` or `Service Back`. */
export interface ServiceNews {
  /** The service's name in Docker, such as `shop_web`. */
  readonly name: string;
  /** The kind of trouble that the service has or, in `Service Back`, had. */
  readonly kind: TroubleKind;
  /** A clause for people, such as `0 of 2 tasks run` or `it was removed`. It has nothing that a container wrote. */
  readonly why: string;
  /** When the service's trouble began, in ISO 8601. */
  readonly since: string;
}

/**
 * The kinds of `Service Warning`:
 * - `machine-memory`: the service has used up the memory of a machine.
 * - `outside-memory`: programs outside the services have used up the memory, and the service has lost a process.
 * - `memory-limit`: the kernel kills the service's processes at the service's own limit.
 * - `disk-space`: the service fills the disk of a machine.
 * - `logs`: the service's logs cost much, or lose lines.
 * - `unregistered`: Docker sends no requests to some of the service's tasks, and a person must restart them.
 */
export const WARNING_KINDS = [
  'machine-memory',
  'outside-memory',
  'memory-limit',
  'disk-space',
  'logs',
  'unregistered',
] as const;

export type WarningKind = (typeof WARNING_KINDS)[number];

/** The content of the event `Service Warning`. It never contains text that a container wrote. */
export interface WarningNews {
  readonly kind: WarningKind;
  /** The service to change, as Docker names it. */
  readonly service: string;
  /** A clause for people that says what has happened. */
  readonly why: string;
  /** What to do, in complete sentences. */
  readonly remedy: string;
}

/**
 * What can go wrong with a job. `failed`, `timed-out` and `lost` cause the event `Job Failed`, and the others cause
 * `Job Missed`. `invalid` means that the job can't run with its labels.
 */
export const JOB_TROUBLES = ['failed', 'timed-out', 'lost', 'skipped', 'missed', 'invalid'] as const;

export type JobTrouble = (typeof JOB_TROUBLES)[number];

/**
 * The run of a cron job that a `Job Failed` or `Job Missed` event describes. If the event is about several runs, this
 * is the newest.
 */
export interface JobNews {
  /** The name of the job's service in Docker, such as `shop_report`. */
  readonly name: string;
  readonly outcome: JobTrouble;
  /** A clause for people, such as `it exited with 3`. It has nothing that a container wrote. */
  readonly why: string;
  /** When the run was due, in ISO 8601. The outcome `invalid` has no due time. */
  readonly due?: string;
  readonly exitCode?: number;
}

/** The `detail` of each event. */
export interface SwarmEventDetail {
  readonly version: 1;
  /** An event that is delivered twice has the same ID both times. */
  readonly id: string;
  readonly cluster: string;
  /** What the event is about: a manager's IP address, an instance ID, a group, a service or the cluster. */
  readonly subject: string;
  readonly group?: string;
  readonly instanceId?: string;
  /**
   * In `Action Held`: the name of the rule under which the controller postpones the action. The runbook explains each.
   */
  readonly rule?: string;
  /** In `Action Held`: true if people get no mail for this event, because another mail reports the same cause. */
  readonly isQuiet?: boolean;
  /** The first 50 services that `Service Down` or `Service Back` is about. */
  readonly services?: readonly ServiceNews[];
  /** In `Service Down` and `Service Still Down`: the causes and what to do, as paragraphs for people. */
  readonly advice?: readonly string[];
  readonly job?: JobNews;
  readonly warning?: WarningNews;
  /** How many services, or how many runs of the job, the event is about. */
  readonly count?: number;
  /** The command to run next, in `Service Down`, `Service Warning` and the events about jobs. */
  readonly next?: string;
  /** The event as one line for people. The wording can change between versions. */
  readonly text: string;
  /** When the controller noticed what the event reports, in ISO 8601. */
  readonly time: string;
}

/** An event before it is sent. EventBridge adds its own fields. */
export interface SwarmEvent {
  readonly type: SwarmEventType;
  readonly detail: SwarmEventDetail;
}

/** What an entry of the event log needs besides its own fields to become an event for EventBridge. */
export interface EventNotice extends Omit<SwarmEventDetail, 'version' | 'cluster' | 'subject' | 'text' | 'time'> {
  readonly type: SwarmEventType;
}

/**
 * The fields of a `RolloutRecord` that the event `Rollout Paused` needs. They are repeated here, because importing
 * `RolloutRecord` would bring all Zod schemas into the package's public types.
 */
type PausedRollout = { readonly group: string; readonly pause?: { readonly at: number } | undefined };

/**
 * Builds the notice for `Rollout Paused`. It is defined here because both the controller and operators pause rollouts.
 */
export function buildRolloutPausedNotice({ group, pause }: PausedRollout): EventNotice {
  return { type: SWARM_EVENT.rolloutPaused, id: `rollout-paused/${group}/${pause?.at ?? 0}`, group };
}

/** The words before the reason in an event's `text`. A message with its own title leaves them out. */
export function formatEventLead(type: string, subject: string, cluster: string): string {
  return `${type}: ${subject === cluster ? cluster : `${subject} in ${cluster}`}: `;
}
