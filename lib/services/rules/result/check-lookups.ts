import { errorMessage } from '../../../aws/errors.ts';
import { asWarning, type PlanFindings } from '../findings.ts';
import type { PlannedState } from './planned-state.ts';

/**
 * Warns if the stored record of the stack's disks, or the list of backups, couldn't be read, because the plan may then
 * overlook data. It never refuses the plan, because a rollback may be urgent.
 */
export function warnOfFailedLookups({ stack, inventory, cluster, planned, changes }: PlannedState): PlanFindings {
  const warnings: string[] = [];
  if (inventory.recordError !== undefined && changes.length > 0) {
    warnings.push(
      `can't read where ${stack} has used its disks before, so this plan may overlook data that no service ` +
        `uses now: ${errorMessage(inventory.recordError)}`,
    );
  }
  if (cluster.volumes?.snapshots instanceof Error && planned.some(({ current }) => current === undefined)) {
    warnings.push(
      "can't list the backups, so a new service may start with an empty folder although a backup of that folder exists",
    );
  }
  return warnings.map((text) => asWarning('unknownFact', text));
}
