import type { Cluster } from './cluster.ts';
import { volumeSubject } from './disks/disks.ts';
import { slotOfZone, sortedLogicalIdsOf } from './groups/groups.ts';
import { type HeldWork, IF_UNREADABLE } from './unreadable.ts';

/** Lists the machines, volumes and zones that the controller leaves alone while the record with this ID is unreadable. */
export function listHeldSubjects(
  { groups, formerIds, committed }: Cluster,
  { subject }: HeldWork,
  id = '',
): readonly string[] {
  switch (subject) {
    case undefined:
      return [];
    case 'its slot':
      return [id];
    case 'its volume':
      return [volumeSubject(id)];
    case 'all logical IDs':
      return [...groups.flatMap(({ spec }) => sortedLogicalIdsOf(spec)), ...formerIds];
    case 'its paused group': {
      // The unreadable DynamoDB record holds a group's last working configuration. A group needs it for launches only
      // while its rollout is paused. In that case, leave out all of the group's fixed IP addresses or zones.
      const spec = groups.find(({ name, pause }) => name === id && pause !== undefined)?.spec;
      if (spec?.allocation.kind !== 'size') return spec === undefined ? [] : sortedLogicalIdsOf(spec);
      return committed.deployment.subnets.map(({ zone }) => slotOfZone(id, zone));
    }
  }
}

/** True if an unreadable record makes the controller leave one of these subjects alone. */
export function isHeldByUnreadable(cluster: Cluster, subjects: readonly string[]): boolean {
  return (cluster.records.unreadable ?? []).some(({ kind, id }) => {
    const consequence = IF_UNREADABLE[kind];
    if (typeof consequence === 'string') return consequence === 'stop';
    return listHeldSubjects(cluster, consequence, id).some((subject) => subjects.includes(subject));
  });
}
