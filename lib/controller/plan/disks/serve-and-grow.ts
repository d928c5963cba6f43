import type { Cluster } from '../../../cluster/cluster.ts';
import { measureStrandedTime } from '../../../cluster/disks/absent-homes.ts';
import { type Disk, diskById } from '../../../cluster/disks/disks.ts';
import { judgeDiskOffer } from '../../../cluster/disks/offer.ts';
import type { DiskRecord } from '../../../cluster/disks/records.ts';
import type { EbsVolumeSeen, InstanceSeen } from '../../../cluster/seen/observation.ts';
import { until, type WaitReason } from '../../../cluster/waits/wait-kinds.ts';
import { chooseAttachStep, chooseDetachStep, findAttachedMachine, isInOutage, SEE_STATUS } from './attachments.ts';
import { actionStep, holdStep, type NextDiskStep, recordStep, waitStep } from './steps.ts';
import { isAtOnlyManager, SEE_OTHER_ZONE } from './stranded.ts';

/**
 * Chooses the next step that makes a volume's disk usable for Docker on the volume's machine: attach the disk, detach a
 * previous disk, and mount the disk.
 * @returns `undefined` once the disk is mounted
 */
export function chooseServeDiskStep(cluster: Cluster, disk: Disk): NextDiskStep | undefined {
  const { record, seen, machine, link } = disk;
  if (seen === undefined || seen.state === 'error') return chooseMissingDiskStep(record, seen);
  const held = holdUnattachable(cluster, disk, seen);
  if (held !== undefined) return held;
  if (machine === undefined) return waitStep(until('homeHasMachine', record.home), SEE_STATUS);
  const earlierStep = chooseAttachStep(cluster, seen, machine) ?? chooseDetachFormerStep(cluster, record, machine);
  if (earlierStep !== undefined) return earlierStep;
  if (judgeDiskOffer(cluster, disk) === 'unknown') return { next: 'unknown', machine };
  if (link === undefined) return chooseMountStep(cluster, machine, until('diskMounted', machine.id));
  return record.state === 'blank' ? recordStep({ ...record, state: 'used' }, 'its disk is formatted') : undefined;
}

/**
 * Reports why a volume's disk can't or mustn't be attached to the volume's machine. Returns `undefined` if it may be.
 */
function holdUnattachable(cluster: Cluster, disk: Disk, seen: EbsVolumeSeen): NextDiskStep | undefined {
  const { volume, record, home } = disk;
  const move = `\`everswarm volumes move ${volume} IP_ADDRESS`;
  if (isInOutage(cluster, seen.zone)) {
    const problem = `the volume's disk is in ${seen.zone}, which has an outage`;
    if (measureStrandedTime(cluster, disk) !== undefined) return holdStep(problem);
    const way = isAtOnlyManager(cluster, disk) ? SEE_OTHER_ZONE : `${move} --from-backup\``;
    return holdStep(`${problem}. To run its services elsewhere: ${way}`);
  }
  if (home === undefined) return holdStep(`the volume's machine ${record.home} no longer runs services. Run ${move}\``);
  if (home.zone !== seen.zone)
    return holdStep(`the volume's disk is in ${seen.zone}, and its machine is in another zone. Run ${move}\``);
  // If the DynamoDB table was restored from a backup, it can name a disk that the volume has stopped using since.
  if (seen.mark !== undefined && findAttachedMachine(cluster, seen) === undefined) {
    const remedy = `Choose its disk with \`everswarm volumes restore ${volume} --disk <id>\``;
    return holdStep(
      `the volume's disk ${seen.id} has the tag ${seen.mark}, so another disk may have newer data. ${remedy}`,
    );
  }
  return undefined;
}

/**
 * Decides what to do for a volume whose disk is missing or damaged. It never gets an empty disk instead (Safety 21).
 * EC2 lists a new disk late, so the controller at first only waits for a missing disk.
 */
