/**
 * Judges the services while a new AMI is tested. `findServiceSymptom` decides whether a service works, as it does for
 * alerts. This file only decides whether a service's problem counts against the machine with the new AMI.
 */

import { hasVisitFailed } from '../addresses/site-verdict.ts';
import { describeVisit } from '../addresses/sites.ts';
import { findLostStatus, selectAnsweredPages } from '../addresses/working-pages.ts';
import type { ClusterWithQuorum } from '../cluster.ts';
import { LIMITS } from '../limits.ts';
import type { PlacedService } from '../seen/trial-seen.ts';
import { createDeadUrlCheck, findCrashLoop, findServiceSymptom, type ServiceSymptom } from '../services/symptoms.ts';
import { REPEATED_FAILURES } from './baseline.ts';
import { servicesOnTrial, type TrialEvidence, type TrialJudgement } from './evidence.ts';
import { findUnreachableSite, readCandidateHealth } from './visitors.ts';

/** What a proxy answers if it can't connect to the service. */
const BAD_GATEWAY = 502;

/** Judges the services that worked before the new AMI. Returns `undefined` if all of them still work. */
export function judgeServicesOnTrial(cluster: ClusterWithQuorum, evidence: TrialEvidence): TrialJudgement | undefined {
  const hasDeadAddress = createDeadUrlCheck(cluster);
  const getCandidateHealth = readCandidateHealth(cluster, evidence);
  const findings = servicesOnTrial(evidence).flatMap((service) => {
    const symptom = findServiceSymptom(service, hasDeadAddress(service.name, service.visits));
    const symptomJudgement = symptom && judgeSymptom(cluster, evidence, { service, symptom });
    const isUnhealthyTarget = symptom === undefined && getCandidateHealth(service) === 'unhealthy';
    return (
      symptomJudgement ??
      (isUnhealthyTarget ? describeUnhealthyTarget(evidence, service) : undefined) ??
      judgeUnreachableSite(cluster, evidence, service) ??
      judgeLostPage(evidence, service) ??
      judgePastFailures(evidence, service) ??
      []
    );
  });
  return chooseFinding(findings, evidence);
}

/**
 * Chooses, among the results for the single services, the one that becomes the result of this check of the new AMI. A
 * service that is still starting outweighs most failures, because other services may fail until the service that they
 * depend on runs.
 */
function chooseFinding(findings: readonly TrialJudgement[], evidence: TrialEvidence): TrialJudgement | undefined {
  const failures = findings.filter(({ kind }) => kind === 'fails');
  const rejectedStart = failures.find(
    (failure) => failure.rulesOutSlowStart === true && failure.lastFailedAt !== undefined,
  );
  const starting = findings.find(({ kind }) => kind === 'starting');
  if (failures.length === 0) return starting ?? findings[0];
  const strongest =
    failures.find((failure) => failure.rulesOutSlowStart) ?? failures.find((failure) => !failure.isPast) ?? failures[0];
  return rejectedStart ?? starting ?? findClosedPort(evidence) ?? strongest;
}

/** Finds a service that has not opened its port yet. Without a health check, Swarm calls a task `running` at once. */
function findClosedPort(evidence: TrialEvidence): TrialJudgement | undefined {
  const { baseline, listeners } = evidence;
  const hasClosedPort = ({ name, version }: PlacedService) =>
    listeners?.get(name) === false && baseline.listening?.includes(version) === true;
  const slow = servicesOnTrial(evidence).find(
    (service) => hasClosedPort(service) && findCrashLoop(service).length === 0,
  );
  return slow && { kind: 'starting', why: `${slow.name} worked before, but now it doesn't open its port` };
}

interface AilingService {
  readonly service: PlacedService;
  readonly symptom: ServiceSymptom;
}

