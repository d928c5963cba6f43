import type { Cluster } from '../cluster.ts';
import type { VolumeUseSeen } from '../seen/volume-use-seen.ts';

const NONE: VolumeUseSeen = { services: [], labelled: [], isCut: false };

/** How the services use volumes. `undefined` without a quorum, or if no manager could list the volumes. */
export function findVolumeUse({ swarm, trustedAnswers }: Cluster): VolumeUseSeen | undefined {
  if (swarm.kind !== 'quorum') return undefined;
  // The answers of the managers that could list the volumes. A manager that can't list the nodes has no leader, so its
  // missing list of volumes doesn't mean that there are none.
  const lists = trustedAnswers.filter(({ nodes, volumes }) => nodes !== undefined && volumes !== 'unknown');
  const completeLists = lists.filter(({ volumes }) => typeof volumes !== 'object' || !volumes.isCut);
  const best = completeLists.find(({ instanceId }) => instanceId === swarm.via) ?? completeLists[0] ?? lists[0];
  if (best === undefined || best.volumes === 'unknown') return undefined;
  return best.volumes ?? NONE;
}

/** Maps each service to its volumes that have a disk or whose data matters. Returns `undefined` if that is unknown. */
export function volumesByService(cluster: Cluster): ReadonlyMap<string, readonly string[]> | undefined {
  const entries = findVolumeUse(cluster)?.services.map(({ name, wishes, local }) => {
    const names = new Set([...wishes.map(({ volume }) => volume), ...local]);
    return [name, [...names]] as const;
  });
  return entries && new Map(entries);
}
