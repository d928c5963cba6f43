import { shortList } from '../../base/text/few.ts';
import { compareText } from '../../base/text/text-order.ts';
import type { CommittedSpec } from '../../spec/spec.ts';
import type { Records } from '../records.ts';
import { unreadableVolumes } from '../unreadable.ts';
import { listHomes } from './homes.ts';

type DeployedSpec = Pick<CommittedSpec, 'spec' | 'deployment'>;
type DiskRecords = Pick<Records, 'disks' | 'diskOrders' | 'unreadable'>;

/** A machine's fixed IP address (logical ID), with the volumes whose disks are attached there. */
export interface HomeInUse {
  readonly logicalId: string;
  readonly volumes: readonly string[];
}

/**
 * Lists the volumes whose disks belong to the machine with this fixed IP address, sorted, even if no service uses them.
 */
export function volumesAt({ disks }: DiskRecords, logicalId: string | undefined): readonly string[] {
  const here = [...(disks?.values() ?? [])].filter(({ home, diskId }) => home === logicalId && diskId !== undefined);
  return here.map(({ volume }) => volume).sort(compareText);
}

/**
 * Lists for each disk the fixed IP address of its machine, except for the disks of the given volumes. A disk that is
 * moving counts for both its old and its new machine.
 */
export function listTakenHomes({ disks, diskOrders }: DiskRecords, except: readonly string[]): readonly string[] {
  return [...(disks?.values() ?? [])]
    .filter(({ volume, state }) => state !== 'ended' && !except.includes(volume))
    .flatMap(({ volume, home }) => {
      const order = diskOrders?.get(volume);
      return [...new Set([home, order === undefined || order.what === 'release' ? home : order.home])];
    });
}

/**
 * Finds the machines with fixed IP addresses that have disks or are about to get some, and that a change of
 * `swarm.yaml` would remove or close to services.
 */
export function findLostHomes(before: DeployedSpec, after: DeployedSpec, records: DiskRecords): readonly HomeInUse[] {
  const staying = new Set(listHomes(after).map(({ logicalId }) => logicalId));
  const orders = [...(records.diskOrders?.values() ?? [])];
  return listHomes(before)
    .map(({ logicalId }) => {
      const incomingVolumes = orders.flatMap((order) =>
        'home' in order && order.home === logicalId ? [order.volume] : [],
      );
      // If a volume's record is unreadable, its disk may be on any machine, so it counts for each.
      const volumes = new Set([...volumesAt(records, logicalId), ...incomingVolumes, ...unreadableVolumes(records)]);
      return { logicalId, volumes: [...volumes].sort(compareText) };
    })
    .filter(({ logicalId, volumes }) => volumes.length > 0 && !staying.has(logicalId));
}

/** Says that a machine must stay because it has the disks of these volumes, and how to move them. */
export function describeHomeInUse(volumes: readonly string[]): string {
  return `it holds the disk of ${shortList(volumes)}; run "${formatVolumeMoveCommand(volumes)}" first`;
}

/** The command that moves these volumes' disks away from their machine. */
export function formatVolumeMoveCommand([only, ...others]: readonly string[]): string {
  return `everswarm volumes move ${only !== undefined && others.length === 0 ? only : 'NAME'} IP_ADDRESS`;
}
