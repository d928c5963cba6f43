import { compareText } from '../../../base/text/text-order.ts';
import type { Cluster } from '../../../cluster/cluster.ts';
import { isLive } from '../../../cluster/groups/groups.ts';
import { isReplacementUrgent } from '../../../cluster/groups/replacement.ts';
import { LIMITS } from '../../../cluster/limits.ts';
import { slotOf } from '../../../cluster/machine.ts';
import type { LaunchRecord } from '../../../cluster/records.ts';
import type { Draft } from '../draft.ts';
import { formatIdsWithVerb } from '../named.ts';

/**
 * Records a launch as successful (confirmed) once its machines are healthy, so that it no longer counts as a failure.
 * An unhealthy machine whose replacement is urgent doesn't prevent that, because a rollout replaces it only after the
 * confirmation.
 * Even a launch that is stored as failed can be confirmed: EC2 refuses a repeated request once one of its machines is
 * gone, although the others may work.
 */
export function planConfirmations(cluster: Cluster, draft: Draft): void {
  const { machines, healthy, records } = cluster;
  // The IP addresses and zones (slots) for which this plan launches a machine. Their previous launch isn't confirmed,
  // because the new launch replaces its record in DynamoDB.
  const launching = new Set(draft.actions.flatMap((action) => (action.kind === 'launch' ? [action.slot] : [])));
  for (const slot of [...new Set(machines.map(slotOf))].sort(compareText)) {
    const record = records.launches.get(slot);
    if (record === undefined || record.confirmedAt !== undefined || launching.has(slot)) continue;
    // Some machines of a large launch may be gone already. All that are left must be healthy.
    const remainingIds = record.instanceIds.filter((id) => mayStillExist(cluster, record, id));
    const working = remainingIds.filter((id) => healthy.has(id));
    if (working.length === 0 || !remainingIds.every((id) => healthy.has(id) || needsUrgentReplacement(cluster, id)))
      continue;
    draft.act({
      kind: 'confirmLaunch',
      slot,
      generation: record.generation,
      reason: `${formatIdsWithVerb(working)} healthy`,
    });
  }
}

function needsUrgentReplacement(cluster: Cluster, instanceId: string): boolean {
  const instance = cluster.instancesById.get(instanceId);
  return instance !== undefined && isReplacementUrgent(cluster, instance);
}

/** True for a live machine, and for a machine that is so new that EC2 may not list it yet. */
function mayStillExist({ instancesById, now }: Cluster, { launchedAt = 0 }: LaunchRecord, id: string): boolean {
  const instance = instancesById.get(id);
  return instance === undefined ? now - launchedAt < LIMITS.visibility : isLive(instance);
}
