/**
 * Restores the volumes for `rollback --restore`. First the services of the newer version are stopped, then the
 * controller switches the disks, and only then does the rollback deploy the older version. So wherever the command
 * ends, the newer code never runs on the older data (Safety 35).
 */

import type { ClusterStatus } from '../../../aws/store/status.ts';
import { sleepUntilAborted } from '../../../base/clock.ts';
import { type Milliseconds, SECOND } from '../../../base/time.ts';
import { volumeSubject } from '../../../cluster/disks/disks.ts';
import type { DiskOrder } from '../../../cluster/disks/records.ts';
import type { Records } from '../../../cluster/records.ts';
import { describeOrderStage, giveDiskOrders, judgeOrderOutcome } from '../../../operate/disks/disk-orders.ts';
import { OperateError } from '../../../operate/errors.ts';
import type { Operator } from '../../../operate/operator.ts';
import { loadSpecAndRecords } from '../../../operate/situation.ts';
import { awaitSnapshots, type SnapshotWatcher } from '../../disks/orders/take-snapshots.ts';
import { shortName } from '../../docker/service-spec.ts';
import type { DataReturn } from '../../model/data-return.ts';
import type { WaitOptions } from '../../model/options.ts';
import type { DeployOutcome } from '../../model/outcome.ts';
import type { DeployContext } from '../../model/tools.ts';
import { orUnfinished } from '../../swarm/connection.ts';
import { readStoredReleases } from '../../swarm/manager.ts';
import { isTransientSessionError } from '../../swarm/session.ts';
import { sendLogged } from '../../swarm/write-log.ts';
import { stopServices } from './stop-services.ts';

const POLL_MS = SECOND;
/**
 * How often a command that waits for disks or snapshots sends a request to a manager. Each request renews the stack's
 * lock, and shows whether a newer release has taken the stack over.
 */
const RENEW_MS = 10 * SECOND;

/**
 * Restores the volumes, and returns when they have the older data. The stopped services stay stopped.
 * @throws OperateError `Interrupted`, `StackUnfinished`, `StackFailed`, `StackChanged`, `UnfitDisk`; AWS's errors
 */
export async function restoreData(
  deployment: DeployContext,
  planned: DataReturn,
  { timeout, isStrict, beforeStop }: WaitOptions & { beforeStop(): Promise<void> },
): Promise<void> {
  const { operator, session, person, writes } = deployment;
  const { stack, volumes } = planned;
  const signal = person.interruption();
  let watcher = createLockKeepingWatcher(deployment, { stack, timeout, signal });
  const awaitStep = async (isDone: Promise<boolean>, state: string): Promise<void> => {
    if (!(await orUnfinished(isDone, `${state}.`))) {
      const why = signal.aborted ? 'is interrupted' : 'has not ended within --timeout';
      const code = signal.aborted ? 'Interrupted' : 'StackUnfinished';
      throw new OperateError(code, `the rollback of ${stack} ${why}`, `${state}.`);
    }
    if (isStrict) return;
    // Each step gets the whole default timeout. Otherwise a slow snapshot would leave just enough time to stop the
    // services, and the command would end while they are down.
    watcher = createLockKeepingWatcher(deployment, { stack, timeout, signal });
    operator.timeouts?.restart();
  };
  // Unfinished snapshots are awaited before any service stops, because a snapshot can take hours, and can still fail.
  for (const { volume, snapshot } of volumes.filter((one) => one.snapshot.state === 'pending')) {
    watcher.tell(`${volume}: waiting for AWS to complete ${snapshot.id}`);
    const awaited = { volume, ids: [snapshot.id], ifFailed: 'nothing has changed' };
    await awaitStep(awaitSnapshots(operator, awaited, watcher), 'AWS has not completed the snapshot yet');
  }
  await beforeStop();
  const request = { ...planned, volumes: volumes.map(({ volume }) => volume) };
  const names = formatStoppedServices(planned);
  // The user is told in advance, because a denied AWS call or a closed terminal would end the command without a word
  // about the stopped services.
  if (names !== '') person.tell(`Stopping ${names}. If this command ends early, run it again.`);
  const stopping = stopServices(session, request, watcher).then((isDone) => isDone && !signal.aborted);
  await awaitStep(stopping, 'The data is not restored yet');
  const drafts = volumes.flatMap((one) => (one.stage === 'new' ? [one.order] : []));
  const entries = drafts.map(({ volume }) => writes.begin({ kind: 'restore', name: volume }));
  const orders = [
    ...volumes.flatMap((one) => (one.stage === 'ordered' ? [one.order] : [])),
    ...(drafts.length === 0 ? [] : await sendLogged(entries, () => giveDiskOrders(operator, drafts))),
  ];
  const stopped = names && `To keep the newer code off the older data, these services stay stopped: ${names}. `;
  const continuation = `The controller continues to restore ${request.volumes.join(', ')}, whose services are stopped meanwhile`;
  await awaitStep(awaitOrders(operator, { stack, orders }, watcher), stopped + continuation);
}

