import { machineCount } from '../../spec/groups/groups.ts';
import type { ClusterWithQuorum } from '../cluster.ts';
import { countInService } from '../groups/in-service.ts';
import { LIMITS } from '../limits.ts';
import { MESH_NETWORK } from '../seen/trial-seen.ts';
import { hasProvenFault } from '../starts/faults.ts';
import { findCutNetworks, hasOneReadyNode, REPEATED_FAILURES } from './baseline.ts';
import { countFailuresWithoutSuccess, servicesOnTrial, type TrialEvidence, type TrialJudgement } from './evidence.ts';
import { judgeNextRound, judgeServicesOnTrial } from './judge-services.ts';
import type { TrialCandidate } from './records.ts';
import { readCandidateHealth } from './visitors.ts';

export { takeTrialBaseline as baselineOf } from './baseline.ts';

/** Judges a new AMI by comparing its machine and the services with what worked before (the baseline). */
export function judgeTrial(cluster: ClusterWithQuorum, evidence: TrialEvidence): TrialJudgement {
  const { instanceId } = evidence.candidate;
  const finding =
    judgeNetworks(cluster, evidence) ??
    judgeContainerStarts(cluster, instanceId) ??
    judgeServicesOnTrial(cluster, evidence) ??
    judgeMachine(cluster, evidence) ??
    judgeNextRound(cluster, evidence);
  if (finding === undefined) return { kind: 'works', why: `${instanceId} works, and so do the services` };
  if (!isAnotherMachineBroken(cluster, instanceId)) return finding;
  const why = `${finding.why}, but another machine is missing or unhealthy`;
  return { kind: 'unclear', why, ...(finding.isBetweenRounds && { isBetweenRounds: true }) };
}

/**
 * Returns the finding to store after a check, with the time since which it has lasted. A worker's gap between two
 * rounds doesn't restart the time for which everything has worked, because its rounds may be shorter than the trial.
 */
export function continueFinding(
  before: TrialCandidate['finding'],
  { kind, why, isConclusive, isBetweenRounds }: TrialJudgement,
  now: number,
): NonNullable<TrialCandidate['finding']> {
  const worksSince = before?.kind === 'works' ? before.since : before?.worksSince;
  if (before?.kind === kind) {
    const hasOtherTrouble = before.worksSince !== undefined && !isBetweenRounds;
    return hasOtherTrouble ? { ...before, why, worksSince: undefined } : before;
  }
  if (kind === 'works') return { kind, why, isConclusive, since: worksSince ?? now };
  return { kind, why, isConclusive, since: now, ...(isBetweenRounds && { worksSince }) };
}

/**
 * True until the load balancer has checked the machine with the new AMI, and so has shown whether visitors get through.
 */
export function awaitsLoadBalancer(cluster: ClusterWithQuorum, evidence: TrialEvidence): boolean {
  const getCandidateHealth = readCandidateHealth(cluster, evidence);
  return servicesOnTrial(evidence).some((service) => getCandidateHealth(service) === 'unknown');
}

/**
 * True if a failure has continued for long enough to reject the new AMI. For a crash loop, only the time up to its last
 * task failure counts, because the task that runs now may keep running.
 * @param since when the AMI's test first saw the failure, in milliseconds since the epoch
 */
export function hasFailureLasted(cluster: ClusterWithQuorum, failure: TrialJudgement, since: number): boolean {
  const isClearOutage = failure.rulesOutSlowStart === true && hasOneReadyNode(cluster);
  const lasted = (failure.lastFailedAt ?? cluster.now) - since;
  return lasted >= (isClearOutage ? LIMITS.trialOutage : LIMITS.trialFails);
}

function isAnotherMachineBroken(cluster: ClusterWithQuorum, candidate: string): boolean {
  if (!cluster.healthy.has(candidate)) return false;
  return cluster.groups.some(
    (group) => group.spec.flavor !== 'vanilla' && countInService(cluster, group) < machineCount(group.spec),
  );
}

function judgeContainerStarts(cluster: ClusterWithQuorum, instanceId: string): TrialJudgement | undefined {
  if (!hasProvenFault(cluster, instanceId)) return undefined;
  return { kind: 'fails', why: `tasks can't start on ${instanceId}`, rulesOutSlowStart: true };
}

function judgeMachine(cluster: ClusterWithQuorum, evidence: TrialEvidence): TrialJudgement | undefined {
  const { instanceId } = evidence.candidate;
  const runsNothing = evidence.services.every(({ runningHere }) => runningHere === 0);
  if (runsNothing && countFailuresWithoutSuccess(evidence) >= REPEATED_FAILURES) {
    return { kind: 'fails', why: `all tasks have failed on ${instanceId}`, isPast: true };
  }
  return cluster.healthy.has(instanceId) ? undefined : { kind: 'unclear', why: `${instanceId} is not healthy` };
}

function judgeNetworks(cluster: ClusterWithQuorum, evidence: TrialEvidence): TrialJudgement | undefined {
  const { baseline, candidate, reach } = evidence;
  const { instanceId } = candidate;
  const brokenNetwork = findCutNetworks(cluster, reach).find((network) => !baseline.cutNetworks.includes(network));
  if (brokenNetwork !== undefined) {
    const why = `${instanceId} reaches no other machine through the overlay network ${brokenNetwork}`;
    // The AMI is surely to blame only if the machine can't use the routing mesh. Another overlay network may have just
    // one other machine, and that machine may be the broken one.
    return { kind: 'fails', why, isConclusive: brokenNetwork === MESH_NETWORK };
  }
  // How long the machine's tasks have failed to find services by name. Only a lasting failure counts, because service
  // names resolve wrongly for a moment whenever a task starts or ends.
  const wrongFor = cluster.observation.network?.get(instanceId)?.wrongNames?.lastFor ?? 0;
  if (wrongFor < LIMITS.names || baseline.hadWrongNames) return undefined;
  return { kind: 'fails', why: `the tasks on ${instanceId} don't find all services by name` };
}