export function chooseMissingDiskStep({ volume, diskId }: DiskRecord, seen: EbsVolumeSeen | undefined): NextDiskStep {
  const restore = `run \`everswarm volumes restore ${volume}\``;
  if (seen !== undefined) return holdStep(`EC2 reports its disk ${seen.id} in state "error"; ${restore}`);
  return waitStep(until('diskListed', String(diskId)), `restore its tags; if it was deleted, ${restore}`);
}

function chooseMountStep(cluster: Cluster, { id }: InstanceSeen, what: WaitReason): NextDiskStep {
  const answer = cluster.answerOf(id);
  if (answer?.kind !== 'answered') return waitStep(what, SEE_STATUS);
  const { engine, boot } = answer.probe;
  // Mount the disk even while the machine boots, before Docker starts. Otherwise the first task fails, and Swarm waits
  // before the next one.
  if (engine.state === 'up' || boot.state === 'running') return { next: 'link', what, instanceId: id };
  // A person must act here, because the controller doesn't restart a worker's hanging Docker daemon while its node is
  // ready.
  return waitStep(what, 'its engine does not answer. If this lasts, run `systemctl restart docker` there');
}

/** Detaches a volume's previous disk from the machine, because Docker would keep using it while it is mounted there. */
function chooseDetachFormerStep(
  cluster: Cluster,
  { former = [] }: DiskRecord,
  machine: InstanceSeen,
): NextDiskStep | undefined {
  const attachedFormerDisk = former
    .map((id) => diskById(cluster, id))
    .find((candidate) => candidate?.attachedTo === machine.id);
  return attachedFormerDisk && chooseDetachStep(cluster, attachedFormerDisk);
}

/**
 * Chooses the next step for the disks that a volume no longer uses: tag each as `stale`, detach it, and remove it from
 * the volume's record. A disk stays in the record while EC2 doesn't list it, or its zone or machine can't be reached.
 */
export function chooseRetireFormerStep(cluster: Cluster, record: DiskRecord): NextDiskStep | undefined {
  for (const id of record.former ?? []) {
    const seen = diskById(cluster, id);
    // Keep a previous disk in the record if EC2 doesn't list it, because it may only have lost its tags. If it is still
    // attached, it would otherwise be mistaken for the volume's newest disk later.
    if (seen === undefined || isInOutage(cluster, seen.zone)) continue;
    if (seen.mark !== 'stale') {
      return actionStep(until('diskTagged', id, 'stale'), { kind: 'markDisk', diskId: id, mark: 'stale' });
    }
    const holder = findAttachedMachine(cluster, seen);
    if (holder !== undefined) {
      if (cluster.answerOf(holder.id)?.kind === 'answered') return chooseDetachStep(cluster, seen);
      continue;
    }
    return recordStep(
      { ...record, former: record.former?.filter((candidate) => candidate !== id) },
      `${id} is no longer used`,
    );
  }
  return undefined;
}

/** The next step for a volume that works: remove a leftover tag from its disk, or grow the disk to the wanted size. */
export function chooseAdjustDiskStep(
  cluster: Cluster,
  { record, seen, machine, link }: Disk,
  wantedGiB: number,
): NextDiskStep | undefined {
  if (seen === undefined || machine === undefined || link === undefined) return undefined;
  const diskId = seen.id;
  if (seen.mark !== undefined)
    return actionStep(until('diskUntagged', diskId), { kind: 'markDisk', diskId, mark: undefined });
  const present = seen.disk?.sizeGiB ?? 0;
  const sizeGiB = Math.max(record.sizeGiB, wantedGiB, present);
  if (sizeGiB > record.sizeGiB) return recordStep({ ...record, sizeGiB }, `its size is ${sizeGiB} GiB`);
  if (present < sizeGiB) return actionStep(until('diskGrown', String(sizeGiB)), { kind: 'growDisk', diskId });
  return link.sizeGiB < present
    ? chooseMountStep(cluster, machine, until('fileSystemGrown', String(present)))
    : undefined;
}