function judgeSymptom(
  cluster: ClusterWithQuorum,
  { candidate, listeners }: TrialEvidence,
  { service, symptom }: AilingService,
): TrialJudgement | undefined {
  const machines = service.troubledNodes.map((nodeId) => cluster.swarm.machines.get(nodeId) ?? nodeId);
  const isHere = machines.includes(candidate.instanceId);
  const onlyGrows = service.isStarting && service.running > 0 && !isHere;
  if (onlyGrows) return undefined;
  const why = `${service.name} worked before, but now ${symptom.why}`;
  const [only, another] = machines;
  if (isHere || only === undefined || another !== undefined || cluster.trustedManagers.has(only)) {
    const isListening = listeners?.get(service.name) === true;
    return { ...classifySymptom({ service, symptom }, isListening, cluster.now), why };
  }
  // The service fails on just one worker, which is not the machine with the new AMI. That worker could lie, so its
  // report must not get the tested machine terminated (Safety 17). Swarm soon tries the service elsewhere.
  const isInDoubt = cluster.now - candidate.since < LIMITS.trialDoubt;
  return isInDoubt ? { kind: 'unclear', why: `${why}, only on ${only}` } : undefined;
}

function classifySymptom(
  { service, symptom }: AilingService,
  isListening: boolean,
  now: number,
): Omit<TrialJudgement, 'why'> {
  switch (symptom.kind) {
    case 'tasks': {
      // Missing tasks fail the AMI's test only if they can't be placed at all. Otherwise the service counts as
      // starting, even after a task failure, because failures that continue become a crash loop.
      const hasNoPlace = !service.isStarting && (service.unplaced > 0 || service.lacksIpAddress === true);
      return { kind: hasNoPlace ? 'fails' : 'starting' };
    }
    case 'crashes': {
      const [age = 0] = service.failures;
      return { kind: 'fails', lastFailedAt: now - age, rulesOutSlowStart: service.lastEnd === 'rejected' };
    }
    case 'address': {
      // Decide whether the service's URL may fail only because its program starts slowly. Such a program has not opened
      // its port yet, or answers late or with an error of its own. So a slow start is ruled out only if the port is
      // open and requests still can't connect.
      const answer = service.visits?.find(hasVisitFailed)?.answer;
      const isCutOff = answer === 'refused' || answer === BAD_GATEWAY;
      return { kind: 'fails', rulesOutSlowStart: isListening && isCutOff };
    }
  }
}

function describeUnhealthyTarget({ candidate }: TrialEvidence, { name }: PlacedService): TrialJudgement {
  const why = `the load balancer gets no answer from ${name} through ${candidate.instanceId}`;
  return { kind: 'fails', why };
}

function judgeUnreachableSite(
  cluster: ClusterWithQuorum,
  evidence: TrialEvidence,
  service: PlacedService,
): TrialJudgement | undefined {
  const visit = findUnreachableSite(cluster, evidence, service);
  return visit && { kind: 'fails', why: `${visit.host} answered before, but now takes no connections` };
}

/**
 * Finds a page that worked before the new AMI, and now gives a status such as 404. A proxy that has just started answers
 * like that until it has found its routes, so this failure never rules out a slow start.
 */
function judgeLostPage({ baseline }: TrialEvidence, { visits = [] }: PlacedService): TrialJudgement | undefined {
  for (const page of selectAnsweredPages(visits)) {
    const before = findLostStatus(page, baseline.workingPages);
    if (before !== undefined) return { kind: 'fails', why: `${describeVisit(page)}, but with ${before} before` };
  }
  return undefined;
}

/**
 * Finds a worker that is between two rounds. A worker that is only ever seen like that may never pass its health check,
 * so the AMI can't pass at this moment. Replicas on other machines don't vouch for a replica on the new machine.
 */
export function judgeNextRound(cluster: ClusterWithQuorum, evidence: TrialEvidence): TrialJudgement | undefined {
  const isCandidate = (nodeId: string) => cluster.swarm.machines.get(nodeId) === evidence.candidate.instanceId;
  const lacksHealthyTask = ({ running, runningHere, troubledNodes }: PlacedService) =>
    running === 0 || (runningHere === 0 && troubledNodes.some(isCandidate));
  const worker = servicesOnTrial(evidence).find((service) => service.isBetweenRounds && lacksHealthyTask(service));
  if (worker === undefined) return undefined;
  const why = `${worker.name} worked before, but now its task has not passed the health check yet`;
  return { kind: 'starting', why, isBetweenRounds: true };
}

/** Counts repeated task failures against the new AMI, even if the service works again on another machine. */
function judgePastFailures({ candidate }: TrialEvidence, service: PlacedService): TrialJudgement | undefined {
  if (service.runningHere > 0 || service.failedHere < REPEATED_FAILURES) return undefined;
  return { kind: 'fails', why: `the tasks of ${service.name} fail on ${candidate.instanceId}`, isPast: true };
}
