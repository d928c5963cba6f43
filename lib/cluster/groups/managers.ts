import type { Cluster } from '../cluster.ts';
import { type Health, judgeMachineInZoneOutage } from '../health/health.ts';
import { judgeManagerHealth } from '../health/manager-health.ts';
import { withStatusChecks } from '../health/status-checks.ts';
import type { Machine } from '../machine.ts';
import { isMemberOf } from '../swarm/node-owner.ts';
import { until } from '../waits/wait-kinds.ts';
import { slotOfLogicalId, sortedLogicalIdsOf } from './groups.ts';

export interface Manager {
  readonly logicalId: string;
  /** False if `swarm.yaml` no longer declares the manager. It still votes until the controller has removed it. */
  readonly declared: boolean;
  /** The manager's machine, or `undefined` if no usable machine has the manager's IP address. */
  readonly machine: Machine | undefined;
  readonly health: Health;
}

/**
 * Lists every declared manager with its health, sorted by IP address. Managers that are no longer declared follow, as
 * long as they have a machine and may vote.
 */
export function listAllManagers(cluster: Cluster): readonly Manager[] {
  const { swarm, atLogicalIds } = cluster;
  const mayVote = (logicalId: string) =>
    swarm.kind !== 'quorum' || swarm.voters.some((node) => isMemberOf(node, logicalId));
  const byId = new Map(atLogicalIds.map((machine) => [machine.logicalId, machine]));
  const former = atLogicalIds.filter(({ declared }) => !declared);
  return cluster.groups
    .filter((group) => group.spec.flavor === 'swarm-manager')
    .flatMap((group) => [
      ...sortedLogicalIdsOf(group.spec).map((logicalId) => ({ logicalId, declared: true })),
      ...former.flatMap(({ logicalId, group: { name } }) =>
        name === group.name && logicalId !== undefined && mayVote(logicalId) ? [{ logicalId, declared: false }] : [],
      ),
    ])
    .map(({ logicalId, declared }): Manager => {
      const machine = byId.get(logicalId);
      const manager = { logicalId, declared, machine };
      if (machine === undefined) return { ...manager, health: { kind: 'starting', awaits: until('machineLaunched') } };
      if (machine.instance.state === 'unknown')
        return { ...manager, health: judgeMachineInZoneOutage(machine.instance) };
      if (!machine.isUsable) return { ...manager, health: { kind: 'starting', awaits: until('stateVolumeReady') } };
      return {
        ...manager,
        health: withStatusChecks(cluster, machine.instance, judgeManagerHealth(cluster, logicalId, machine.instance)),
      };
    });
}

/** The fixed IP addresses (logical IDs) of the managers, sorted. */
export interface ManagerIds {
  readonly declared: ReadonlySet<string>;
  /** The declared managers and the former ones, whose EBS volumes still hold state of the Swarm. */
  readonly all: ReadonlySet<string>;
}

export function collectManagerIds({ groups, formerIds, records }: Cluster): ManagerIds {
  const managerGroups = groups.filter(({ spec }) => spec.flavor === 'swarm-manager');
  const names = new Set(managerGroups.map(({ name }) => name));
  const declared = new Set(managerGroups.flatMap(({ spec }) => sortedLogicalIdsOf(spec)));
  const dropped = formerIds.filter((id) => {
    const launch = records.launches.get(slotOfLogicalId(id));
    return launch !== undefined && names.has(launch.group);
  });
  return { declared, all: new Set([...declared, ...dropped]) };
}
