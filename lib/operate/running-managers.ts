import type { Cluster } from '../cluster/cluster.ts';

/** IDs of the managers' machines that may be asked. */
export function runningManagers({ instances, trustedManagers }: Cluster): readonly string[] {
  return instances.flatMap(({ id, state }) => (state === 'running' && trustedManagers.has(id) ? [id] : []));
}

/** IDs of the running machines of managers and workers. */
export function runningSwarmMachines({ instances, committed: { spec } }: Cluster): readonly string[] {
  return instances.flatMap(({ id, state, group = '' }) => {
    const flavor = spec.groups[group]?.flavor ?? 'vanilla';
    return state === 'running' && flavor !== 'vanilla' ? [id] : [];
  });
}
