/** Diagnoses problems of single machines, and of machines that can't be launched. */

import { isTypeCapacityCode } from '../../base/capacity-codes.ts';
import { bytesInWords } from '../../base/text/bytes.ts';
import { shortList } from '../../base/text/few.ts';
import { counted } from '../../base/text/words.ts';
import { machineCount } from '../../spec/groups/groups.ts';
import type { Cluster } from '../cluster.ts';
import { type FullManagerDisk, findFullDisksOfManagers } from '../disks/fullness.ts';
import { type Group, isOutdated, sortedLogicalIdsOf } from '../groups/groups.ts';
import { isBeingRemoved, isInService } from '../groups/in-service.ts';
import { isKeptForPerson } from '../groups/refresh-window.ts';
import { findLaunchRemedy, parseLaunchErrorCode } from '../launches/launch-remedies.ts';
import { findLaunchError, judgeLaunchOutcome } from '../launches/launches.ts';
import { LIMITS } from '../limits.ts';
import type { Machine } from '../machine.ts';
import type { LaunchRecord } from '../records.ts';
import { isStartFaultProven, listStartFaults, TASKS_FAIL } from '../starts/faults.ts';
import {
  type DiagnosisFacts,
  type FindingSource,
  findVolumesAt,
  findVolumeUsers,
  hasSingleMachine,
  listServiceSymptoms,
  listVolumeSymptoms,
  type PossibleFinding,
} from './facts.ts';
import { askToRun, type FindingStep, leaveToController, SYMPTOM, toSentence } from './finding.ts';
import { type DeclaredMachine, describeMachineState, hasLostQuorum, listDeclaredMachines } from './machine-states.ts';
import { describeQuorumLoss, listQuorumLossSymptoms } from './swarm-findings.ts';

type MachineOutage = Pick<PossibleFinding, 'effect' | 'symptoms'>;

/**
 * Returns keys such as `service:shop_web` for the failing services whose cause can be a lost machine: those that only
 * lack tasks. A crashing service has its own cause.
 */
function listDisplacedServiceSymptoms(facts: DiagnosisFacts): readonly string[] {
  return listServiceSymptoms(facts, ({ cause }) => cause === 'tasks-missing' || cause === 'no-suitable-machine');
}

/**
 * Describes the consequences of a machine that doesn't work: the effect on the app, and the keys of the volumes,
 * services and alarms whose problems it causes.
 */
function describeOutage(facts: DiagnosisFacts, name: string): MachineOutage {
  const { cluster } = facts;
  if (hasLostQuorum(cluster) && cluster.managerIds.declared.has(name)) {
    return { effect: describeQuorumLoss(cluster), symptoms: listQuorumLossSymptoms(facts) };
  }
  const volumes = findVolumesAt(cluster, name);
  const users = findVolumeUsers(cluster, volumes);
  const alarms = [
    ...(volumes.length > 0 ? [SYMPTOM.alarm('volume-waiting')] : []),
    ...(cluster.managerIds.declared.has(name) ? [SYMPTOM.alarm('quorum-at-risk')] : []),
  ];
  const effect =
    users.length === 0
      ? 'Swarm runs the tasks of this machine on the other machines, if they have room.'
      : `These services are down until the machine is back, because their disks belong there: ${shortList(users)}.`;
  return {
    effect,
    symptoms: [
      SYMPTOM.machine(name),
      ...listVolumeSymptoms(facts, volumes),
      ...listDisplacedServiceSymptoms(facts),
      ...alarms,
    ],
  };
}

function isDown({ cluster, lost }: DiagnosisFacts, { instance, logicalId, health }: DeclaredMachine): boolean {
  if (instance !== undefined && isBeingRemoved(cluster, instance)) return false;
  if (health?.kind === 'broken') return true;
  if (logicalId === undefined || health?.kind === 'healthy') return false;
  const hasWorked = cluster.records.launches.get(logicalId)?.confirmedAt !== undefined;
  return (health === undefined && hasWorked) || lost.some((machine) => machine.logicalId === logicalId);
}

function chooseRepairStep({ health }: DeclaredMachine): FindingStep {
  if (health?.kind === 'broken') return leaveToController('restarts Docker there, or else replaces the machine');
  return leaveToController('is starting a new machine with the same IP address and disks');
}

