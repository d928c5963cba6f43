import type { Cluster } from '../../../cluster/cluster.ts';
import { isOutdated, sortedLogicalIdsOf } from '../../../cluster/groups/groups.ts';
import { isBeingReplaced } from '../../../cluster/groups/replacement.ts';
import { type Health, SERVICES_UNHEALTHY } from '../../../cluster/health/health.ts';
import { describeSharedFault, findFaultKeepingMachine } from '../../../cluster/health/shared-fault.ts';
import { LIMITS } from '../../../cluster/limits.ts';
import { type Machine, machineNameOf } from '../../../cluster/machine.ts';
import type { InstanceSeen } from '../../../cluster/seen/observation.ts';
import { machineCount } from '../../../spec/groups/groups.ts';
import type { Refusal } from '../disruption-budget.ts';
import type { Draft } from '../draft.ts';
import { isWithoutStateVolume } from '../launch/lost-state-volumes.ts';
import { askInTurn } from './ask-in-turn.ts';
import { planRepair } from './repair.ts';

/** Repairs machines outside the Swarm, with or without a quorum. */
export function planVanillaRepairs(cluster: Cluster, draft: Draft): void {
  const machines = cluster.machines.filter(({ group, isUsable }) => isUsable && group.spec.flavor === 'vanilla');
  askInTurn(cluster, draft, machines);
  for (const machine of machines) {
    const { instance } = machine;
    const health = cluster.healthOf(machine);
    if (health.kind === 'notAsked') draft.ask(instance.id);
    if (health.kind === 'healthy' && isBeingReplaced(cluster, machine)) continue;
    planRepair(cluster, draft, {
      name: machineNameOf(machine),
      instance,
      health,
      restart: () =>
        refuseForSharedFault(cluster, machine, 'restart') ?? refuseSecondRestart(cluster, draft, machine, health),
      replace: () =>
        refuseForSharedFault(cluster, machine, 'replace') ?? refuseSecondReplacement(cluster, draft, machine),
    });
  }
}

/**
 * Refuses to restart or replace a machine outside the Swarm whose services are unhealthy, if they also fail on a new
 * machine, because the cause then lies elsewhere. It still allows the first restart, and any repair of a machine with
 * an outdated configuration, because those may help.
 */
function refuseForSharedFault(cluster: Cluster, machine: Machine, remedy: 'restart' | 'replace'): Refusal | undefined {
  const { symptom = '', restartedAt } = cluster.records.suspicions.get(machine.instance.id) ?? {};
  if (!SERVICES_UNHEALTHY.has(symptom) || isOutdated(machine)) return undefined;
  if (remedy === 'restart' && restartedAt === undefined) return undefined;
  const fault = findFaultKeepingMachine(cluster, machine);
  return fault && { rule: 'shared-fault', reason: describeSharedFault(fault) };
}

/**
 * Refuses to restart a machine outside the Swarm while another machine of its group is restarting. That applies to
 * groups with fixed IP addresses, whose software may need a majority of its members. It also applies to a reboot for
 * unhealthy services, because something that those services need may be gone for all machines.
 */
function refuseSecondRestart(
  cluster: Cluster,
  draft: Draft,
  { group, instance }: Machine,
  health: Health,
): Refusal | undefined {
  const reboots = health.kind === 'broken' && health.remedies.includes('reboot');
  if (group.spec.allocation.kind === 'size' && !reboots) return undefined;
  const isRestarting = ({ id }: InstanceSeen): boolean => {
    const { restartedAt = 0 } = cluster.records.suspicions.get(id) ?? {};
    return (
      cluster.now - restartedAt < LIMITS.engine ||
      draft.dueActions.some(
        (candidate) =>
          (candidate.kind === 'restartEngine' || candidate.kind === 'rebootMachine') && candidate.instanceId === id,
      )
    );
  };
  const other = cluster.machines.find(
    (candidate) =>
      candidate.group === group && candidate.instance.id !== instance.id && isRestarting(candidate.instance),
  );
  return other && { rule: 'one-at-a-time', reason: `${machineNameOf(other)} is restarting` };
}

/** Allows only one replacement at a time, because a fault that breaks many machines would break the new ones too. */
function refuseSecondReplacement(cluster: Cluster, draft: Draft, { group, instance }: Machine): Refusal | undefined {
  if (draft.terminates) return { rule: 'one-at-a-time', reason: 'another machine is being replaced' };
  const members = cluster.machines.filter((candidate) => candidate.group === group);
  // The group's fixed IP addresses that have no machine. A missing machine blocks this replacement, unless its EBS
  // volume is lost: it gets a new volume only after the other machines are repaired, so each would wait for the other.
  const addressesWithoutMachine = sortedLogicalIdsOf(group.spec).filter((id) =>
    members.every(({ logicalId }) => logicalId !== id),
  );
  const expected =
    machineCount(group.spec) - addressesWithoutMachine.filter((id) => isWithoutStateVolume(cluster, id)).length;
  if (members.length < expected) return { rule: 'one-at-a-time', reason: `${group.name} already lacks a machine` };
  // Wait for another machine of the group that is still starting. That wait has a time limit, counted from the
  // machine's launch in EC2, so that a machine that never finishes its boot can't block other replacements.
  const startingMachine = members.find(
    (candidate) =>
      candidate.instance.id !== instance.id &&
      cluster.now - candidate.instance.launchedAt < LIMITS.wave &&
      cluster.healthOf(candidate).kind === 'starting',
  );
  if (startingMachine === undefined) return undefined;
  return { rule: 'one-at-a-time', reason: `${machineNameOf(startingMachine)} is still starting` };
}
