import type { ClusterStatus } from '../../../aws/store/status.ts';
import { sleepUntilAborted } from '../../../base/clock.ts';
import { formatAge } from '../../../base/text/words.ts';
import { MINUTE, type Milliseconds, SECOND } from '../../../base/time.ts';
import { pollUntilDecided } from '../../../base/waiting.ts';
import { volumeSubject } from '../../../cluster/disks/disks.ts';
import type { DiskOrder } from '../../../cluster/disks/records.ts';
import type { Records } from '../../../cluster/records.ts';
import {
  DISK_ORDER_COMMANDS,
  describeOrderStage,
  isOnlySlow,
  judgeOrderOutcome,
} from '../../../operate/disks/disk-orders.ts';
import { createNewEventReader } from '../../../operate/new-events.ts';
import type { Operator } from '../../../operate/operator.ts';
import { loadSpecAndRecords } from '../../../operate/situation.ts';
import { paragraph, type VolumeNews } from '../../model/dialogue.ts';
import type { CommandTools } from '../../model/tools.ts';
import type { SnapshotWatcher } from './take-snapshots.ts';

const POLL_INTERVAL_MS = SECOND;
/**
 * If the controller postpones (holds) its work on a disk for this long, a person must step in, so the command stops
 * waiting.
 */
const NEEDS_PERSON_MS = 2 * MINUTE;
/**
 * The command counts the work on a volume as done after the controller has reported no wait for this long. A shorter
 * gap may only be the moment between two actions.
 */
const SETTLED_MS = 5 * SECOND;
/**
 * The command prints what the controller waits for only after this long, because shorter waits are a normal part of the
 * work on a disk.
 */
const LONG_WAIT_MS = 15 * SECOND;
/** How long the command needs to end after Ctrl-C. It has nothing to clean up. */
const ENDING_MS = SECOND;

/**
 * Why a command stopped following the controller's work on disks. `done`: all requests (orders) are carried out, and
 * the volumes wait for nothing. `held`: the controller can't continue without a person.
 */
export type OrdersEnd = 'done' | 'withdrawn' | 'held' | 'timeout' | 'interrupted';

export interface FollowedOrders {
  readonly end: OrdersEnd;
  readonly milliseconds: Milliseconds;
}

/**
 * Prints the controller's progress on requests (orders) about disks until they are carried out, or else says why not
 * and what to do. It reads only the DynamoDB table. Ctrl-C stops the waiting, but not the controller.
 */
export async function followOrders(
  tools: CommandTools,
  operator: Operator,
  { orders, timeout }: { readonly orders: readonly DiskOrder[]; readonly timeout: Milliseconds },
): Promise<FollowedOrders> {
  const { person, clock } = tools;
  const signal = person.interruption(ENDING_MS);
  const began = clock.monotonic();
  const report = createProgressReporter(tools, operator, orders);
  let lastUnblockedAt = began;
  let busyAt = began;
  const checkOrders = async () => {
    const { records } = await loadSpecAndRecords(operator);
    const { isHeld, isBusy, isWhole } = await report(records);
    const outcomes = orders.map((order) => judgeOrderOutcome(records, order));
    const now = clock.monotonic();
    if (!isHeld) lastUnblockedAt = now;
    if (isBusy || outcomes.includes('open')) busyAt = now;
    const ends: readonly (readonly [OrdersEnd, boolean])[] = [
      ['withdrawn', outcomes.includes('withdrawn')],
      ['done', !outcomes.includes('open') && (isWhole || now - busyAt >= SETTLED_MS)],
      ['interrupted', signal.aborted],
      ['held', now - lastUnblockedAt >= NEEDS_PERSON_MS],
      ['timeout', now - began + POLL_INTERVAL_MS > timeout],
    ];
    const [end] = ends.find(([, isReached]) => isReached) ?? [];
    if (end === undefined) return undefined;
    const followed = { end, milliseconds: now - began };
    const open = orders.find((_, index) => outcomes[index] === 'open');
    if (end !== 'done') person.tell(paragraph(explainUnfinishedOrders(followed, open)));
    return followed;
  };
  return await pollUntilDecided(checkOrders, { clock, interval: POLL_INTERVAL_MS, signal });
}

/**
 * Returns a function that prints the news about the volumes that the controller was asked to change: each stage of the
 * work, long waits, postponed actions and failures.
 */