export const findDownMachines: FindingSource = (facts) =>
  listDeclaredMachines(facts.cluster)
    .filter((machine) => isDown(facts, machine))
    .map((machine) => ({
      kind: 'machine-down',
      about: SYMPTOM.machine(machine.name),
      subject: machine.name,
      severity: 'warning',
      cause: `A machine of the group ${machine.group.name} is down: ${describeMachineState(machine)}.`,
      nextStep: chooseRepairStep(machine),
      ...describeOutage(facts, machine.name),
    }));

function chooseLaunchStep({ failures }: LaunchRecord, error: string | undefined): FindingStep {
  if (error !== undefined && isTypeCapacityCode(parseLaunchErrorCode(error))) {
    const add = "The controller keeps trying. To end the wait, add other types to the group's `fallbackTypes`";
    return askToRun('everswarm cluster apply', (command) => `${add} in swarm.yaml, and run ${command}.`);
  }
  const remedy = error === undefined ? undefined : findLaunchRemedy(parseLaunchErrorCode(error));
  const retry = 'everswarm cluster reconcile';
  if (remedy !== undefined) return askToRun(retry, (command) => `${toSentence(remedy)} Then run ${command}.`);
  if (failures < LIMITS.failuresToPark) return leaveToController('tries again, with a longer pause after each failure');
  const search = 'The controller now tries only every few hours. Find the cause with `everswarm docs launches-parked`';
  return askToRun(retry, (command) => `${search}, fix it, and run ${command}.`);
}

/** Describes a failed launch. EC2's long message about capacity is replaced by the instance type and the error code. */
function describeLaunchError({ slot, failures, request }: LaunchRecord, error: string | undefined): string {
  const failed = `${failures === 1 ? 'The last launch' : `The last ${failures} launches`} of a machine for ${slot} failed`;
  if (error === undefined) return `${failed}.`;
  if (!isTypeCapacityCode(parseLaunchErrorCode(error))) return toSentence(`${failed}: ${error}`);
  return `${failed}, because EC2 has no ${request.instanceType} available there (${parseLaunchErrorCode(error)}).`;
}

const isForLogicalId = ({ request }: LaunchRecord) => request.placement.kind === 'interface';

function describeFailingLaunch(facts: DiagnosisFacts, record: LaunchRecord): PossibleFinding {
  const { slot, group, failures } = record;
  const error = findLaunchError(record, facts.cluster.instancesById);
  const hasLogicalId = isForLogicalId(record);
  const failedBoot = facts.failedBoots?.find(({ subject }) => subject === (hasLogicalId ? slot : group));
  const effect = `The group ${group} gets no new machine until a launch succeeds.`;
  const outage = hasLogicalId ? describeOutage(facts, slot) : { effect, symptoms: listDisplacedServiceSymptoms(facts) };
  const postponedLaunchKeys = ['refused', 'parked', 'backoff'].flatMap((rule) =>
    [slot, group].map((subject) => SYMPTOM.hold(rule, subject)),
  );
  return {
    kind: 'launch-fails',
    subject: slot,
    severity: failures >= LIMITS.failuresToPark || outage.symptoms.includes(SYMPTOM.quorum) ? 'error' : 'warning',
    cause: describeLaunchError(record, error ?? failedBoot?.reason),
    effect: outage.effect,
    nextStep: chooseLaunchStep(record, error),
    symptoms: [...outage.symptoms, ...postponedLaunchKeys, SYMPTOM.alarm('launches-parked')],
  };
}

/** True if the group still declares the IP address that the launch was for, or still has no fixed addresses. */
function isStillDeclared({ spec }: Group, record: LaunchRecord): boolean {
  return isForLogicalId(record)
    ? sortedLogicalIdsOf(spec).includes(record.slot)
    : spec.allocation.kind !== 'logicalIds';
}

/**
 * True if a failed launch is still a problem to report: launches have kept failing, or the group needs a new machine.
 * The record alone doesn't show that, because it stays after the group has got a machine in another zone, or no longer
 * needs one.
 */
function isStillFailing({ cluster, held }: DiagnosisFacts, record: LaunchRecord): boolean {
  const { failures, confirmedAt } = record;
  const group = cluster.groups.find((candidate) => candidate.name === record.group);
  if (failures === 0 || confirmedAt !== undefined || group === undefined) return false;
  if (!isStillDeclared(group, record)) return false;
  const working = cluster.machines.filter((machine) => machine.group === group && isInService(cluster, machine));
  // A rollout that waits for a person launches nothing, and its hold has its own finding.
  const isKept = (machine: Machine) =>
    held.some((hold) => isKeptForPerson(hold) && [machine.instance.id, machine.logicalId].includes(hold.subject));
  const outdated = working.filter(isOutdated);
  const isRollingOut = group.pause === undefined && outdated.length > 0 && !outdated.some(isKept);
  return failures >= LIMITS.failuresToPark || working.length < machineCount(group.spec) || isRollingOut;
}

