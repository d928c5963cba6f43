import { type Cluster, hasQuorum } from '../../../cluster/cluster.ts';
import { findCheckedOutage, findOutageConsent, isOnlyManager } from '../../../cluster/groups/only-manager.ts';
import { isBeingReplaced } from '../../../cluster/groups/replacement.ts';
import { LIMITS } from '../../../cluster/limits.ts';
import { type Machine, machineNameOf } from '../../../cluster/machine.ts';
import type { Operation } from '../../../cluster/records.ts';
import type { Draft } from '../draft.ts';

/** Deletes the records of work on healthy machines, such as a replacement or removal, that is no longer under way. */
export function endOperations(cluster: Cluster, draft: Draft): void {
  const former = cluster.allManagers.filter(({ declared, health }) => !declared && health.kind === 'healthy');
  const working = [
    ...cluster.machines.filter(({ instance }) => cluster.healthy.has(instance.id)),
    ...former.flatMap(({ machine }) => machine ?? []),
  ];
  for (const machine of working) {
    const instanceId = machine.instance.id;
    const operation = cluster.records.operations.get(instanceId);
    if (operation === undefined || isUnderWay(cluster, machine, operation)) continue;
    const reason = `${machineNameOf(machine)} is healthy and no longer ${DOING[operation.kind]}`;
    draft.act({ kind: 'endOperation', instanceId, reason });
  }
}

const DOING: Readonly<Record<Operation['kind'], string>> = {
  leaving: 'being removed',
  rolling: 'being replaced',
  'handed-over': 'handing over its leadership',
  settings: 'getting new engine labels',
};

function isUnderWay(cluster: Cluster, machine: Machine, { kind, since }: Operation): boolean {
  switch (kind) {
    case 'leaving':
      return !machine.declared;
    case 'rolling':
      return continuesReplacement(cluster, machine);
    case 'handed-over':
      return cluster.now - since < LIMITS.handedOver;
    case 'settings':
      // Always keep the record that a machine is getting new engine labels. `planEngineLabels` deletes that record
      // itself, once the node shows the new labels.
      return true;
  }
}

/**
 * Says whether a replacement that has started continues. A manager's replacement continues only while all other managers
 * are healthy. Otherwise the manager must work again as soon as possible. A manager that is no longer declared is removed
 * later instead.
 */
export function continuesReplacement(cluster: Cluster, machine: Machine): boolean {
  if (!isBeingReplaced(cluster, machine)) return false;
  if (machine.group.spec.flavor !== 'swarm-manager') return true;
  const mustStay =
    findOutageConsent(cluster, machine) === undefined || findCheckedOutage(cluster, machine)?.problem !== undefined;
  if (isOnlyManager(machine.group.spec) && mustStay) return false;
  const others = cluster.allManagers.filter(({ logicalId }) => logicalId !== machine.logicalId);
  return machine.declared && hasQuorum(cluster) && others.every(({ health }) => health.kind === 'healthy');
}
