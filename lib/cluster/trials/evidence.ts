import type { OverlayReach, PlacedService, ServiceListeners } from '../seen/trial-seen.ts';
import type { TrialBaseline, TrialCandidate, TrialFinding } from './records.ts';

/** The data for judging a new AMI: what worked before it, and what works now on the machine that tests it. */
export interface TrialEvidence {
  readonly baseline: TrialBaseline;
  readonly candidate: TrialCandidate;
  readonly services: readonly PlacedService[];
  readonly reach: OverlayReach;
  /** Which services listen on a TCP port on the machine with the new AMI. @default the machine has not said */
  readonly listeners?: ServiceListeners | undefined;
}

/**
 * The result of one check of a new AMI. Besides the fields that DynamoDB stores, it has the facts that decide how long
 * a failure must last before the AMI is rejected.
 */
export interface TrialJudgement extends TrialFinding {
  /** True if no slow start of a service can explain the failure. @default false */
  readonly rulesOutSlowStart?: boolean;
  /**
   * When a task of the crash loop last failed, in milliseconds since the epoch. @default the failure is no crash loop
   */
  readonly lastFailedAt?: number;
  /** True if tasks have failed on the machine, but Swarm has since started them elsewhere. @default false */
  readonly isPast?: boolean;
  /** True if nothing is wrong, except that a worker waits for the task of its next round. @default false */
  readonly isBetweenRounds?: boolean;
}

/** The services that worked before the new AMI, have had no release since, and should run now. */
export function servicesOnTrial({ baseline, services }: TrialEvidence): readonly PlacedService[] {
  const worked = new Set(baseline.services);
  return services.filter(
    ({ version, wanted, isBetweenRounds }) => worked.has(version) && (wanted > 0 || isBetweenRounds),
  );
}

/** How many tasks have failed on the machine with the new AMI, of those services that have no running task there. */
export function countFailuresWithoutSuccess(evidence: TrialEvidence): number {
  const absent = servicesOnTrial(evidence).filter(({ runningHere }) => runningHere === 0);
  return absent.reduce((sum, { failedHere }) => sum + failedHere, 0);
}
