import type { Outage } from '../../../cluster/groups/only-manager.ts';

/** Checks the launches of these spec versions and takes a snapshot, before the only manager ends. */
export interface PrepareOutage {
  readonly kind: 'prepareOutage';
  readonly outage: Outage;
  readonly group: string;
  readonly version: number;
  /** @default the last good configuration is the same, or there is none */
  readonly goodVersion?: number;
  readonly place: { readonly zone: string; readonly interfaceId: string; readonly volumeId: string };
}

/** The two steps of an instance that tries the key for EBS: `lib/cluster/launches/key-trials.ts`. */
export type KeyTrialStep =
  | {
      readonly kind: 'tryKey';
      readonly group: string;
      readonly version: number;
      readonly subject: string;
      /** The instance id of the last trial. */
      readonly after: string | undefined;
      readonly subnetIds: readonly string[];
    }
  | { readonly kind: 'endKeyTrial'; readonly instanceIds: readonly string[] };
