import * as z from 'zod';
import type { Timestamp } from '../base/time.ts';
import type { CommittedSpec, GroupSpec, PinnedImage } from '../spec/spec.ts';
import type { LastKnown } from './last-known.ts';
import type { Records } from './records.ts';
import type { Observation } from './seen/observation.ts';
import { count, type Stored, time } from './stored.ts';
import type { StoredWait } from './waits/waits.ts';

/** Everything that the planner knows. The planner itself has no clock, no AWS SDK and no randomness. */
export interface PlanInput {
  readonly committed: CommittedSpec;
  readonly observation: Observation;
  readonly records: Records;
  /**
   * By group: the last good configuration of a group that is paused or can't be built. Lost machines come back with it.
   */
  readonly lastGoodGroups: ReadonlyMap<string, LastGoodGroup>;
  /** By group: why no launch request can be built from the declared configuration. @default all groups can be built */
  readonly unbuildable?: ReadonlyMap<string, string> | undefined;
  /** What the controller waited for in its previous round, and since when. @default nothing */
  readonly lastWaits?: readonly Wait[] | undefined;
  /** What the controller knew about the load of autoscaling groups in its previous round. @default nothing */
  readonly lastLoads?: LoadsNoted | undefined;
  /** What the machines have reported in the controller's earlier rounds. @default nothing */
  readonly lastKnown?: LastKnown | undefined;
  /** The actions whose last attempt has failed. @default none */
  readonly lastFailures?: readonly ActionFailure[] | undefined;
  readonly now: Timestamp;
}

/** Something that the controller waits for, and that needs only time. */
export interface Wait extends StoredWait {
  readonly since: Timestamp;
}

/** An action that has failed, without a success since. */
export type ActionFailure = Stored<typeof ACTION_FAILURE>;
export const ACTION_FAILURE = z.object({
  kind: z.string(),
  subject: z.string(),
  /** The machines that the action concerns. */
  instanceIds: z.array(z.string()),
  /** The failure in words for people, including the last error. */
  reason: z.string(),
  /** When the action first failed. `at` is when it last failed. */
  since: time,
  at: time,
  /** True if the action has failed for longer than a transient error of this kind lasts. */
  isLasting: z.boolean(),
});

export type UnplacedTasks = Stored<typeof UNPLACED>;
const UNPLACED = z.object({
  service: z.string(),
  count,
  why: z.string(),
  /** True if adding machines can't help to place these tasks. */
  isHopeless: z.boolean(),
});

/**
 * What the controller remembers in order to scale groups of machines: the tasks that fit on no machine, and the
 * machines that are not needed.
 */
export type LoadsNoted = Stored<typeof LOADS_NOTED>;
export const LOADS_NOTED = z.object({
  /** Tasks that Swarm can't place. */
  unplaced: z.array(UNPLACED),
  /**
   * For each group with more machines than its tasks need: since when they have been unneeded. `since[0]` is the time
   * since which at least one machine has been unneeded, `since[1]` at least two, and so on.
   */
  spare: z.array(z.object({ group: z.string(), since: z.array(time) })),
  /** Services that reserve nothing, so that their needs are unknown. */
  unreserved: z.array(z.string()),
  /** Groups that would shrink if their machines had no local data. Each reason includes what to do. @default none */
  kept: z.array(z.object({ group: z.string(), reason: z.string() })).optional(),
  /** True if a manager's report had no space for all services, so that no group shrinks. @default false */
  isCut: z.boolean().optional(),
});

/** A group's last configuration that worked, from an earlier version of `swarm.yaml`. */
export interface LastGoodGroup {
  readonly version: number;
  readonly spec: GroupSpec;
  readonly image: PinnedImage;
  /** The template values for the group's software bundles (flavors). @default the values of the newest `swarm.yaml` */
  readonly values?: CommittedSpec['spec']['values'];
}
