import type { Cluster } from '../cluster.ts';
import { type Group, isLive } from '../groups/groups.ts';
import { findOngoingOutage, findOutageConsent, isOnlyManager, outageChecksExpiry } from '../groups/only-manager.ts';
import { LIMITS } from '../limits.ts';
import type { InstanceSeen } from '../seen/observation.ts';

/** A new AMI that has failed its test, from that verdict until the previous AMI has taken its place. */
export interface FailedAmi {
  readonly group: string;
  readonly imageId: string;
  /** When the update to this AMI began, in milliseconds since the epoch. */
  readonly pinnedAt: number;
  /** Why the AMI has failed its test, as a clause. */
  readonly why: string;
  /** The IP address of the only manager, if its replacement needs a person's consent. @default it needs none */
  readonly awaitsConsentAt?: string | undefined;
}

/**
 * Finds the new AMIs that have failed their test. This needs no machine's answer, so it works while an only manager is
 * down.
 */
export function findFailedAmis(cluster: Cluster): readonly FailedAmi[] {
  return cluster.groups.flatMap((group) => findFailedAmi(cluster, group) ?? []);
}

function findFailedAmi(cluster: Cluster, group: Group): FailedAmi | undefined {
  const trial = cluster.records.imageChecks?.get(group.name)?.trial;
  if (trial?.failure === undefined) return undefined;
  // True if the group should get the failed AMI after all, because a person has chosen it again or a new test of it has
  // begun. Its old failure is then no longer reported.
  const isWantedAgain = group.hash === trial.hash && group.trial?.record === undefined;
  // Without a previous AMI to return to, the rollout pauses, and people hear of that pause instead.
  if (isWantedAgain || group.trial?.isFormerWithdrawn) return undefined;
  const failed = { group: group.name, imageId: trial.imageId, pinnedAt: trial.pinnedAt, why: trial.failure.why };
  const withAmi = cluster.instances.filter(({ configHash }) => configHash === trial.hash);
  const instance = withAmi.find(isLive);
  const outage = isOnlyManager(group.spec) ? findOngoingOutage(cluster) : undefined;
  if (instance === undefined) return withAmi.some(({ id }) => id === outage?.instanceId) ? failed : undefined;
  const hasValidOutageChecks = outage !== undefined && cluster.now < outageChecksExpiry(outage);
  const needsPerson =
    isOnlyManager(group.spec) && !hasValidOutageChecks && findOutageConsent(cluster, { group, instance }) === undefined;
  return needsPerson ? { ...failed, awaitsConsentAt: instance.logicalId } : failed;
}

/** Says which new AMI has failed its test, why, and what to do. */
export function describeFailedAmi({ imageId, why, awaitsConsentAt }: FailedAmi): string {
  const cause = `the new AMI ${imageId} has failed its trial, because ${why}`;
  if (awaitsConsentAt === undefined) return `${cause}; the previous AMI is coming back`;
  return `${cause}; to bring the previous AMI back now, run "everswarm machine replace ${awaitsConsentAt}"`;
}

/**
 * When a new AMI whose test is failing now will be rejected if the failure continues, in milliseconds since the epoch.
 * A clear outage of a single machine does that sooner, and a crash loop at its next failure after this time.
 * @returns `undefined` if the group has no test that is failing
 */
export function trialVerdictAt({ trial }: Group): number | undefined {
  const finding = trial?.record?.candidate?.finding;
  return finding?.kind === 'fails' ? finding.since + LIMITS.trialFails : undefined;
}

/** True if the machine has an AMI that has failed its test, and its group is returning to the previous AMI. */
export function hasFailedAmi({ records, groups }: Cluster, { group = '', configHash }: InstanceSeen): boolean {
  const trial = records.imageChecks?.get(group)?.trial;
  if (trial?.failure === undefined || trial.hash !== configHash) return false;
  const { hash, rollout } = groups.find(({ name }) => name === group) ?? {};
  return hash !== configHash && rollout?.good?.hash !== configHash;
}
