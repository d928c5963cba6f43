import { compareText } from '../../../base/text/text-order.ts';
import type { Cluster, ClusterWithQuorum } from '../../../cluster/cluster.ts';
import { findLocalDataOn } from '../../../cluster/disks/local-data.ts';
import { isBeingRemoved, isInService } from '../../../cluster/groups/in-service.ts';
import { LIMITS } from '../../../cluster/limits.ts';
import {
  hasProvenFault,
  isStartFaultProven,
  listStartFaults,
  type StartFault,
  TASKS_FAIL,
} from '../../../cluster/starts/faults.ts';
import type { StartRepair } from '../../../cluster/starts/records.ts';
import type { Held } from '../action.ts';
import type { Draft } from '../draft.ts';
import { drainBeforeLeaving } from '../nodes/drain.ts';
import { isTurnOfAnother, type StartRepairStep, whyPersonDecides, whyRemedyWaits } from './start-refusals.ts';

/**
 * For each repair of a machine that can't start containers: how long until a failed test container counts again, and
 * which repair follows then.
 */
const AFTER_REMEDY = {
  restart: { timeout: LIMITS.suspicion, next: 'reboot' },
  reboot: { timeout: LIMITS.reboot, next: 'replace' },
  // If the machine still exists after the controller has decided to replace it, the termination has failed or was
  // cancelled. So the replacement is tried again at once, without waiting for another test container.
  replace: { timeout: -Infinity, next: 'replace' },
} as const;

const DOING = { restart: 'restarting Docker', reboot: 'rebooting it', replace: 'replacing it' } as const;

/**
 * Repairs machines on which tasks can't start (Safety 39): restarts Docker, then reboots the machine, then replaces it.
 * Before each of these steps, another test container must have failed to start.
 * The status reports the problem under the same name (`TASKS_FAIL`) during all steps, so that people are notified of a
 * repair that takes long.
 */
export function planStartRepairs(cluster: ClusterWithQuorum, draft: Draft): void {
  const faults = listStartFaults(cluster).filter(isStartFaultProven);
  const advancing = new Set<string>();
  for (const fault of faults) {
    const step = findNextStep(cluster, fault);
    if (step === undefined) continue;
    const obstacle = findObstacle(cluster, draft, step);
    draft.hold(TASKS_FAIL, fault.name, `${fault.reason}; ${obstacle ?? DOING[step.remedy]}`);
    if (obstacle !== undefined) continue;
    advancing.add(fault.instanceId);
    applyRemedy(cluster, draft, step);
  }
  const repairs = [...(cluster.records.startRepairs?.values() ?? [])];
  for (const repair of repairs.sort((a, b) => compareText(a.instanceId, b.instanceId))) {
    if (!advancing.has(repair.instanceId)) cleanUpRepair(cluster, draft, repair);
  }
}

/**
 * Returns reports for the status about the machines that can't start tasks and that the plan's reports (`held`) don't
 * mention yet. These reports aren't part of the plan, so the cluster may still count as healthy.
 */
export function findUnreportedStartFaults(cluster: Cluster, held: readonly Held[]): readonly Held[] {
  return listStartFaults(cluster)
    .filter(({ name }) => !held.some(({ rule, subject }) => rule === TASKS_FAIL && subject === name))
    .map(({ name, reason }) => ({ rule: TASKS_FAIL, subject: name, reason, until: undefined }));
}

function findNextStep({ machines, records }: Cluster, fault: StartFault): StartRepairStep | undefined {
  const { instanceId } = fault;
  const machine = machines.find(({ instance }) => instance.id === instanceId);
  if (machine === undefined) return undefined;
  const repair = records.startRepairs?.get(instanceId) ?? { instanceId, group: machine.group.name };
  return {
    machine,
    fault,
    repair,
    remedy: repair.tried === undefined ? 'restart' : AFTER_REMEDY[repair.tried.remedy].next,
  };
}

function findObstacle(cluster: ClusterWithQuorum, draft: Draft, step: StartRepairStep): string | undefined {
  const { machine, fault, repair, remedy } = step;
  const order = cluster.records.orders?.get(fault.instanceId);
  if (order !== undefined) return `${order.by} ordered to ${order.what} it`;
  if (!isInService(cluster, machine) || !isConfirmed(cluster, step)) {
    return `checking again ${repair.tried === undefined ? 'before a repair' : `after ${DOING[repair.tried.remedy]}`}`;
  }
  const refusal = whyPersonDecides(cluster, step) ?? whyRemedyWaits(cluster, draft, step) ?? checkImpact(draft, step);
  if (refusal !== undefined) return `not ${DOING[remedy]}, because ${refusal}`;
  const mustQueue = repair.drainsSince === undefined && isTurnOfAnother(cluster, draft, fault.instanceId);
  return mustQueue ? 'the controller repairs another machine first' : undefined;
}

/** Says why this repair would stop something that can't come back, or returns `undefined` if the repair is allowed. */
function checkImpact({ impact }: Draft, { fault, repair, remedy }: StartRepairStep): string | undefined {
  const step = remedy === 'replace' ? 'end' : 'restart';
  const refusal = impact.findRefusal(fault.instanceId, step);
  // If an earlier step of this repair was tried, people have been told that a repair is under way. So call `admit`,
  // which adds the refusal to the plan, so that they learn that the repair is blocked.
  if (refusal !== undefined && repair.tried !== undefined) impact.admit(fault.instanceId, step);
  return refusal?.reason;
}

