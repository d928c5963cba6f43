import type { Cluster } from '../../../cluster/cluster.ts';
import { liveMachineAt } from '../../../cluster/disks/disks.ts';
import type { DiskRecord } from '../../../cluster/disks/records.ts';
import { isLive, ownEntry, sortedLogicalIdsOf } from '../../../cluster/groups/groups.ts';
import { hasOnlyUnhealthyFlavors } from '../../../cluster/health/health.ts';
import { until, type WaitReason } from '../../../cluster/waits/wait-kinds.ts';
import type { NameReservation } from './actions.ts';
import { SEE_STATUS } from './attachments.ts';
import { type NextDiskStep, RETRY_AFTER, SHARE_OF_WAIT, waitStep } from './steps.ts';

const RESERVATION_WAITS: Readonly<Record<NameReservation, WaitReason>> = {
  keep: until('nameReserved'),
  aside: until('localVolumeSetAside'),
  free: until('nameReleased'),
};

/**
 * A machine that may have a local Docker volume with the name that a disk is about to get. A fixed IP address (logical
 * ID) whose machine is missing counts too, because its EBS volume may hold such a Docker volume.
 */
interface Holder {
  /** The machine's instance id, or its fixed IP address if the machine is missing. */
  readonly name: string;
  readonly logicalId: string | undefined;
  readonly isWorker: boolean;
  readonly works: boolean;
}

function listPossibleHolders(cluster: Cluster): readonly Holder[] {
  const { groups, instances, committed, allManagers, machines, healthy } = cluster;
  const holder = (name: string, logicalId: string | undefined, works: boolean): Holder => {
    return { name, logicalId, works, isWorker: !allManagers.some((candidate) => candidate.logicalId === logicalId) };
  };
  // Broken machines are not asked, because a command that hangs would delay their repair. A worker on which only the
  // flavors are unhealthy is asked, because the controller keeps that worker until its local data has got a disk.
  const brokenMachines = machines.filter(
    (machine) => !healthy.has(machine.instance.id) && !hasOnlyUnhealthyFlavors(cluster.healthOf(machine)),
  );
  const broken = new Set(brokenMachines.map(({ instance }) => instance.id));
  return [
    ...groups
      .flatMap(({ spec }) => (spec.flavor === 'vanilla' ? [] : sortedLogicalIdsOf(spec)))
      .filter((logicalId) => liveMachineAt(cluster, logicalId) === undefined)
      .map((logicalId) => holder(logicalId, logicalId, false)),
    ...instances
      .filter(
        (candidate) =>
          isLive(candidate) && ownEntry(committed.spec.groups, candidate.group ?? '')?.flavor !== 'vanilla',
      )
      .map((candidate) =>
        holder(
          candidate.id,
          candidate.logicalId,
          candidate.state === 'running' && candidate.untagged !== true && !broken.has(candidate.id),
        ),
      ),
  ];
}

/**
 * Asks all machines to reserve a volume's name for its disk or to release it, or waits for a machine that can't answer.
 * @param isWaived says whether the volume may continue without that machine's consent
 */
function chooseAskMachinesStep(
  cluster: Cluster,
  how: NameReservation,
  isWaived?: (holder: Holder) => boolean,
): NextDiskStep {
  const holders = listPossibleHolders(cluster);
  const absent = holders.find((candidate) => !candidate.works && isWaived?.(candidate) !== true);
  if (absent !== undefined) return waitStep(until('possibleHolderWorking', absent.name), SEE_STATUS);
  const asked = holders.filter(({ works }) => works);
  const names = (fits: (holder: Holder) => boolean) => asked.filter(fits).map(({ name }) => name);
  const on = { machines: names(() => true), workers: names(({ isWorker }) => isWorker) };
  const waives = isWaived && { workers: names(isWaived), isPartial: asked.length < holders.length };
  return { next: 'reserve', what: RESERVATION_WAITS[how], how, on, waives };
}

/** Has all machines reserve the volume's name, so that Docker creates no local volume with it, or release the name. */
export function chooseReserveNameStep(cluster: Cluster, how: NameReservation): NextDiskStep {
  return chooseAskMachinesStep(cluster, how);
}

/**
 * Renames local volumes whose data a person has given up. Of the workers, only the one that gets the disk must confirm
 * that, so that another worker can't block the disk (Safety 17).
 */
export function chooseGiveUpLocalStep(cluster: Cluster, machineAddress: string): NextDiskStep {
  return chooseAskMachinesStep(cluster, 'aside', ({ isWorker, logicalId }) => isWorker && logicalId !== machineAddress);
}

/**
 * True if no local Docker volume can stand in the way of the volume's disk: all machines have reserved the volume's
 * name for the disk, or a person's request has waived the consent of some workers.
 */
export function isVolumeNameCleared({ isReserved, waiver }: DiskRecord): boolean {
  return isReserved === true || waiver !== undefined;
}

/**
 * Asks those workers again to reserve a volume's name that were skipped the first time, because they refused or didn't
 * work. An honest worker then renames its local Docker volume of that name as soon as it can. The volume's disk doesn't
 * wait for their answers.
 */
export function chooseAskWorkersAgainStep(cluster: Cluster, { waiver }: DiskRecord): NextDiskStep | undefined {
  if (waiver === undefined) return undefined;
  const pause = Math.max(RETRY_AFTER, (waiver.askedAt - waiver.since) * SHARE_OF_WAIT);
  if (Math.abs(cluster.now - waiver.askedAt) < pause || !listPossibleHolders(cluster).every(({ works }) => works))
    return undefined;
  return chooseAskMachinesStep(cluster, 'aside', ({ isWorker }) => isWorker);
}
