import { type DiskSnapshot, isCurrentBackup } from '../../../aws/ec2/disk-snapshots.ts';
import { counted, formatAge } from '../../../base/text/words.ts';
import { SECOND } from '../../../base/time.ts';
import { pollUntilDecided } from '../../../base/waiting.ts';
import type { Cluster } from '../../../cluster/cluster.ts';
import { listDisksTaggedWithVolume } from '../../../cluster/disks/disks.ts';
import type { EbsVolumeSeen } from '../../../cluster/seen/observation.ts';
import { formatStackOperand } from '../../../cluster/services/stack-of-service.ts';
import { openOrder, refuseOpenOrders } from '../../../operate/disks/disk-orders.ts';
import {
  type DiskSituation,
  diskRecordOf,
  readDiskSituation,
  refuseUnknownVolume,
} from '../../../operate/disks/disk-situation.ts';
import { listServicesUsingVolume } from '../../../operate/disks/volume-overview.ts';
import { OperateError } from '../../../operate/errors.ts';
import type { Operator } from '../../../operate/operator.ts';
import { diskPrice } from '../../../spec/cost/disk-items.ts';
import { formatDollars } from '../../../spec/cost/dollars.ts';
import type { OwnPrices } from '../../../spec/cost/prices.ts';
import { isFromOtherRegion } from '../../model/copied-backups.ts';
import type { VolumePlan } from '../../model/dialogue.ts';
import { ELECTION_MS } from '../../swarm/session.ts';

/** What `everswarm volumes delete` will do. */
export interface VolumeDeletion extends VolumePlan {
  readonly volume: string;
  /** False if only one unused disk is deleted, and the volume stays. */
  readonly isWhole: boolean;
  /** Whether the controller must first unmount and forget the volume's disk. */
  readonly needsRelease: boolean;
  /**
   * True if the volume's disk is lost. After the deletion, the controller must then be told that the person gives up
   * the data.
   */
  readonly isLost: boolean;
  /**
   * True if a service is waiting to get a new disk for this volume. The controller creates none while the volume's old
   * disks or backups exist.
   */
  readonly isAwaited: boolean;
  /** The disks to delete. The disk with the newest data comes last, so that its last snapshot is the newest backup. */
  readonly disks: readonly EbsVolumeSeen[];
  /** The backups that get the tag `retired`, so that they no longer count for the volume. */
  readonly backups: readonly DiskSnapshot[];
}

export interface DeletionRequest {
  readonly volume: string;
  /**
   * The ID of a disk that the volume no longer uses, to delete only that disk.
   * @default the whole volume is deleted, with all its disks
   */
  readonly disk?: string | undefined;
  readonly own: OwnPrices;
}

const PAUSE_MS = 2 * SECOND;

/**
 * Reads the cluster, and works out what deleting a volume would do. While the managers elect a leader, none can say
 * whether a service uses the volume, so this waits for the election to end.
 * @throws the errors of `proposeDeletion` and `refuseUnknownVolume`
 */
export async function planDeletion(
  operator: Operator,
  request: DeletionRequest,
  tell: (progress: string) => void,
): Promise<{ readonly situation: DiskSituation; readonly deletion: VolumeDeletion | undefined }> {
  const { clock } = operator;
  const deadline = clock.monotonic() + Math.max(ELECTION_MS, operator.timeouts?.left ?? 0);
  const tryToPlan = async (attempt: number) => {
    const situation = await readDiskSituation(operator);
    refuseUnknownVolume(situation, request.volume);
    try {
      return { situation, deletion: proposeDeletion(situation, request) };
    } catch (error) {
      const isTransient = error instanceof OperateError && error.code === 'NoWorkingManager';
      if (!isTransient || clock.monotonic() > deadline) throw error;
    }
    if (attempt === 1) tell('Waiting for the managers to list the services.');
    return undefined;
  };
  return await pollUntilDecided(tryToPlan, { clock, interval: PAUSE_MS });
}

/**
 * Works out what deleting a volume, or one of its unused disks, would do.
 * @returns `undefined` if the volume is deleted already
 * @throws OperateError `VolumeInUse`, `OrderOpen`, `UnfitDisk`, `NoWorkingManager`
 */