function formatStoppedServices({ stack, stopped }: DataReturn): string {
  return stopped.map((name) => shortName(name, stack)).join(', ');
}

/**
 * Waits for the rest of a rollback whose data is restored. After a timeout, the error says which services are stopped.
 */
export async function finishAfterRestore(data: DataReturn, rest: Promise<DeployOutcome>): Promise<DeployOutcome> {
  const names = formatStoppedServices(data);
  const stopped = names && `These may stay stopped: ${names}. `;
  const state = `The data is restored. ${stopped}Swarm starts the other services by itself when their disks are ready.`;
  const outcome = await orUnfinished(rest, state);
  if (outcome.kind !== 'stopped' || outcome.error.code !== 'StackUnfinished') return outcome;
  return { ...outcome, error: new OperateError('StackUnfinished', outcome.error.message, state) };
}

/**
 * Creates the callbacks for a long wait during a release. They print each progress line only once, renew the stack's
 * lock during the pauses, and give up after Ctrl-C or the timeout.
 */
export function createLockKeepingWatcher(
  { clock, person, session }: DeployContext,
  { stack, timeout, signal }: { readonly stack: string; readonly timeout: Milliseconds; readonly signal: AbortSignal },
): SnapshotWatcher {
  const began = clock.monotonic();
  const shownLines = new Set<string>();
  let renewedAt = began;
  return {
    tell(line) {
      if (!shownLines.has(line)) person.tell({ kind: 'progress', text: line });
      shownLines.add(line);
    },
    async pause(milliseconds) {
      await sleepUntilAborted(clock, milliseconds, signal);
      if (signal.aborted || clock.monotonic() - began > timeout) return false;
      if (clock.monotonic() - renewedAt < RENEW_MS) return true;
      renewedAt = clock.monotonic();
      try {
        await readStoredReleases(session, stack);
      } catch (error) {
        if (!isTransientSessionError(error)) throw error;
        await session.reconnect();
      }
      return true;
    },
  };
}

/**
 * Waits until the controller has carried out the requested restores of volumes (orders).
 * @returns false after the timeout or Ctrl-C
 */
async function awaitOrders(
  operator: Operator,
  { stack, orders }: { readonly stack: string; readonly orders: readonly DiskOrder[] },
  watcher: SnapshotWatcher,
): Promise<boolean> {
  for (;;) {
    const [{ records }, status] = await Promise.all([loadSpecAndRecords(operator), operator.store.status()]);
    for (const order of orders) {
      const { volume } = order;
      for (const line of describeOrder(order, records, status)) watcher.tell(`${volume}: ${line}`);
      if (judgeOrderOutcome(records, order) !== 'withdrawn') continue;
      const problem = `somebody has withdrawn the order to restore ${volume}, and the newer services of ${stack} are stopped`;
      throw new OperateError('StackFailed', problem, 'Repeat the command, with or without --restore, or deploy.');
    }
    if (orders.every(({ volume, at }) => records.disks?.get(volume)?.doneOrder === at)) return true;
    if (!(await watcher.pause(POLL_MS))) return false;
  }
}

/**
 * Describes how far the controller is with a requested restore (order), and why it has postponed (held) any action on
 * that volume.
 */
function describeOrder(order: DiskOrder, { disks }: Records, status: ClusterStatus | undefined): readonly string[] {
  const held = status?.held.filter(({ subject }) => subject === volumeSubject(order.volume)) ?? [];
  const lines = [describeOrderStage(order, disks?.get(order.volume)), ...held.map(({ reason }) => `held: ${reason}`)];
  return lines.filter((line) => line !== undefined);
}
