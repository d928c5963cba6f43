/** Diagnoses managers whose hosts have failed while the quorum is lost, until their instances are terminated. */

import { shortList } from '../../base/text/few.ts';
import { formatAge } from '../../base/text/words.ts';
import type { Cluster } from '../cluster.ts';
import { volumeSubject } from '../disks/disks.ts';
import { findOutageConsent } from '../groups/only-manager.ts';
import { isManagedAlone, listFailedHostsWithoutQuorum, type ManagerOnFailedHost } from '../health/failed-host.ts';
import { chooseFailedHostTurn, doChecksKeepFailing, type FailedHostTurn } from '../health/failed-host-turn.ts';
import { addLaunchRemedy } from '../launches/launch-remedies.ts';
import { LIMITS } from '../limits.ts';
import { type DiagnosisFacts, type FindingSource, findVolumesAt, type HeldAction, listHoldSymptoms } from './facts.ts';
import { askToRun, type FindingStep, leaveToController, SYMPTOM, toSentence } from './finding.ts';
import { canVote, describeMachineState, formatInstanceCommand, listManagers } from './machine-states.ts';
import { describeQuorumLoss, listQuorumLossSymptoms } from './swarm-findings.ts';

type Failures = readonly ManagerOnFailedHost[];
type RefusedLaunch = Extract<FailedHostTurn, { kind: 'launchRefused' }>;
/** The turns after which the controller continues without a person. */
type AutomaticTurn = Exclude<FailedHostTurn, RefusedLaunch | { kind: 'nobody' }>;

const FIX_REFUSAL = 'Fix the cause of that refusal, and the controller continues within five minutes.';
const CHECKS_FAIL =
  'The controller first checks the launch and takes a snapshot, which keeps failing. Check AWS Health.';

const isRefusal = ({ rule }: HeldAction) => rule === 'outage-checks';

export const findFailedHost: FindingSource = (facts) => {
  const { cluster } = facts;
  const failures = listFailedHostsWithoutQuorum(cluster);
  if (failures.length === 0 || cluster.records.recovery !== undefined) return [];
  const cause = describeCause(cluster, failures);
  const refusal = facts.held.find(isRefusal);
  const volumes = failures.flatMap(({ logicalId }) => findVolumesAt(cluster, logicalId)).map(volumeSubject);
  // The advice for a stranded disk is to wait for EC2 or to lose data, but the replacement brings the disk back.
  const isStrandedHere = ({ rule, subject }: HeldAction) => rule === 'stranded' && volumes.includes(subject);
  return [
    {
      kind: 'quorum-lost',
      about: SYMPTOM.quorum,
      subject: cluster.name,
      severity: 'error',
      cause: refusal === undefined ? cause : `${cause} ${toSentence(`The controller is ${refusal.reason}`)}`,
      effect: describeQuorumLoss(cluster),
      nextStep: refusal === undefined ? chooseStep(facts, failures) : adviseOnChecks(failures, FIX_REFUSAL),
      symptoms: [
        ...listQuorumLossSymptoms(facts),
        ...listHoldSymptoms(facts, (hold) => isRefusal(hold) || isStrandedHere(hold)),
        SYMPTOM.alarm('managers-silent'),
      ],
    },
  ];
};

function describeCause(cluster: Cluster, failures: Failures): string {
  const names = failures.map(({ logicalId }) => logicalId).sort();
  const hosts = names.length === 1 ? `the host under ${names[0]} has` : `the hosts under ${shortList(names)} have`;
  if (isManagedAlone(cluster)) return `The only manager is down: EC2 reports that ${hosts} failed.`;
  const others = listManagers(cluster).filter((manager) => !canVote(manager) && !names.includes(manager.name));
  const besides = others.length === 0 ? '' : ` Besides, ${shortList(others.map(describeMachineState))}.`;
  return `The Swarm has lost its quorum: EC2 reports that ${hosts} failed.${besides}`;
}

function formatStopCommand(failures: Failures): string {
  const instances = failures.map(({ machine }) => machine.instance);
  return formatInstanceCommand('stop-instances --force', instances[0]?.zone ?? '', instances);
}

const nameMachines = (failures: Failures) => (failures.length === 1 ? 'the machine' : 'the machines');