export function proposeDeletion(situation: DiskSituation, request: DeletionRequest): VolumeDeletion | undefined {
  const { cluster, snapshots } = situation;
  const { volume, disk: only } = request;
  if (openOrder(cluster.records, volume)?.what !== 'release') refuseOpenOrders(cluster.records, [volume]);
  const record = diskRecordOf(cluster, volume);
  const isWhole = only === undefined;
  const needsRelease = isWhole && record !== undefined && record.state !== 'wanted';
  const isLost = isWhole && record?.isLost === true;
  if (needsRelease) refuseVolumeInUse(cluster, volume);
  const rankByNewestData = ({ id, mark }: EbsVolumeSeen) =>
    id === record?.diskId ? 2 : Number((mark ?? 'retired') === 'retired');
  const disks = (
    isWhole ? listDisksTaggedWithVolume(cluster, volume) : [findUnusedDisk(cluster, volume, only)]
  ).toSorted((a, b) => rankByNewestData(a) - rankByNewestData(b) || (a.createdAt ?? 0) - (b.createdAt ?? 0));
  for (const one of disks) refuseUndeletableDisk(one, needsRelease && one.id === record?.diskId);
  const isAwaited = record?.state === 'wanted';
  const currentBackups = isWhole ? snapshots.filter((one) => one.volume === volume && isCurrentBackup(one)) : [];
  const backups = chooseBackupsToRetire(currentBackups, { disks, isAwaited });
  if (!needsRelease && !isLost && disks.length === 0 && backups.length === 0) return undefined;
  const scope = { volume, isWhole, needsRelease, isLost, isAwaited, disks, backups };
  const spared = currentBackups.find((one) => !backups.includes(one));
  return {
    ...scope,
    headline: describeHeadline(scope, request.own),
    steps: describeSteps(cluster, scope, spared),
    warnings: listWarnings(cluster, scope),
    question: isWhole ? `Delete ${volume}?` : `Delete ${only} of ${volume}?`,
  };
}

/** What a deletion deletes, without the sentences for the person. */
type DeletionScope = Omit<VolumeDeletion, keyof VolumePlan>;

function describeHeadline({ volume, isWhole, disks }: DeletionScope, prices: OwnPrices): string {
  const monthlySaving = disks.reduce((sum, { disk }) => sum + (disk ? diskPrice(disk, undefined, prices).disk : 0), 0);
  const saving = monthlySaving === 0 ? '' : `, and saves ${formatDollars(monthlySaving)} a month`;
  return `This deletes ${isWhole ? volume : `an unused disk of ${volume}`}${saving}.`;
}

/**
 * Describes the steps of a deletion for the person.
 * @param spared a backup from another Region that still counts for the volume after the deletion
 */
function describeSteps(cluster: Cluster, scope: DeletionScope, spared: DiskSnapshot | undefined): readonly string[] {
  const { volume, isWhole, needsRelease, disks, backups } = scope;
  const steps: string[] = [];
  if (needsRelease) {
    steps.push(`The controller unmounts the volume at ${diskRecordOf(cluster, volume)?.home}, and forgets it.`);
  }
  for (const disk of disks) {
    steps.push(`${describeDisk(disk, cluster.now)} gets a last snapshot. When that is complete, the disk is deleted.`);
  }
  steps.push(isWhole ? describeReuseOfName(spared) : `${volume} keeps its other disks and backups.`);
  const kept = backups.length + disks.length;
  if (kept > 0) {
    steps.push(`It leaves ${counted(kept, 'snapshot')} for a restore. You pay for snapshots until you delete them.`);
  }
  return steps;
}