function createProgressReporter({ person, clock }: CommandTools, { store }: Operator, orders: readonly DiskOrder[]) {
  const volumes = new Map(orders.map(({ volume }) => [volumeSubject(volume), volume]));
  const isOrderedVolume = ({ subject }: { readonly subject: string }) => volumes.has(subject);
  const orderedAt = Math.min(...orders.map(({ at }) => at));
  const newEvents = createNewEventReader(store, orderedAt);
  const shown = new Set<string>();
  const tell = (subject: string, text: string | undefined, state: VolumeNews['state']) => {
    const volume = volumes.get(subject);
    if (volume === undefined || text === undefined || shown.has(`${subject} ${text}`)) return;
    shown.add(`${subject} ${text}`);
    person.tell({ kind: 'volumeNews', volume, text, state });
  };
  const tellFailures = async () => {
    for (const { kind, subject, reason } of (await newEvents()).filter(isOrderedVolume)) {
      if (kind === 'action-failed') tell(subject, `failed: ${reason}`, 'failed');
    }
  };
  // Whether a delay of the controller's work on a volume, which began at `since`, is long enough to be printed. Time
  // before the user's request doesn't count, because the request may remove the cause of an older delay.
  const isLongDelay = (since = 0) => clock.now() - Math.max(since, orderedAt) >= LONG_WAIT_MS;
  const tellDelays = ({ held, waiting }: Pick<ClusterStatus, 'held' | 'waiting'>) => {
    for (const { subject, what, since } of waiting)
      if (isLongDelay(since)) tell(subject, `waiting for ${what}`, 'working');
    for (const { subject, reason } of held) if (isLongDelay()) tell(subject, `held: ${reason}`, 'held');
  };
  return async ({ disks }: Records) => {
    const status = await store.status();
    for (const order of orders)
      tell(volumeSubject(order.volume), describeOrderStage(order, disks?.get(order.volume)), 'working');
    await tellFailures();
    const held = status?.held.filter(isOrderedVolume) ?? [];
    const waits = status?.waiting.filter(isOrderedVolume) ?? [];
    tellDelays({ held, waiting: waits });
    const logicalIds = orders.flatMap((order) => (order.what === 'release' ? [] : [order.home]));
    const isUnknown =
      status?.held.some(({ rule, subject }) => rule === 'silent' && logicalIds.includes(subject)) === true;
    // Whether the controller has postponed its work on a volume for a reason that ends by itself, such as an unfinished
    // snapshot or copy. That can take hours, but needs no person, so the command keeps waiting.
    const isPassing = (subject: string) => {
      const volume = volumes.get(subject);
      return volume !== undefined && disks?.get(volume)?.obstacle?.isPassing === true;
    };
    return {
      isHeld: held.some((hold) => !isPassing(hold.subject) && !isOnlySlow(hold, waits)),
      isBusy: held.length + waits.length > 0 || isUnknown,
      isWhole: status?.whole === true,
    };
  };
}

function explainUnfinishedOrders({ end, milliseconds }: FollowedOrders, open: DiskOrder | undefined): string {
  if (end === 'withdrawn') return 'Somebody has withdrawn the order. See `everswarm cluster events`.';
  const why = {
    interrupted: 'Stopped waiting.',
    held: 'Something keeps the controller from continuing. See `everswarm docs held-disk`.',
    timeout: `Not done after ${formatAge(milliseconds)}.`,
    done: '',
  }[end];
  if (open === undefined) return `${why} The order is carried out. \`everswarm volumes\` shows what is still missing.`;
  const undo = `everswarm volumes ${DISK_ORDER_COMMANDS[open.what]} ${open.volume} --undo`;
  return `${why} The order stays open. \`everswarm volumes\` shows its progress, and \`${undo}\` withdraws it.`;
}

/** Creates a watcher for work on snapshots, which gives up after Ctrl-C or the timeout. */
export function createSnapshotWatcher(
  tools: CommandTools,
  timeout: Milliseconds,
): SnapshotWatcher & { readonly signal: AbortSignal } {
  const { person, clock } = tools;
  const signal = person.interruption(ENDING_MS);
  const deadline = clock.monotonic() + timeout;
  return {
    signal,
    tell: (progress) => person.tell(paragraph(progress)),
    async pause(milliseconds) {
      await sleepUntilAborted(clock, milliseconds, signal);
      return !signal.aborted && clock.monotonic() < deadline;
    },
  };
}
