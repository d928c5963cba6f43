import type { Cluster } from '../../cluster/cluster.ts';
import { LOCAL_DATA_RULE } from '../../cluster/disks/local-data.ts';
import type { Group } from '../../cluster/groups/groups.ts';
import type { MachineOrder } from '../../cluster/records.ts';
import { findDiskServicePauses, findLocalDataAtRisk, pausedInWords } from '../preview/data-warnings.ts';
import type { PlanNote } from './notes.ts';

/**
 * Notes on the removals of machines that the controller postpones in this group, because they would
 * lose data in local Docker volumes. The cluster still counts as healthy meanwhile.
 */
export function localDataNotes(cluster: Cluster, group: Group): readonly PlanNote[] {
  const kept = cluster.lastLoads?.kept?.filter((one) => one.group === group.name) ?? [];
  return kept.map(({ reason }) => ({ kind: 'held', text: `${LOCAL_DATA_RULE}: ${reason}` }));
}

/**
 * Warns of what replacing or draining this machine does to volumes: which services pause with their disks, and which
 * local data is at risk.
 */
export function orderWarnings(cluster: Cluster, instanceId: string, what: MachineOrder['what']): readonly string[] {
  const machines = cluster.instances.filter(({ id }) => id === instanceId);
  const until = what === 'replace' ? 'until the new machine runs' : 'until the drain ends';
  const pauses = findDiskServicePauses(cluster, machines).map((one) => `this pauses ${pausedInWords(one)} ${until}`);
  const atRisk = findLocalDataAtRisk(cluster, machines, { keepsMachines: what === 'drain' });
  if (atRisk === undefined) return pauses;
  return [...pauses, `local data is at risk: ${atRisk.risks.join('; ')}. ${atRisk.remedy}`];
}
