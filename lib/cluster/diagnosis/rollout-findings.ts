/** Diagnoses problems with new AMIs and other changes of the machines. */

import { counted } from '../../base/text/words.ts';
import type { Cluster } from '../cluster.ts';
import { type Group, isOutdated } from '../groups/groups.ts';
import { findOngoingOutage } from '../groups/only-manager.ts';
import { type FailedAmi, findFailedAmis, trialVerdictAt } from '../trials/failed-amis.ts';
import type { TrialCandidate } from '../trials/records.ts';
import { type DiagnosisFacts, type FindingSource, listServiceSymptoms, type PossibleFinding } from './facts.ts';
import { askToRun, type FindingStep, leaveToController, SYMPTOM, toSentence } from './finding.ts';
import { hasLostQuorum } from './machine-states.ts';
import { listQuorumLossSymptoms } from './swarm-findings.ts';

/** Lists the failing services and alarms that a new AMI may have caused: not those that failed before it was chosen. */
function listAmiSymptoms(facts: DiagnosisFacts, pinnedAt: number): readonly string[] {
  const services = listServiceSymptoms(facts, ({ since = facts.cluster.now }) => since >= pinnedAt);
  return [...services, SYMPTOM.alarm('requests-failing')];
}

function findTrialDeadline(group: Group, { since, finding }: TrialCandidate): number {
  return trialVerdictAt(group) ?? (finding?.since ?? since) + group.spec.update.timeout * 1000;
}

function describeTrial(facts: DiagnosisFacts, group: Group): readonly PossibleFinding[] {
  const { cluster } = facts;
  const record = group.trial?.record;
  if (record?.candidate === undefined || record.failure !== undefined) return [];
  const { candidate } = record;
  const machine = cluster.instancesById.get(candidate.instanceId)?.logicalId ?? candidate.instanceId;
  const isFailing = candidate.finding?.kind === 'fails' || candidate.finding?.kind === 'starting';
  const deadline = `${new Date(findTrialDeadline(group, candidate)).toISOString().slice(11, 16)} UTC`;
  const testing = `Testing the new AMI ${record.imageId} on ${machine}.`;
  return [
    {
      kind: 'ami-on-trial',
      subject: machine,
      severity: candidate.finding?.kind === 'fails' ? 'warning' : 'note',
      cause: isFailing ? `${testing} So far, ${candidate.finding?.why}.` : testing,
      effect: isFailing
        ? `If the services don't recover by ${deadline}, the previous AMI comes back.`
        : 'If a service fails with the new AMI, the previous AMI comes back.',
      nextStep: leaveToController('is watching the services'),
      symptoms: [SYMPTOM.rollout(group.name), ...(isFailing ? listAmiSymptoms(facts, record.pinnedAt) : [])],
    },
  ];
}

export const findAmisOnTrial: FindingSource = (facts) =>
  facts.cluster.groups.flatMap((group) => describeTrial(facts, group));

function chooseAmiStep({ awaitsConsentAt }: FailedAmi): FindingStep {
  if (awaitsConsentAt === undefined) return leaveToController('is bringing the previous AMI back');
  return askToRun(
    `everswarm machine replace ${awaitsConsentAt}`,
    (command) =>
      `Run ${command} to bring the previous AMI back. That needs your consent, because it is the only manager.`,
  );
}

export const findBadAmis: FindingSource = (facts) =>
  findFailedAmis(facts.cluster).map((failed) => {
    const { cluster } = facts;
    const { group, imageId, why, pinnedAt } = failed;
    const isReplacingOnlyManager = hasLostQuorum(cluster) && findOngoingOutage(cluster) !== undefined;
    return {
      kind: 'ami-failed',
      subject: group,
      severity: 'warning',
      cause: toSentence(`The new AMI ${imageId} has failed its test in the group ${group}, because ${why}`),
      effect: 'Services on a machine with that AMI may be down.',
      nextStep: chooseAmiStep(failed),
      symptoms: [
        ...listAmiSymptoms(facts, pinnedAt),
        ...(isReplacingOnlyManager ? listQuorumLossSymptoms(facts) : []),
        SYMPTOM.rollout(group),
        SYMPTOM.hold('ami-failed', group),
        SYMPTOM.alarm('rollout-failed'),
      ],
    };
  });

function countOutdated({ machines }: Cluster, group: Group): number {
  return machines.filter((machine) => machine.group === group && isOutdated(machine)).length;
}

export const findFailedRollouts: FindingSource = ({ cluster }) =>
  cluster.groups.flatMap((group): readonly PossibleFinding[] => {
    const { name, pause } = group;
    if (pause?.by !== 'controller') return [];
    const resume = `If you have fixed the cause, run \`everswarm cluster rollout resume ${name}\` instead.`;
    return [
      {
        kind: 'rollout-failed',
        about: SYMPTOM.rollout(name),
        subject: name,
        severity: 'warning',
        cause: `The controller has paused the rollout of the group ${name}, because its new machines don't work.`,
        detail: toSentence(pause.reason),
        effect: `The change has not reached ${counted(countOutdated(cluster, group), 'machine')}. Repairs continue.`,
        nextStep: askToRun(
          `everswarm cluster rollout undo ${name}`,
          (command) => `Run ${command} to return to the last configuration that worked. ${resume}`,
        ),
        symptoms: [SYMPTOM.alarm('rollout-failed'), SYMPTOM.hold('rollout-paused', name)],
      },
    ];
  });
