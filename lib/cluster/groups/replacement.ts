import { hasStuckStateVolume } from '../aws-delays.ts';
import type { Cluster } from '../cluster.ts';
import { WORKER_SERVICES } from '../health/health.ts';
import { findFaultKeepingMachine } from '../health/shared-fault.ts';
import { isKeyTrusted } from '../launches/key-trials.ts';
import { LIMITS } from '../limits.ts';
import type { Machine } from '../machine.ts';
import { hasBegunOperation } from '../operations.ts';
import type { MachineOrder, Records } from '../records.ts';
import type { InstanceSeen } from '../seen/observation.ts';
import { hasProvenFault, isDrainedForRemedy } from '../starts/faults.ts';
import { hasFailedAmi } from '../trials/failed-amis.ts';
import { awaitsTrial, type Group, isLive, isOutdated } from './groups.ts';

interface Facts {
  readonly records: Records;
}

/** An instance with its group, even if the instance is about to be removed. */
type Member = Pick<Machine, 'group' | 'instance'>;

/** True if an operator has requested this operation (`replace` or `drain`) for the machine. */
export function hasMachineOrder({ records }: Facts, instanceId: string, what: MachineOrder['what']): boolean {
  return records.orders?.get(instanceId)?.what === what;
}

/** True if the machine must be replaced, now or after a pause. */
export function needsReplacement(cluster: Cluster, machine: Member): boolean {
  return isReplacementUrgent(cluster, machine.instance) || isOutdated(machine);
}

/**
 * True if an operator requested the replacement, if the machine can't free its EBS volume, or if the extra system
 * services that a worker gets from its flavors stay unhealthy. Such a machine is replaced even if it is unhealthy.
 */
export function isReplacementUrgent(cluster: Cluster, instance: InstanceSeen): boolean {
  return hasUrgentFault(cluster, instance) || hasUnhealthyServices(cluster, instance);
}

/** True if the machine is drained only because of changed settings or a person's request, and not for a repair. */
export function isDrainVoluntary(cluster: Cluster, instance: InstanceSeen): boolean {
  if (!isLive(instance) || hasStuckStateVolume(cluster, instance)) return false;
  if (isDrainedForRemedy(cluster, instance.id)) return false;
  return !isReplacementUrgent(cluster, instance) || cluster.healthy.has(instance.id);
}

/** True if nothing is wrong with the machine, so that its drain can wait for jobs, services and the load balancer. */
export function canDrainWait(cluster: Cluster, instance: InstanceSeen): boolean {
  const isReady = cluster
    .nodesOn(instance.id)
    .some(({ state, availability }) => state === 'ready' && availability !== 'drain');
  const hasFault = hasProvenFault(cluster, instance.id) || hasFailedAmi(cluster, instance);
  return isReady && !hasFault && isDrainVoluntary(cluster, instance);
}

function hasUrgentFault(cluster: Cluster, instance: InstanceSeen): boolean {
  return hasMachineOrder(cluster, instance.id, 'replace') || hasStuckStateVolume(cluster, instance);
}

function hasUnhealthyServices(cluster: Cluster, instance: InstanceSeen): boolean {
  const suspicion = cluster.records.suspicions.get(instance.id);
  if (suspicion?.symptom !== WORKER_SERVICES || cluster.now - suspicion.since < LIMITS.suspicion) return false;
  return cluster.workerHealth(instance).kind !== 'healthy';
}

/**
 * True if the machine must be replaced now. Outdated machines stay while the rollout is paused or a new AMI is tested,
 * and unhealthy ones stay if their replacements fail alike. While the declared configuration can't be built, only
 * repairs continue (Safety 38).
 */
export function isReplacementDue(cluster: Cluster, machine: Member): boolean {
  const { group, instance } = machine;
  if (!hasSuccessor(cluster, group)) return false;
  const mayRoll = group.pause === undefined && !awaitsTrial(group);
  const isWanted = (isOutdated(machine) && mayRoll) || hasMachineOrder(cluster, instance.id, 'replace');
  if (isWanted && !cluster.unbuildable?.has(group.name)) return true;
  if (hasStuckStateVolume(cluster, instance)) return true;
  return hasUnhealthyServices(cluster, instance) && findFaultKeepingMachine(cluster, machine) === undefined;
}

/**
 * True if the controller could launch a replacement for one of the group's machines. That needs a RunInstances request,
 * which it builds from the declared configuration, or else from the last configuration that worked.
 */
export function hasSuccessor({ unbuildable, committed }: Cluster, { name, version }: Group): boolean {
  return !unbuildable?.has(name) || version !== committed.version;
}

/** True if a started replacement should continue. Otherwise the controller puts the machine back to work. */
export function isBeingReplaced(cluster: Cluster, machine: Member): boolean {
  if (!hasBegunOperation(cluster, machine.instance.id, 'rolling') || !isReplacementDue(cluster, machine)) return false;
  return isKeyTrusted(cluster) || !isDrainVoluntary(cluster, machine.instance);
}

export function explainReplacement(cluster: Cluster, { instance }: Member): string {
  const { id, configHash } = instance;
  const order = cluster.records.orders?.get(id);
  if (order?.what === 'replace') return `${order.by} ordered its replacement: ${order.reason}`;
  if (hasStuckStateVolume(cluster, instance))
    return 'attaching or detaching its EBS volume hangs, and only a new machine frees the volume';
  if (hasUnhealthyServices(cluster, instance)) return 'the system services of its custom flavors are unhealthy';
  return `its configuration ${configHash} is outdated`;
}
