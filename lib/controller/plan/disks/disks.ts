import { compareText } from '../../../base/text/text-order.ts';
import { type Cluster, hasQuorum } from '../../../cluster/cluster.ts';
import { type Disk, diskById } from '../../../cluster/disks/disks.ts';
import type { DiskWish } from '../../../cluster/disks/labels.ts';
import type { DiskOrder } from '../../../cluster/disks/records.ts';
import { findVolumeUse } from '../../../cluster/disks/volume-use.ts';
import { LIMITS } from '../../../cluster/limits.ts';
import type { VolumeUseSeen } from '../../../cluster/seen/volume-use-seen.ts';
import { unreadableVolumes } from '../../../cluster/unreadable.ts';
import { until } from '../../../cluster/waits/wait-kinds.ts';
import type { Draft } from '../draft.ts';
import { findAttachedMachine, SEE_STATUS } from './attachments.ts';
import { holdFailingDisks } from './failing-disks.ts';
import {
  chooseAdoptAttachedStep,
  chooseFirstDiskStep,
  chooseRecordRequestStep,
  createDiskRecord,
  holdForOtherDisk,
} from './find.ts';
import { planDiskLabels } from './labels.ts';
import { hasTracesOfDisk, holdLost, isLabelled } from './lost.ts';
import { chooseDiskOrderStep, withoutChange } from './orders.ts';
import { chooseRemountStep } from './remount.ts';
import { chooseAskWorkersAgainStep, chooseReserveNameStep, isVolumeNameCleared } from './reserve.ts';
import { chooseAdjustDiskStep, chooseRetireFormerStep, chooseServeDiskStep } from './serve-and-grow.ts';
import { DiskSteps, type NextDiskStep, NO_DISK_STEP, recordStep, waitStep } from './steps.ts';
import { holdStranded } from './stranded.ts';
import { chooseFaultPeriodStep } from './suspect-periods.ts';

/** What the services ask of one volume, as the managers report it. */
interface VolumeDemand {
  readonly volume: string;
  readonly wish: DiskWish | undefined;
  /** Which services use which volumes. `undefined` without a quorum, when the controller only attaches known disks. */
  readonly use: VolumeUseSeen | undefined;
}

const NO_LIST = waitStep(until('volumeUseListed'), SEE_STATUS);

/**
 * Gives one disk to each volume that asks for a disk, keeps that disk attached to its machine (its "home"), and carries
 * out people's requests to move, restore or delete it (decision 19).
 */
export function planDisks(cluster: Cluster, draft: Draft): void {
  const use = findVolumeUse(cluster);
  const requestedDisks = collectRequestedDisks(use);
  const disks = new Map(cluster.disks.map((disk) => [disk.volume, disk]));
  const names = new Set([
    ...disks.keys(),
    ...requestedDisks.keys(),
    ...(cluster.records.diskOrders?.keys() ?? []),
    ...cluster.diskVolumes.flatMap(({ disk }) => disk?.volume ?? []),
  ]);
  for (const volume of unreadableVolumes(cluster.records)) names.delete(volume);
  const wereMachinesAsked = cluster.observation.probes !== undefined;
  holdFailingDisks(cluster, draft);
  holdStranded(cluster, draft, use);
  const steps = new DiskSteps(cluster, draft);
  for (const volume of [...names].sort(compareText)) {
    const disk = disks.get(volume);
    const demand = { volume, wish: requestedDisks.get(volume), use };
    const next =
      chooseAdoptAttachedStep(cluster, volume, disk) ??
      (disk ? chooseNextStep(cluster, disk, demand) : chooseFirstStep(cluster, demand));
    // Until the machines have been asked for their state in this round, leave out every operation on a disk except
    // attaching it. The controller doesn't ask the machines if its plan already has an action, so such operations would
    // delay repairs.
    if (wereMachinesAsked || next.next !== 'act' || next.action.kind === 'attachDisk')
      steps.add(volume, disk?.record, next);
    if (disk === undefined) continue;
    askMachinesOfDisk(cluster, draft, disk);
    watchBoot(cluster, draft, disk);
  }
  steps.finish();
  // Without the machines' reports, it is unknown what a volume waits for. Keep the earlier waits with their age, so
  // that they are reported once they take too long.
  if (!wereMachinesAsked) steps.keepWaits([...names]);
  if (use === undefined || !hasQuorum(cluster)) return;
  const served = cluster.disks.filter(
    (disk) => disk.link !== undefined && chooseServeDiskStep(cluster, disk) === undefined,
  );
  planDiskLabels(cluster, draft, { use, served: new Set(served.map(({ volume }) => volume)) });
}