/** `everswarm machine replace` would meet the same refusal, but a stopped instance is replaced without checks. */
function adviseOnChecks(failures: Failures, lead: string): FindingStep {
  return askToRun(
    'everswarm docs held-outage-checks',
    (manual) =>
      `${lead} To have ${nameMachines(failures)} replaced without these checks, read ${manual}, ` +
      `and run \`${formatStopCommand(failures)}\`.`,
  );
}

/**
 * Older controllers record such a machine as silent after EC2's five minutes, and never replace it. That is true up to
 * 0.5.0 for an only manager, and up to 0.6.0 for several managers.
 */
function hasOlderController({ cluster, lastPassAt = 0 }: DiagnosisFacts, { machine }: ManagerOnFailedHost): boolean {
  const { records, observation } = cluster;
  const { hostFailedSince = 0 } = observation.statusChecks?.get(machine.instance.id) ?? {};
  const isOverdue = lastPassAt >= hostFailedSince + LIMITS.hostRecovery && records.pause === undefined;
  return isOverdue && records.suspicions.get(machine.instance.id)?.symptom === 'silent';
}

function chooseStep(facts: DiagnosisFacts, failures: Failures): FindingStep {
  const { cluster } = facts;
  const replaces =
    failures.length === 1
      ? 'replaces the machine with one that has the same IP address and disks'
      : 'replaces the machines one at a time with new ones that have the same IP addresses and disks';
  const isOrdered = ({ machine }: ManagerOnFailedHost) => findOutageConsent(cluster, machine) === 'order';
  if (isManagedAlone(cluster) && failures.some(isOrdered)) return leaveToController(replaces);
  if (failures.every(({ hasProbeFailed }) => hasProbeFailed)) {
    return adviseOnKeptMachines(cluster, failures, 'it gets an error instead of silence from the health probe');
  }
  if (failures.every((failure) => hasOlderController(facts, failure))) {
    return adviseOnKeptMachines(cluster, failures, 'it seems to be too old for this repair');
  }
  const turn = chooseFailedHostTurn(cluster, failures);
  if (turn.kind === 'nobody') return adviseOnKeptMachines(cluster, failures, 'a new machine would probably not start');
  if (turn.kind === 'launchRefused') return adviseOnRefusedLaunch(failures, turn);
  const areChecksFailing = failures.some((failure) => doChecksKeepFailing(cluster, failure));
  if (turn.kind === 'replace' && areChecksFailing) return adviseOnChecks(failures, CHECKS_FAIL);
  return leaveToController(`${describeWait(cluster, failures, turn)}${replaces}`);
}

function describeWait({ now }: Cluster, failures: Failures, turn: AutomaticTurn): string {
  const instances = failures.length === 1 ? 'the instance' : 'the instances';
  switch (turn.kind) {
    case 'replace':
    case 'awaitsOthers':
      return '';
    case 'awaitsEc2':
      return `gives EC2 another ${formatAge(turn.until - now)} to move ${instances}, and then `;
    case 'awaitsSuccessor':
      return `waits up to ${formatAge(turn.until - now)} for the new machine at ${turn.logicalId}, and then `;
  }
}

/** This advice has no command that stops the instances, because their new machines would be refused too. */
function adviseOnRefusedLaunch(failures: Failures, { logicalId, cause }: RefusedLaunch): FindingStep {
  const keeps = `The controller keeps ${nameMachines(failures)}, which EC2 may still recover`;
  const refusal = `EC2 refuses the new machine at ${logicalId} (${addLaunchRemedy(cause)})`;
  return askToRun(
    'everswarm cluster reconcile',
    (command) => `${keeps}, because ${refusal}. Once EC2 allows launches again, run ${command}.`,
  );
}

/** `everswarm machine replace` needs a quorum unless there is only one manager. A stopped instance needs none. */
function adviseOnKeptMachines(cluster: Cluster, failures: Failures, why: string): FindingStep {
  const machines = nameMachines(failures);
  const keeps = `The controller keeps ${machines}, because ${why}.`;
  if (isManagedAlone(cluster)) {
    const replace = `everswarm machine replace ${failures[0]?.logicalId}`;
    return askToRun(replace, (command) => `${keeps} To replace the machine, run ${command}.`);
  }
  return askToRun(
    'everswarm docs held-host-failed',
    (manual) =>
      `${keeps} To have ${machines} replaced anyway, read ${manual}, and run \`${formatStopCommand(failures)}\`.`,
  );
}
