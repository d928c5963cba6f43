import { compareText } from '../../base/text/text-order.ts';
import type { Cluster } from '../cluster.ts';
import { isLive } from '../groups/groups.ts';
import { isVolumePresent } from '../seen/is-there.ts';
import type { EbsVolumeSeen, InstanceSeen } from '../seen/observation.ts';
import type { DiskLink } from '../seen/volume-use-seen.ts';
import { type Home, listHomes } from './homes.ts';
import type { DiskOrder, DiskRecord } from './records.ts';

/** A Docker volume that has or gets an EBS disk, with all that the controller currently knows about it. */
export interface Disk {
  readonly volume: string;
  readonly record: DiskRecord;
  /** An operator's pending request for the volume, such as a move or a restore. `undefined` if there is none. */
  readonly order: DiskOrder | undefined;
  /** The recorded disk as EC2 lists it, or `undefined` if there is no disk yet or EC2 doesn't list it. */
  readonly seen: EbsVolumeSeen | undefined;
  /**
   * The place of the disk: the fixed IP address whose machine gets it. `undefined` if `swarm.yaml` no longer declares
   * that address, or keeps services off its machine.
   */
  readonly home: Home | undefined;
  /** The running or starting machine that the disk should be attached to. */
  readonly machine: InstanceSeen | undefined;
  /** Set if the disk's machine has just reported that it makes this disk available to Docker. */
  readonly link: DiskLink | undefined;
}

/** Lists the volumes that have a disk record, sorted by name. */
export function listDisks(cluster: Cluster): readonly Disk[] {
  const { disks, diskOrders } = cluster.records;
  if (disks === undefined || disks.size === 0) return [];
  const machinesByAddress = new Map(listHomes(cluster.committed).map((home) => [home.logicalId, home]));
  return [...disks.values()]
    .sort((a, b) => compareText(a.volume, b.volume))
    .map((record) => {
      const { volume, diskId } = record;
      const order = diskOrders?.get(volume);
      const machine = liveMachineAt(cluster, record.home);
      return {
        volume,
        record,
        order: order?.at === record.doneOrder ? undefined : order,
        seen: diskById(cluster, diskId),
        home: machinesByAddress.get(record.home),
        machine,
        link: offeredDisksOn(cluster, machine?.id)?.find(
          (offered) => offered.volume === volume && offered.diskId === diskId,
        ),
      };
    });
}

export function diskById({ diskVolumes }: Cluster, diskId: string | undefined): EbsVolumeSeen | undefined {
  return diskVolumes.find((disk) => disk.id === diskId && isVolumePresent(disk));
}

/** Lists every disk whose tag names this volume, no matter who set the tag. */
export function listDisksTaggedWithVolume({ diskVolumes }: Cluster, volume: string): readonly EbsVolumeSeen[] {
  return diskVolumes.filter((ebsVolume) => ebsVolume.disk?.volume === volume && isVolumePresent(ebsVolume));
}

/** The running or starting machine with a fixed IP address, or `undefined` if there is none or there are several. */
export function liveMachineAt({ instances }: Cluster, logicalId: string): InstanceSeen | undefined {
  const live = instances.filter((instance) => instance.logicalId === logicalId && isLive(instance));
  return live.length === 1 ? live[0] : undefined;
}

/** The disks that a machine makes available to Docker, or `undefined` if it has not answered the current check. */
export function offeredDisksOn(cluster: Cluster, instanceId: string | undefined): readonly DiskLink[] | undefined {
  const answer = instanceId === undefined ? undefined : cluster.answerOf(instanceId);
  return answer?.kind === 'answered' ? (answer.probe.disks ?? []) : undefined;
}

/** The name under which a volume appears in the controller's status and events, such as `volume shop_data`. */
export function volumeSubject(volume: string): string {
  return `volume ${volume}`;
}

export function isVolumeSubject(subject: string): boolean {
  return subject.startsWith(volumeSubject(''));
}
