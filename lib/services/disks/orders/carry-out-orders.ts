import type { Milliseconds } from '../../../base/time.ts';
import type { DiskOrder } from '../../../cluster/disks/records.ts';
import { describeDiskOrder, giveDiskOrders } from '../../../operate/disks/disk-orders.ts';
import { pauseWarning } from '../../../operate/pause.ts';
import { loadSpecAndRecords } from '../../../operate/situation.ts';
import { paragraph } from '../../model/dialogue.ts';
import type { CommandTools } from '../../model/tools.ts';
import { type FollowedOrders, followOrders } from './follow-orders.ts';
import { confirmPlan, type EarlierOrders, type PlannedOrders } from './proposal.ts';
import { recordSeenEnd } from './repeated-restore.ts';

/**
 * A plan for a disk whose requests to the controller (orders) can only be created after the person has agreed, e.g.
 * because they need a new snapshot.
 */
export interface LateOrders extends Omit<PlannedOrders, 'orders'> {
  prepare(): Promise<PlannedOrders['orders']>;
}

export interface OrderWaiting {
  /** Whether the command waits until the controller has carried out its requests (orders) about disks. */
  readonly waits: boolean;
  readonly timeout: Milliseconds;
}

export interface GivenOrders extends Pick<PlannedOrders, 'result'> {
  /** There are none if the volumes were as the person wants them already. */
  readonly orders: readonly DiskOrder[];
  /** How the wait for the controller has ended; `undefined` if the command has not waited. */
  readonly followed: FollowedOrders | undefined;
}

/**
 * Shows a plan for disks and asks the person. Then it stores the requests (orders) for the controller, and prints the
 * progress until the controller has carried them out. Orders that an earlier run has given are only followed.
 */
export async function carryOutOrders(
  tools: CommandTools,
  plan: PlannedOrders | LateOrders | EarlierOrders,
  { waits, timeout, newestOf }: OrderWaiting & { readonly newestOf?: string | undefined },
): Promise<GivenOrders> {
  const { joined = [], result } = plan;
  if (!('question' in plan) && joined.length === 0) return { orders: [], followed: undefined, result };
  const { operator } = await tools.connect();
  const { pause } = (await loadSpecAndRecords(operator)).records;
  if (pause !== undefined) tools.person.tell(paragraph(`note: ${pauseWarning(pause)}`));
  for (const order of joined) {
    const text = `${order.volume}: ${order.by} has asked to ${describeDiskOrder(order)} already, and that order continues.`;
    tools.person.tell(paragraph(text));
  }
  const orders = [...joined];
  if ('question' in plan) {
    await confirmPlan(tools.person, plan);
    const drafts = 'orders' in plan ? plan.orders : await plan.prepare();
    const marked = drafts.map((draft) => ({ ...draft, ...(newestOf !== undefined && { newestOf }) }));
    orders.push(...(await giveDiskOrders(operator, marked)));
  }
  const followed = waits && pause === undefined ? await followOrders(tools, operator, { orders, timeout }) : undefined;
  const hasSucceeded = followed === undefined || followed.end === 'done';
  for (const order of orders) {
    if (hasSucceeded && 'newestOf' in order && order.newestOf !== undefined)
      await recordSeenEnd(operator, order.volume);
  }
  return { orders, followed, result };
}
