import type { Cluster } from '../cluster.ts';
import type { Machine } from '../machine.ts';
import type { EbsVolumeSeen, InstanceSeen, InterfaceSeen } from '../seen/observation.ts';
import { findAttachment } from '../state-volumes/attachment.ts';
import { type Group, isLive, slotOfLogicalId, sortedLogicalIdsOf } from './groups.ts';

/** What EC2 shows of the machine, network interface and EBS volume that belong to a fixed IP address (logical ID). */
export type LogicalIdState =
  /** The network interface or the EBS volume of this fixed IP address is unusable. */
  | { readonly kind: 'unusable'; readonly reason: string }
  /** Several running machines were launched for the same fixed IP address. */
  | { readonly kind: 'contested'; readonly machines: readonly InstanceSeen[] }
  | { readonly kind: 'without-volume'; readonly zone: string; readonly stale: boolean }
  /** The machine was launched for an EBS volume that is lost, so it waits forever and can never work. */
  | { readonly kind: 'stranded'; readonly instance: InstanceSeen; readonly volume: EbsVolumeSeen }
  | { readonly kind: 'occupied'; readonly instance: InstanceSeen; readonly volume: EbsVolumeSeen }
  | {
      readonly kind: 'vacant';
      /** The earlier machines with this fixed IP address, which are shutting down or gone. */
      readonly machines: readonly InstanceSeen[];
      readonly networkInterface: InterfaceSeen;
      readonly volume: EbsVolumeSeen;
    };

export function findLogicalIdState(cluster: Cluster, logicalId: string): LogicalIdState {
  const attachment = findAttachment(cluster, logicalId);
  if (typeof attachment === 'string') return { kind: 'unusable', reason: attachment };
  const machines = cluster.instances.filter((instance) => instance.logicalId === logicalId);
  const live = machines.filter(isLive);
  const [instance] = live;
  if (live.length > 1) return { kind: 'contested', machines: live };
  const { networkInterface, volume, stale } = attachment;
  if (volume === undefined) return { kind: 'without-volume', zone: networkInterface.zone, stale };
  if (instance === undefined) return { kind: 'vacant', machines, networkInterface, volume };
  return { kind: waitsForOtherVolume(cluster, instance, volume) ? 'stranded' : 'occupied', instance, volume };
}

/** The running or starting machine with a fixed IP address, or else one that is stopped or shutting down. */
export function machineAt({ instances }: Pick<Cluster, 'instances'>, logicalId: string): InstanceSeen | undefined {
  const machines = instances.filter(
    (candidate) => candidate.logicalId === logicalId && candidate.state !== 'terminated',
  );
  return machines.find(isLive) ?? machines[0];
}

/** True if the machine was launched for a different EBS volume than the one that belongs to its IP address now. */
export function waitsForOtherVolume({ records }: Cluster, machine: InstanceSeen, volume: EbsVolumeSeen): boolean {
  if (volume.attachedTo === machine.id) return false;
  const record = records.launches.get(slotOfLogicalId(volume.logicalId ?? ''));
  const placement = record?.request.placement;
  if (placement?.kind !== 'interface' || placement.volumeId === undefined) return false;
  return record?.instanceIds.includes(machine.id) === true && placement.volumeId !== volume.id;
}

/** The fixed IP addresses that a group declares, and those of former managers that the Swarm still needs. */
export function listNeededLogicalIds(cluster: Cluster, group: Group): readonly string[] {
  return [...sortedLogicalIdsOf(group.spec), ...listNeededFormerIds(cluster, group)];
}

/**
 * Lists the IP addresses of the managers that `swarm.yaml` no longer declares, but that the Swarm still needs. They
 * keep working until the controller removes them. Without a quorum, the controller even launches missing ones again,
 * because the Swarm may need their votes.
 */
function listNeededFormerIds(cluster: Cluster, group: Group): readonly string[] {
  if (group.spec.flavor !== 'swarm-manager') return [];
  const { formerIds, records, instances, swarm } = cluster;
  return formerIds.filter((logicalId) => {
    if (records.launches.get(slotOfLogicalId(logicalId))?.group !== group.name) return false;
    const attachment = findAttachment(cluster, logicalId);
    if (typeof attachment === 'string' || attachment.volume === undefined) return false;
    const hasLiveMachine = instances.some((candidate) => candidate.logicalId === logicalId && isLive(candidate));
    return hasLiveMachine || (attachment.volume.mark === undefined && swarm.kind === 'noQuorum');
  });
}

export function machinesAtLogicalIds(cluster: Cluster): readonly Machine[] {
  return cluster.groups.flatMap((group) => {
    const declaredIds = sortedLogicalIdsOf(group.spec);
    return listNeededLogicalIds(cluster, group).flatMap((logicalId): Machine[] => {
      const addressState = findLogicalIdState(cluster, logicalId);
      if (addressState.kind !== 'occupied') return [];
      const { instance, volume } = addressState;
      // The machine is usable once it runs and has its EBS volume. A volume in the state `detaching` or `busy` still
      // counts, because the machine works with a mounted volume while AWS waits to detach it.
      const isComplete =
        instance.state === 'running' && volume.attachedTo === instance.id && volume.attachment !== 'attaching';
      return [{ logicalId, group, instance, isUsable: isComplete, declared: declaredIds.includes(logicalId) }];
    });
  });
}
