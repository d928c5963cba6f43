import type { CommittedSpec, GroupSpec, PinnedImage } from '../spec/spec.ts';
import type { Records } from './records.ts';
import type { Observation } from './seen/observation.ts';

/** Everything that the planner knows. It has no clock, no SDK and no randomness. */
export interface PlanInput {
  readonly committed: CommittedSpec;
  readonly observation: Observation;
  readonly records: Records;
  /** The last good configuration of each paused or unbuildable group. Lost machines come back with it. */
  readonly lastGoodGroups: ReadonlyMap<string, LastGoodGroup>;
  /** Why no launch request can be built from the declared configuration, by group. @default all can */
  readonly unbuildable?: ReadonlyMap<string, string> | undefined;
  /** What the last pass waited for. It shows since when. @default nothing */
  readonly lastWaits?: readonly Wait[] | undefined;
  /** What the last pass knew about the load. @default nothing */
  readonly lastLoads?: LoadsNoted | undefined;
  /** Milliseconds since the epoch. */
  readonly now: number;
}

/** Something that needs only time. */
export interface Wait {
  readonly what: string;
  /** A logical ID, an instance id or a group. */
  readonly subject: string;
  /** Milliseconds since the epoch. */
  readonly since: number;
}

/** The load of groups whose size the controller chooses. */
export interface LoadsNoted {
  /** Tasks that Swarm can't place. */
  readonly unplaced: readonly Unplaced[];
  /** Since when at least one machine of the group is not needed, at least two, and so on. Other groups are missing. */
  readonly spare: readonly { readonly group: string; readonly since: readonly number[] }[];
  /** Services that reserve nothing, so that their needs are unknown. */
  readonly unreserved: readonly string[];
  /** Groups that would shrink if their machines had no local data. A reason includes its remedy. @default none */
  readonly kept?: readonly { readonly group: string; readonly reason: string }[] | undefined;
}

export interface Unplaced {
  readonly service: string;
  readonly count: number;
  readonly why: string;
  /** True if no number of machines can help. */
  readonly isHopeless: boolean;
}

/** A group as an earlier spec version declared it. */
export interface LastGoodGroup {
  readonly version: number;
  readonly spec: GroupSpec;
  readonly image: PinnedImage;
  /** For the templates of its flavors. @default those of the newest spec */
  readonly values?: CommittedSpec['spec']['values'];
}
