import type { Outage } from '../../../cluster/groups/only-manager.ts';

/**
 * Before a cluster's only manager is replaced, checks that its next and last working settings can launch, and takes a
 * snapshot.
 */
export interface PrepareOutage {
  readonly kind: 'prepareOutage';
  readonly outage: Outage;
  readonly group: string;
  readonly version: number;
  /**
   * The version of the cluster's settings that last worked for this group, to which a failed replacement would roll
   * back. @default no version has worked yet, or it has the same configuration as `version`
   */
  readonly goodVersion?: number;
  readonly place: {
    readonly zone: string;
    readonly interfaceId: string;
    readonly volumeId: string;
    /** The present machine's instance type, whose share of the quota its termination frees. @default unknown */
    readonly freedType?: string;
  };
}

/**
 * Launches or terminates a test instance that shows whether the KMS key for EBS works:
 * `lib/cluster/launches/key-trials.ts`.
 */
export type KeyTrialStep =
  | {
      readonly kind: 'tryKey';
      readonly group: string;
      readonly version: number;
      readonly subject: string;
      /** The id of the previous instance that tested the KMS key for EBS. */
      readonly after: string | undefined;
      readonly subnetIds: readonly string[];
    }
  | { readonly kind: 'endKeyTrial'; readonly instanceIds: readonly string[] };