/**
 * If EC2 ends a new machine, only the next launch records that failure. After the failure that parks the slot, no launch
 * follows for hours, so people would otherwise read that the controller keeps trying.
 */
function countLastFailure(cluster: Cluster, record: LaunchRecord): LaunchRecord {
  const outcome = judgeLaunchOutcome(cluster, record.slot);
  const isParked = outcome.kind === 'settled' && outcome.failures >= LIMITS.failuresToPark;
  return isParked ? { ...record, failures: outcome.failures } : record;
}

export const findFailingLaunches: FindingSource = (facts) =>
  [...facts.cluster.records.launches.values()]
    .filter((record) => isStillFailing(facts, record))
    .map((record) => describeFailingLaunch(facts, countLastFailure(facts.cluster, record)));

function chooseSpaceStep({ kind, logicalId }: FullManagerDisk): FindingStep {
  const shell = `everswarm machine shell ${logicalId}`;
  if (kind === 'root') {
    const replace = `\`everswarm machine replace ${logicalId}\``;
    return askToRun(shell, (command) => `Delete files there with ${command}, or get a new root disk with ${replace}.`);
  }
  const more = 'If that frees too little, `everswarm doctor` names what fills the disk.';
  return askToRun(`everswarm machine prune ${logicalId}`, (command) => `Run ${command}. ${more}`);
}

function hasBrokenDocker(cluster: Cluster, logicalId: string): boolean {
  const health = cluster.allManagers.find((manager) => manager.logicalId === logicalId)?.health;
  return health?.kind === 'broken' && health.symptom === 'volume-full';
}

export const findFullManagerDisks: FindingSource = (facts) =>
  findFullDisksOfManagers(facts.cluster).map((disk) => {
    const { cluster } = facts;
    const { logicalId, instanceId, kind, freeBytes, inodeShortage } = disk;
    const name = kind === 'root' ? 'root disk' : "disk with Docker's data";
    const left = inodeShortage === undefined ? `${bytesInWords(freeBytes)} left` : `it has ${inodeShortage}`;
    const isFull = kind === 'volume' && freeBytes < LIMITS.fullVolume && hasSingleMachine(cluster);
    const { effect, symptoms } = hasBrokenDocker(cluster, logicalId)
      ? describeOutage(facts, logicalId)
      : {
          effect: 'On a full disk, Docker cannot pull images or start tasks.',
          symptoms: listServiceSymptoms(facts, ({ cause }) => isFull || cause === 'start-fails'),
        };
    const postponedActionKeys = [SYMPTOM.hold('volume-full', logicalId), SYMPTOM.hold('inodes', instanceId)];
    return {
      kind: 'machine-disk-full',
      subject: logicalId,
      severity: 'error',
      cause: `The ${name} on the manager ${logicalId} is almost full: ${left}.`,
      effect,
      nextStep: chooseSpaceStep(disk),
      symptoms: [...symptoms, ...postponedActionKeys, SYMPTOM.hold(TASKS_FAIL, logicalId), SYMPTOM.alarm('disk-full')],
    };
  });

export const findStartFaults: FindingSource = (facts) =>
  listStartFaults(facts.cluster).map((fault) => {
    const { name, services } = fault;
    const affected = services.length === 0 ? 'The services on that machine' : counted(services.length, 'service');
    const { reason } = facts.held.find(({ rule, subject }) => rule === TASKS_FAIL && subject === name) ?? fault;
    return {
      kind: 'tasks-fail',
      about: SYMPTOM.hold(TASKS_FAIL, name),
      subject: name,
      severity: isStartFaultProven(fault) ? 'error' : 'warning',
      cause: toSentence(reason),
      effect: `${affected} may run with fewer tasks than you declared.`,
      nextStep: askToRun('everswarm docs held-tasks-fail', (command) => `If this lasts, follow ${command}.`),
      symptoms: isStartFaultProven(fault)
        ? listServiceSymptoms(facts, (service) => services.includes(service.name))
        : [],
    };
  });
