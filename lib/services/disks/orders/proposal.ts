import type { DiskOrder } from '../../../cluster/disks/records.ts';
import type { DraftOrder } from '../../../operate/disks/disk-orders.ts';
import type { Dialogue, VolumePlan } from '../../model/dialogue.ts';

export interface PlannedOrders extends VolumePlan {
  readonly orders: readonly DraftOrder[];
  /**
   * The command's last line, which it prints once the controller has carried out the requests (orders) about the disks.
   */
  readonly result: string;
  /** The open orders that an interrupted run of the same command has given before the others. @default none */
  readonly joined?: readonly DiskOrder[];
}

/** What a command does instead of giving orders, because an earlier run of the same command has given them. */
export interface EarlierOrders extends Pick<PlannedOrders, 'result'> {
  /** The orders that are still open. There are none if the controller has carried them out. */
  readonly joined: readonly DiskOrder[];
}

/**
 * A hint that is appended to the result of a `volumes` command, because the controller is done with the disk before the
 * services' tasks run.
 */
export const SERVICES_START = ' `everswarm ps --all` shows how its services start.';

/** Shows a plan, and returns only if the person agrees. */
export async function confirmPlan(person: Dialogue, plan: VolumePlan): Promise<void> {
  person.tell({ kind: 'volumePlan', plan });
  await person.confirm(plan.question);
}