function listWarnings(cluster: Cluster, scope: DeletionScope): readonly string[] {
  const { volume, isWhole, needsRelease, isLost, isAwaited, disks, backups } = scope;
  const warnings: string[] = [];
  const { subnets } = cluster.committed.deployment;
  const copy = backups.find((backup) => subnets.some(({ zone }) => isFromOtherRegion(backup, zone)));
  if (copy !== undefined) {
    warnings.push(
      `The backups that were copied from ${copy.takenIn} no longer count, so the volume may start empty in this Region.`,
    );
  }
  const waiting = isWhole && isAwaited ? (listServicesUsingVolume(cluster, volume) ?? []) : [];
  if (waiting.length > 0) {
    warnings.push(`These services wait for ${volume}, and then start with an empty disk: ${waiting.join(', ')}.`);
  }
  const diskId = diskRecordOf(cluster, volume)?.diskId;
  if (needsRelease && diskId !== undefined && disks.every(({ id }) => id !== diskId)) {
    warnings.push(`EC2 doesn't list the disk ${diskId} of ${volume}, so that disk gets no last snapshot.`);
  }
  if (isLost && disks.length === 0) {
    warnings.push(
      'EC2 lists no disk with its tags. If a disk has merely lost its tags, that disk is not deleted, ' +
        'and gets no last snapshot.',
    );
  }
  return warnings;
}

/**
 * Chooses the backups that get the tag `retired` when a volume is deleted, so that a new volume of that name may start
 * empty. Backups that were copied from another Region are spared, because the deleted disk may be from a test of
 * disaster recovery, while the real cluster still needs them. They are retired too only if a service is already waiting
 * for a new disk, which they would block.
 */
export function chooseBackupsToRetire(
  currentBackups: readonly DiskSnapshot[],
  { disks, isAwaited }: Pick<VolumeDeletion, 'disks' | 'isAwaited'>,
): readonly DiskSnapshot[] {
  return isAwaited
    ? currentBackups
    : currentBackups.filter((one) => !disks.some(({ zone }) => isFromOtherRegion(one, zone)));
}

function describeReuseOfName(spared: DiskSnapshot | undefined): string {
  if (spared === undefined) return 'The name is free again: the next volume with it begins empty.';
  return (
    `The copies from ${spared.takenIn} still count as backups of this volume, ` +
    `so \`deploy\` refuses to start it empty. To allow that, repeat this command afterwards.`
  );
}

function describeDisk({ id, disk, zone, createdAt }: EbsVolumeSeen, now: number): string {
  return `${id} (${disk?.sizeGiB} GiB in ${zone}${createdAt === undefined ? '' : `, ${formatAge(now - createdAt)} old`})`;
}

function refuseVolumeInUse(cluster: Cluster, volume: string): void {
  const services = listServicesUsingVolume(cluster, volume);
  if (services === undefined) {
    const problem = `the managers can't say whether a service uses ${volume}`;
    throw new OperateError('NoWorkingManager', problem, 'See `everswarm status`.');
  }
  if (services.length === 0) return;
  const remove = `everswarm remove ${formatStackOperand(services[0] ?? '')}`;
  const remedy = `First remove the volume from the Compose file and deploy, or remove the stack with \`${remove}\`.`;
  throw new OperateError('VolumeInUse', `${volume} is in use by ${services.join(', ')}`, remedy);
}

function findUnusedDisk(cluster: Cluster, volume: string, id: string): EbsVolumeSeen {
  const disk = listDisksTaggedWithVolume(cluster, volume).find((one) => one.id === id);
  if (disk === undefined) {
    throw new OperateError(
      'UnfitDisk',
      `"${id}" is no disk of ${volume}`,
      `\`everswarm volumes ${volume}\` lists its disks.`,
    );
  }
  if (id !== diskRecordOf(cluster, volume)?.diskId) return disk;
  throw new OperateError(
    'VolumeInUse',
    `${id} is the present disk of ${volume}`,
    'To delete the volume, leave out --disk.',
  );
}

/** Refuses a disk that is damaged or still attached. @param isReleased whether the controller will detach the disk */
function refuseUndeletableDisk({ id, state, attachedTo }: EbsVolumeSeen, isReleased: boolean): void {
  if (state === 'error') {
    const remedy = `To delete it without one, run \`aws ec2 delete-volume --volume-id ${id}\`. Then repeat this command.`;
    throw new OperateError('UnfitDisk', `EC2 reports ${id} as damaged, so it can't get a last snapshot`, remedy);
  }
  if (isReleased || state === 'available') return;
  const problem = attachedTo === undefined ? `${id} is still ${state}` : `${id} is still attached to ${attachedTo}`;
  const remedy =
    'The controller detaches a disk that it has replaced. If you attached it yourself, unmount and detach it.';
  throw new OperateError('UnfitDisk', problem, attachedTo === undefined ? 'Try again in a minute.' : remedy);
}