/**
 * Collects the disk that services ask for with their labels, by the volume's name. If several services disagree about a
 * volume, the first by name chooses the machine, and the largest size counts.
 */
function collectRequestedDisks(use: VolumeUseSeen | undefined): ReadonlyMap<string, DiskWish> {
  const requestedDisks = new Map<string, DiskWish>();
  const services = use?.services.toSorted((a, b) => compareText(a.name, b.name)) ?? [];
  for (const requestedDisk of services.flatMap((service) => service.wishes)) {
    const first = requestedDisks.get(requestedDisk.volume) ?? requestedDisk;
    requestedDisks.set(requestedDisk.volume, {
      ...requestedDisk,
      ...first,
      sizeGiB: Math.max(first.sizeGiB, requestedDisk.sizeGiB),
    });
  }
  return requestedDisks;
}

function askMachinesOfDisk(cluster: Cluster, draft: Draft, { record, machine }: Disk): void {
  const ids = [record.diskId, record.change?.diskId, ...(record.former ?? [])];
  for (const machineToAsk of [machine, ...ids.map((id) => findAttachedMachine(cluster, diskById(cluster, id)))]) {
    if (machineToAsk?.state === 'running' && cluster.answerOf(machineToAsk.id) === undefined)
      draft.ask(machineToAsk.id);
  }
}

/**
 * Makes the controller check often while a disk's services wait for a new machine to boot, unless that takes too long.
 */
function watchBoot({ now, observation }: Cluster, draft: Draft, { record, seen, machine, link }: Disk): void {
  if (record.state !== 'used' || machine === undefined || seen?.attachedTo !== machine.id) return;
  if (link !== undefined || now - machine.launchedAt >= LIMITS.engine) return;
  draft.press();
  // While the new machine's SSM agent is offline, don't ask the other machines for their state. That takes seconds,
  // during which the controller wouldn't notice that the agent has come online and the disk can be mounted.
  const { agentsOnline } = observation;
  if (agentsOnline.seen && !agentsOnline.value.has(machine.id)) draft.hurry();
}

/** Chooses what to do next for a volume that has no record in DynamoDB. */
function chooseFirstStep(cluster: Cluster, { volume, wish: requestedDisk, use }: VolumeDemand): NextDiskStep {
  const order = cluster.records.diskOrders?.get(volume);
  if (order?.what === 'release' || order?.what === 'move') return { next: 'close-order' };
  if (use === undefined) return order === undefined ? NO_DISK_STEP : NO_LIST;
  const lossMarker = hasTracesOfDisk(cluster, use, volume) ? { isLost: true } : {};
  if (order === undefined)
    return (requestedDisk && chooseRecordRequestStep(cluster, requestedDisk, lossMarker)) ?? NO_DISK_STEP;
  const sizeGiB = order.what === 'copy' ? order.sizeGiB : (requestedDisk?.sizeGiB ?? 1);
  const record = { ...createDiskRecord(cluster, { volume, home: order.home, sizeGiB }), ...lossMarker };
  return recordStep(record, `${order.by} gave an order`);
}

function chooseNextStep(cluster: Cluster, disk: Disk, demand: VolumeDemand): NextDiskStep {
  const { volume, record, order } = disk;
  if (order === undefined && cluster.records.diskOrders?.has(volume) === true) return { next: 'close-order' };
  // If the DynamoDB table was restored from a backup, the volume may have got a disk that its record doesn't show.
  if (
    record.state === 'wanted' &&
    record.isLost !== true &&
    demand.use !== undefined &&
    isLabelled(demand.use, volume)
  ) {
    return recordStep({ ...record, isLost: true }, 'a node has the label of its disk');
  }
  if (record.change !== undefined && record.change.order !== order?.at) {
    return recordStep(withoutChange(record), 'its order was withdrawn');
  }
  if (order !== undefined && record.state !== 'ended') return chooseStepForOrder(cluster, disk, order, demand.use);
  if (record.state === 'ended') {
    if (record.isReserved === false) return { next: 'forget' };
    return demand.use === undefined
      ? NO_DISK_STEP
      : (chooseRetireFormerStep(cluster, record) ?? chooseReserveNameStep(cluster, 'free'));
  }
  return record.diskId === undefined
    ? chooseStepWithoutDisk(cluster, disk, demand)
    : chooseStepWithDisk(cluster, disk, demand);
}