/**
 * True if test containers have failed repeatedly and recently. One test, or an old one, leads to no repair (Safety 7
 * and 8).
 */
function isConfirmed({ now }: Cluster, { fault: { since, triedAt = 0 }, repair: { tried } }: StartRepairStep): boolean {
  if (triedAt - since < LIMITS.secondTrial || now - triedAt > LIMITS.oldTrial) return false;
  return tried === undefined || triedAt - tried.at >= AFTER_REMEDY[tried.remedy].timeout;
}

function applyRemedy(cluster: ClusterWithQuorum, draft: Draft, step: StartRepairStep): void {
  const { now } = cluster;
  const { machine, remedy } = step;
  const { instanceId, reason, since } = step.fault;
  const repair = { instanceId, group: machine.group.name, tried: { remedy, at: now } };
  if (remedy === 'replace' && machine.logicalId !== undefined) {
    // A machine with a fixed IP address isn't terminated here. Store a request to replace it instead, as `everswarm
    // machine replace` does. A rollout then drains it, and takes care of the quorum, its disks and its open HTTP
    // requests.
    const order = { instanceId, what: 'replace', by: 'the controller', reason, at: now } as const;
    draft.act({ kind: 'recordStartRepair', repair, reason });
    draft.act({ kind: 'orderReplacement', order, reason });
    return;
  }
  if (!drainFirst(cluster, draft, step)) return;
  if (remedy === 'replace') {
    // Record that the machine is being replaced, unless that is recorded already. The record keeps the time of the
    // drain, so that the node stays drained if EC2 refuses the termination.
    const isRecorded = step.repair.tried?.remedy === 'replace';
    if (!isRecorded) draft.act({ kind: 'recordStartRepair', repair: { ...step.repair, ...repair }, reason });
    draft.act({ kind: 'terminate', instanceIds: [instanceId], reason: `${reason}; a new machine replaces it` });
    return;
  }
  const suspicion = { instanceId, symptom: TASKS_FAIL, since, restartedAt: now };
  draft.act({ kind: remedy === 'restart' ? 'restartEngine' : 'rebootMachine', instanceId, suspicion, repair, reason });
}

/** Drains the machine before it is restarted or replaced. @returns true once the tasks have left the machine */
function drainFirst(cluster: ClusterWithQuorum, draft: Draft, { machine, fault, repair }: StartRepairStep): boolean {
  const { now } = cluster;
  const { name, reason } = fault;
  const since = repair.drainsSince;
  if (since === undefined) {
    draft.act({ kind: 'recordStartRepair', repair: { ...repair, drainsSince: now }, reason });
    return false;
  }
  // A Docker that hangs stops no task, so its drain only gives Swarm the time to start the tasks on other machines.
  const hangs = fault.finding === 'hang';
  if (hangs && now - since >= LIMITS.drain) return true;
  const otherManager = cluster.swarm.agreeingManagers.find(({ instanceId }) => instanceId !== fault.instanceId);
  const via = hangs ? otherManager?.instanceId : undefined;
  return cluster
    .nodesOf(machine)
    .every((node) => drainBeforeLeaving(cluster, draft, node, { since, via, name, reason }));
}

/** Takes back a drain or a request for replacement that is no longer needed, and forgets a repair that is long over. */
function cleanUpRepair(cluster: Cluster, draft: Draft, { drainsSince, ...repair }: StartRepair): void {
  const { instanceId } = repair;
  if (drainsSince !== undefined) {
    draft.act({ kind: 'recordStartRepair', repair, reason: `no remedy is due for ${instanceId}` });
  } else if (isOrderObsolete(cluster, repair)) {
    draft.act({ kind: 'closeOrder', instanceId, reason: `${instanceId} starts tasks again, or has local data` });
  } else if (isRepairOver(cluster, repair)) {
    draft.act({ kind: 'forgetStartRepair', instanceId, reason: `the repair of ${instanceId} is over` });
  }
}

function isOrderObsolete(cluster: Cluster, { instanceId, tried }: StartRepair): boolean {
  const instance = cluster.instancesById.get(instanceId);
  const isOurs = tried !== undefined && cluster.records.orders?.get(instanceId)?.at === tried.at;
  if (!isOurs || instance?.state !== 'running' || isBeingRemoved(cluster, instance)) return false;
  return !hasProvenFault(cluster, instanceId) || findLocalDataOn(cluster, [instance]).length > 0;
}

/**
 * True if the record of a repair can be deleted. It stays while the machine or its replacement can't start tasks,
 * because otherwise the same repairs would begin again.
 */
function isRepairOver(cluster: Cluster, { instanceId, group, tried }: StartRepair): boolean {
  if (tried === undefined) return true;
  if (cluster.now - tried.at < LIMITS.remedyRemembered || hasProvenFault(cluster, instanceId)) return false;
  const successors = cluster.instances.filter(
    (instance) => instance.group === group && instance.launchedAt >= tried.at,
  );
  return tried.remedy !== 'replace' || !successors.some(({ id }) => hasProvenFault(cluster, id));
}
