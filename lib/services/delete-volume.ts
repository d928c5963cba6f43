import { isDeepStrictEqual } from 'node:util';
import type { Milliseconds } from '../base/time.ts';
import { giveDiskOrders, openOrder } from '../operate/disks/disk-orders.ts';
import { OperateError } from '../operate/errors.ts';
import type { Operator } from '../operate/operator.ts';
import { pauseWarning } from '../operate/pause.ts';
import { loadSpecAndRecords } from '../operate/situation.ts';
import { checkDeletionRights, deleteDisks } from './disks/orders/delete-disks.ts';
import { createSnapshotWatcher, followOrders, type OrdersEnd } from './disks/orders/follow-orders.ts';
import { confirmPlan } from './disks/orders/proposal.ts';
import { planDeletion, type VolumeDeletion } from './disks/orders/propose-deletion.ts';
import { paragraph } from './model/dialogue.ts';
import type { CommandTools } from './model/tools.ts';

export interface VolumeDeleteOptions {
  readonly volume: string;
  /** The id of a disk that the volume no longer uses. If it is given, only that disk is deleted. */
  readonly disk: string | undefined;
  readonly timeout: Milliseconds;
  /**
   * The user has passed `--yes`. The command then doesn't wait for a confirmation, so it needn't check afterwards that
   * the volume is unchanged.
   */
  readonly isAgreed: boolean;
}

export type VolumeDeleteOutcome =
  /**
   * The command has deleted nothing because nothing was left to delete (`needless`), or it has stopped waiting for the
   * controller or for a snapshot before the deletion was complete.
   */
  | { readonly end: 'needless' | Exclude<OrdersEnd, 'done'> }
  | { readonly end: 'done'; readonly deletion: VolumeDeletion; readonly lastSnapshots: readonly string[] };

/**
 * Deletes the disks of a volume with the user's own AWS permissions, not the controller's (Safety 23). A second call
 * continues an interrupted one.
 * @throws OperateError, SessionError, AWS's errors
 */
export async function deleteVolume(
  tools: CommandTools,
  { volume, disk, timeout, isAgreed }: VolumeDeleteOptions,
): Promise<VolumeDeleteOutcome> {
  const tell = (text: string): void => tools.person.tell(paragraph(text));
  const request = { volume, disk, own: tools.prices() };
  const { operator } = await tools.connect();
  const plan = () => planDeletion(operator, request, tell);
  const { situation, deletion } = await plan();
  if (deletion === undefined) return { end: 'needless' };
  const { pause } = situation.cluster.records;
  if (pause !== undefined && (deletion.needsRelease || deletion.isLost)) tell(`note: ${pauseWarning(pause)}`);
  await checkDeletionRights(operator, deletion);
  await confirmPlan(tools.person, deletion);
  // The user may have taken a long time to answer the question. So the deletion is planned a second time, and refused
  // if the volume's disks or state differ from the plan that the user has seen.
  if (!isAgreed) refuseChangedVolume(deletion, (await plan()).deletion);
  return carryOutDeletion(tools, operator, { deletion, timeout });
}

function refuseChangedVolume(shown: VolumeDeletion, current: VolumeDeletion | undefined): void {
  const pickEssentials = ({ needsRelease, isLost, isAwaited, disks }: VolumeDeletion) => [
    needsRelease,
    isLost,
    isAwaited,
    disks.map(({ id }) => id),
  ];
  if (current !== undefined && isDeepStrictEqual(pickEssentials(shown), pickEssentials(current))) return;
  throw new OperateError(
    'UnfitDisk',
    `${shown.volume} has changed meanwhile. Nothing was deleted`,
    'Repeat the command.',
  );
}

async function carryOutDeletion(
  tools: CommandTools,
  operator: Operator,
  { deletion, timeout }: { readonly deletion: VolumeDeletion; readonly timeout: Milliseconds },
): Promise<VolumeDeleteOutcome> {
  const { person, clock } = tools;
  const { volume } = deletion;
  const watcher = createSnapshotWatcher(tools, timeout);
  const deadline = clock.monotonic() + timeout;
  const endUnfinished = (end: Exclude<OrdersEnd, 'done'>) => {
    person.tell(paragraph('No disk is deleted yet. To continue, repeat the command.'));
    return { end };
  };
  const askControllerToForget = async () => {
    const pendingOrder = openOrder((await loadSpecAndRecords(operator)).records, volume);
    const orders =
      pendingOrder?.what === 'release' ? [pendingOrder] : await giveDiskOrders(operator, [{ what: 'release', volume }]);
    return followOrders(tools, operator, { orders, timeout: deadline - clock.monotonic() });
  };
  if (deletion.needsRelease) {
    const { end } = await askControllerToForget();
    if (end !== 'done') return endUnfinished(end);
  }
  const lastSnapshots = await deleteDisks(operator, deletion, watcher);
  if (lastSnapshots === undefined) return endUnfinished(watcher.signal.aborted ? 'interrupted' : 'timeout');
  // If the volume's disk is lost, the controller is asked to forget the volume only now, after the deletion. The
  // controller refuses to forget a lost volume as long as a disk or a backup still has the volume's name.
  if (deletion.isLost) {
    const { end } = await askControllerToForget();
    if (end !== 'done') return { end };
  }
  return { end: 'done', deletion, lastSnapshots };
}
