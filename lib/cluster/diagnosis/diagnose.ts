/**
 * The one diagnosis of a cluster. `status`, `doctor`, the dashboard and the mails all show the problems (findings) that
 * it lists, so they can't contradict each other. To add a cause, write a `FindingSource`, and put it into `SOURCES`
 * above what it can explain.
 * Why: docs/decisions/0064-one-diagnosis.md
 */
import { findPause, findSilentController, findStoppedCluster } from './controller-findings.ts';
import type { DiagnosisFacts, FindingSource, PossibleFinding } from './facts.ts';
import { findFailedHost } from './failed-host-findings.ts';
import { type ClusterFinding, SYMPTOM } from './finding.ts';
import { findControllerHolds, findHeldMachines, findSwarmHolds, findVolumeHolds } from './hold-findings.ts';
import { findDownMachines, findFailingLaunches, findFullManagerDisks, findStartFaults } from './machine-findings.ts';
import { hasLostQuorum } from './machine-states.ts';
import { findStepForPerson } from './obstacles.ts';
import { findFailedReleases } from './release-findings.ts';
import { findAmisOnTrial, findBadAmis, findFailedRollouts } from './rollout-findings.ts';
import { findDownServices, findServiceWarnings } from './service-findings.ts';
import {
  findExpiredCertificates,
  findLockedSwarm,
  findLostQuorum,
  findLostSwarmState,
  findSilentManagers,
} from './swarm-findings.ts';
import { findAwaitedDisks, findFullVolumes, findMissingDisks, findOverdueBackups } from './volume-findings.ts';

/** The functions that each look for one kind of problem. A cause must come before the problems that it explains. */
const SOURCES: readonly FindingSource[] = [
  findStoppedCluster,
  findExpiredCertificates,
  findLockedSwarm,
  findFullManagerDisks,
  findSwarmHolds,
  findLostSwarmState,
  findFailedHost,
  findFailingLaunches,
  findBadAmis,
  findLostQuorum,
  findSilentManagers,
  findMissingDisks,
  findVolumeHolds,
  findDownMachines,
  findAwaitedDisks,
  findAmisOnTrial,
  findFailedRollouts,
  findServiceWarnings,
  findFullVolumes,
  findStartFaults,
  findFailedReleases,
  findDownServices,
  findControllerHolds,
  findHeldMachines,
  findOverdueBackups,
];

/**
 * Lists what is wrong with the cluster, causes first. A problem that follows from another is listed under that cause.
 */
export function diagnoseCluster(facts: DiagnosisFacts): readonly ClusterFinding[] {
  if (facts.cluster.records.mode === 'removing') return [];
  const findings = mergeIntoCauses(SOURCES.flatMap((find) => find(facts)));
  const stop = findings.find(({ kind }) => kind === 'cluster-stopped');
  const stoppages = [...findSilentController(facts), ...(stop === undefined ? findPause(facts) : [])];
  const [stoppage = stop] = stoppages;
  // "You need not do anything" is true only if the controller runs and has a next step.
  const withCorrectedAdvice = findings.map((finding) =>
    countsOnController(finding)
      ? { ...finding, nextStep: stoppage?.nextStep ?? findStepForPerson(facts, finding) ?? finding.nextStep }
      : finding,
  );
  return [...(hasLostQuorum(facts.cluster) ? deferToQuorum(withCorrectedAdvice) : withCorrectedAdvice), ...stoppages];
}

/**
 * True if the finding advises waiting for the controller. A failed release also advises waiting while it is rolled
 * back, but that rollback needs no controller.
 */
const countsOnController = ({ kind, nextStep }: ClusterFinding) =>
  nextStep.by === 'controller' && kind !== 'release-failed';

const isAboutQuorum = ({ symptoms }: ClusterFinding) => symptoms.includes(SYMPTOM.quorum);

/** Without a quorum, no other work finishes. So if the quorum needs a person, that work gets the same advice. */
function deferToQuorum(findings: readonly ClusterFinding[]): readonly ClusterFinding[] {
  // An election is only a warning, because it ends by itself.
  const cause = findings.find((one) => isAboutQuorum(one) && one.severity === 'error' && one.nextStep.by === 'person');
  if (cause === undefined) return findings;
  return findings.map((one) =>
    countsOnController(one) && !isAboutQuorum(one) ? { ...one, nextStep: cause.nextStep } : one,
  );
}

/**
 * Merges each problem into its cause, so that people read about the cause only. A problem is dropped if an earlier
 * problem lists its key (`about`) in `symptoms`. That earlier problem then takes over the dropped problem's `symptoms`.
 */
function mergeIntoCauses(possible: readonly PossibleFinding[]): readonly ClusterFinding[] {
  const kept: { readonly finding: ClusterFinding; readonly symptoms: Set<string> }[] = [];
  for (const { about, ...finding } of possible) {
    const cause = kept.find(({ symptoms }) => about !== undefined && symptoms.has(about));
    if (cause !== undefined) for (const symptom of finding.symptoms) cause.symptoms.add(symptom);
    else kept.push({ finding, symptoms: new Set([...finding.symptoms, ...(about === undefined ? [] : [about])]) });
  }
  return kept.map(({ finding, symptoms }) => ({ ...finding, symptoms: [...symptoms] }));
}
