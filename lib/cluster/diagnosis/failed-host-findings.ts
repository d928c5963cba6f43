/** Diagnoses an only manager whose host has failed, until its instance is terminated. */

import { formatAge } from '../../base/text/words.ts';
import { findOutageConsent } from '../groups/only-manager.ts';
import { findOnlyManagerOnFailedHost, type ManagerOnFailedHost } from '../health/failed-host.ts';
import { LIMITS } from '../limits.ts';
import { machineNameOf } from '../machine.ts';
import { type DiagnosisFacts, type FindingSource, type HeldAction, listHoldSymptoms } from './facts.ts';
import { askToRun, type FindingStep, leaveToController, SYMPTOM, toSentence } from './finding.ts';
import { formatInstanceCommand } from './machine-states.ts';
import { describeQuorumLoss, listQuorumLossSymptoms } from './swarm-findings.ts';

const isRefusal = ({ rule }: HeldAction) => rule === 'outage-checks';

export const findFailedHost: FindingSource = (facts) => {
  const { cluster } = facts;
  const failure = findOnlyManagerOnFailedHost(cluster);
  if (failure === undefined || cluster.records.recovery !== undefined) return [];
  const cause = `The only manager is down: EC2 reports that the host under ${machineNameOf(failure.machine)} has failed.`;
  const refusal = facts.held.find(isRefusal);
  return [
    {
      kind: 'quorum-lost',
      about: SYMPTOM.quorum,
      subject: cluster.name,
      severity: 'error',
      cause: refusal === undefined ? cause : `${cause} ${toSentence(`The controller is ${refusal.reason}`)}`,
      effect: describeQuorumLoss(cluster),
      nextStep: refusal === undefined ? chooseStep(facts, failure) : adviseOnRefusal(failure),
      symptoms: [
        ...listQuorumLossSymptoms(facts),
        // The advice for a stranded disk is to wait for EC2 or to lose data, but ending the refusal brings the disk back.
        ...listHoldSymptoms(facts, (hold) => refusal !== undefined && (isRefusal(hold) || hold.rule === 'stranded')),
        SYMPTOM.alarm('managers-silent'),
      ],
    },
  ];
};

/** `everswarm machine replace` would meet the same refusal, but a stopped instance is replaced without checks. */
function adviseOnRefusal({ machine: { instance } }: ManagerOnFailedHost): FindingStep {
  const stop = formatInstanceCommand('stop-instances --force', instance.zone, [instance]);
  return askToRun(
    'everswarm docs held-outage-checks',
    (manual) =>
      'Fix the cause of that refusal, and the controller continues within five minutes. ' +
      `To have the machine replaced without these checks, read ${manual}, and run \`${stop}\`.`,
  );
}

/** Controllers up to 0.5.0 record such a machine as silent after EC2's five minutes, and never replace it. */
function hasOlderController({ cluster, lastPassAt = 0 }: DiagnosisFacts, { machine }: ManagerOnFailedHost): boolean {
  const { records, observation } = cluster;
  const { hostFailedSince = 0 } = observation.statusChecks?.get(machine.instance.id) ?? {};
  const isOverdue = lastPassAt >= hostFailedSince + LIMITS.hostRecovery && records.pause === undefined;
  return isOverdue && records.suspicions.get(machine.instance.id)?.symptom === 'silent';
}

function chooseStep(facts: DiagnosisFacts, failure: ManagerOnFailedHost): FindingStep {
  const { cluster } = facts;
  const { machine, hasProbeFailed, replaceAt } = failure;
  const name = machineNameOf(machine);
  const replaces = 'replaces the machine with one that has the same IP address and disks';
  if (findOutageConsent(cluster, machine) === 'order') return leaveToController(replaces);
  if (hasProbeFailed || hasOlderController(facts, failure)) {
    const why = hasProbeFailed ? "can't tell whether it still answers" : 'seems to be too old for this repair';
    return askToRun(
      `everswarm machine replace ${name}`,
      (command) => `The controller keeps the machine, because it ${why}. To replace the machine, run ${command}.`,
    );
  }
  if (cluster.now >= replaceAt) return leaveToController(replaces);
  return leaveToController(
    `gives EC2 another ${formatAge(replaceAt - cluster.now)} to move the instance, and then ${replaces}`,
  );
}