function chooseStepForOrder(
  cluster: Cluster,
  disk: Disk,
  order: DiskOrder,
  use: VolumeUseSeen | undefined,
): NextDiskStep {
  const { record } = disk;
  const { change } = record;
  if (change === undefined) {
    // Copying a local volume to a disk renames the local volumes, so every machine must reserve the volume's name
    // again.
    const reservationReset = order.what === 'copy' && { isReserved: undefined, waiver: undefined };
    return recordStep(
      { ...record, ...reservationReset, change: { order: order.at } },
      `${order.by} gave the order ${order.what}`,
    );
  }
  const next = use === undefined ? NO_LIST : chooseDiskOrderStep(cluster, { ...disk, order, change, use });
  // While a person's request (such as a move) is waiting and hasn't stopped the volume's services yet, keep attaching
  // and mounting the present disk, so that it still follows when its machine is replaced.
  const served =
    isIdle(next) && record.state === 'used' && change.isStopping !== true
      ? chooseServeDiskStep(cluster, disk)
      : undefined;
  return served?.next === 'act' || served?.next === 'link' ? served : next;
}

/** The next step for a volume whose first disk doesn't exist yet. */
function chooseStepWithoutDisk(cluster: Cluster, disk: Disk, { wish: requestedDisk, use }: VolumeDemand): NextDiskStep {
  const { volume, record } = disk;
  if (use === undefined) return NO_LIST;
  // The state `blank` means that the volume may get an empty disk. Keep creating that disk even if no service asks for
  // it now, because EC2 may already have the request.
  if (record.state === 'blank') return chooseFirstDiskStep(cluster, disk);
  if (requestedDisk === undefined && record.isLost !== true) {
    return use.isCut
      ? NO_DISK_STEP
      : recordStep({ ...record, state: 'ended', isReserved: undefined }, 'no service asks for it');
  }
  const first =
    chooseRetireFormerStep(cluster, record) ??
    (requestedDisk && chooseRecordRequestStep(cluster, requestedDisk, record));
  if (first !== undefined) return first;
  return record.isLost === true
    ? (holdForOtherDisk(cluster, volume) ?? holdLost(volume))
    : chooseFirstDiskStep(cluster, disk);
}

/**
 * Chooses the next step for a volume that has a disk and no pending request: keep the disk attached and mounted, retire
 * previous disks, keep the volume's name reserved, and grow the disk.
 */
function chooseStepWithDisk(cluster: Cluster, disk: Disk, { wish: requestedDisk, use }: VolumeDemand): NextDiskStep {
  const { record } = disk;
  const urgent =
    chooseFaultPeriodStep(cluster, disk) ?? chooseRemountStep(cluster, disk, use) ?? chooseServeDiskStep(cluster, disk);
  if (urgent !== undefined && !isIdle(urgent)) return urgent;
  if (use === undefined) return urgent ?? NO_DISK_STEP;
  // Tag and detach the volume's previous disks even while its current disk waits for something, because an untagged
  // previous disk could later be mistaken for the current one.
  const former = chooseRetireFormerStep(cluster, record);
  if (former !== undefined && !isIdle(former)) return former;
  const rest =
    urgent ??
    former ??
    (isVolumeNameCleared(record) ? undefined : chooseReserveNameStep(cluster, 'keep')) ??
    chooseAdjustDiskStep(cluster, disk, requestedDisk?.sizeGiB ?? 0) ??
    chooseAskWorkersAgainStep(cluster, record);
  return rest ?? (record.obstacle === undefined ? NO_DISK_STEP : recordStep(record, 'its obstacle is gone'));
}

function isIdle({ next }: NextDiskStep): boolean {
  return next === 'wait' || next === 'hold' || next === 'unknown';
}
