import type { DraftOrder } from '../../../operate/disks/disk-orders.ts';
import type { Dialogue, VolumePlan } from '../../model/dialogue.ts';

export interface PlannedOrders extends VolumePlan {
  readonly orders: readonly DraftOrder[];
  /**
   * The command's last line, which it prints once the controller has carried out the requests (orders) about the disks.
   */
  readonly result: string;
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
