import type { Cluster } from '../../../cluster/cluster.ts';
import { type Disk, listDisksTaggedWithVolume } from '../../../cluster/disks/disks.ts';
import { listHomes } from '../../../cluster/disks/homes.ts';
import { DISK_LIMITS, type DiskWish } from '../../../cluster/disks/labels.ts';
import type { DiskRecord } from '../../../cluster/disks/records.ts';
import type { EbsVolumeSeen } from '../../../cluster/seen/observation.ts';
import { until } from '../../../cluster/waits/wait-kinds.ts';
import { DEVICES, findAttachedMachine, isInOutage, SEE_HEALTH } from './attachments.ts';
import { chooseReserveNameStep } from './reserve.ts';
import { actionStep, holdStep, type NextDiskStep, recordStep, waitStep } from './steps.ts';

/** The record of a volume that has no disk yet. */
export function createDiskRecord({ now }: Cluster, { volume, home, sizeGiB }: Omit<DiskWish, 'diskId'>): DiskRecord {
  return { volume, home, sizeGiB, since: now, state: 'wanted' };
}

/**
 * Records a disk that is attached to one of our machines but missing in the DynamoDB table, because the table was lost
 * or comes from a backup. Only the attachment counts as proof, because everybody with `ec2:CreateTags` can set tags.
 */
export function chooseAdoptAttachedStep(
  cluster: Cluster,
  volume: string,
  disk: Disk | undefined,
): NextDiskStep | undefined {
  const record = disk?.record;
  if (record?.change !== undefined || findAttachedMachine(cluster, disk?.seen) !== undefined) return undefined;
  const recordedDiskIds = [record?.diskId, ...(record?.former ?? [])];
  const [attachedDisk, ...others] = listDisksTaggedWithVolume(cluster, volume)
    .filter(({ id, mark }) => mark === undefined && !recordedDiskIds.includes(id))
    // Accept only the device names that the controller gives to disks. A machine's root volume is attached too, and
    // could be given the volume's tags, but it has another device name.
    .filter(
      (candidate) =>
        findAttachedMachine(cluster, candidate)?.logicalId !== undefined && DEVICES.includes(candidate.device ?? ''),
    );
  const home = findAttachedMachine(cluster, attachedDisk)?.logicalId;
  if (attachedDisk === undefined || home === undefined || others.length > 0) return undefined;
  const why = `its disk ${attachedDisk.id} is attached to ${home}`;
  return recordStep({ ...createRecordForExistingDisk(cluster, attachedDisk, { volume, home }), isReserved: true }, why);
}

function createRecordForExistingDisk(
  cluster: Cluster,
  seen: EbsVolumeSeen,
  place: Pick<DiskWish, 'volume' | 'home'>,
): DiskRecord {
  return {
    ...createDiskRecord(cluster, { ...place, sizeGiB: seen.disk?.sizeGiB ?? 0 }),
    state: 'used',
    diskId: seen.id,
  };
}

/**
 * Chooses the first step for a volume that a service asks for, and that has no disk on record.
 * @param currentRecord the volume's record, or what is known about a volume without a record
 */
export function chooseRecordRequestStep(
  cluster: Cluster,
  requestedDisk: DiskWish,
  currentRecord: Partial<DiskRecord>,
): NextDiskStep | undefined {
  const { volume, home } = requestedDisk;
  const diskNamedByService = listDisksTaggedWithVolume(cluster, volume).find(
    ({ id, mark }) => id === requestedDisk.diskId && mark === undefined,
  );
  if (
    currentRecord.home === home &&
    currentRecord.sizeGiB === requestedDisk.sizeGiB &&
    diskNamedByService === undefined
  )
    return undefined;
  const others = cluster.disks.filter((candidate) => candidate.volume !== volume);
  if (!listHomes(cluster.committed).some(({ logicalId }) => logicalId === home)) {
    const problem = 'that is not the IP address of a machine with `logicalIds` that runs services';
    return holdStep(`a service asks for a disk at ${home}, but ${problem}. Deploy it again`);
  }
  if (others.length >= DISK_LIMITS.inCluster) {
    return holdStep(
      `the cluster has ${DISK_LIMITS.inCluster} disks already. ` +
        'Delete one that you no longer need with `everswarm volumes delete`',
    );
  }
  if (diskNamedByService !== undefined)
    return recordStep(
      createRecordForExistingDisk(cluster, diskNamedByService, requestedDisk),
      `a service names ${diskNamedByService.id}`,
    );
  const { isReserved, isLost } = currentRecord;
  return recordStep({ ...createDiskRecord(cluster, requestedDisk), isReserved, isLost }, 'a service asks for a disk');
}

/**
 * Chooses the next step towards a volume's first disk. The volume gets no empty disk while its data may be elsewhere:
 * on another disk, in a local Docker volume, or in a backup.
 */
export function chooseFirstDiskStep(cluster: Cluster, { volume, record, home }: Disk): NextDiskStep {
  if (home === undefined) {
    // Advise how to give the volume another machine. In the state `blank`, its empty disk may already exist, so a
    // deployment can no longer change its machine, and only `everswarm volumes move` can.
    const remedy = record.state === 'blank' ? `Run \`everswarm volumes move ${volume} IP_ADDRESS\`` : 'Deploy it again';
    return holdStep(`the volume's machine ${record.home} no longer runs services. ${remedy}`);
  }
  if (record.state === 'blank') return chooseCreateDiskStep(cluster, { zone: home.zone, sizeGiB: record.sizeGiB });
  return (
    holdForOtherDisk(cluster, volume) ??
    (record.isReserved === true
      ? actionStep(until('backupsChecked'), { kind: 'allowDisk' })
      : chooseReserveNameStep(cluster, 'keep'))
  );
}

/**
 * Refuses a volume an empty disk while EC2 has another disk with its name. @returns `undefined` if there is no such
 * disk
 */
export function holdForOtherDisk(cluster: Cluster, volume: string): NextDiskStep | undefined {
  const [other] = listDisksTaggedWithVolume(cluster, volume);
  if (other === undefined) return undefined;
  const use = `\`everswarm volumes restore ${volume} --disk ${other.id}\``;
  const remedy = `To use it, run ${use}. To begin without its data, run \`everswarm volumes delete ${volume}\``;
  return holdStep(`the disk ${other.id} has its name, so the volume gets no empty disk. ${remedy}`);
}

export function chooseCreateDiskStep(
  cluster: Cluster,
  disk: { readonly zone: string; readonly sizeGiB: number; readonly snapshotId?: string; readonly copyOf?: string },
): NextDiskStep {
  const what =
    disk.snapshotId === undefined ? until('diskCreated', disk.zone) : until('diskRestored', disk.snapshotId, disk.zone);
  return isInOutage(cluster, disk.zone)
    ? waitStep(what, SEE_HEALTH)
    : actionStep(what, { kind: 'createDisk', ...disk });
}
