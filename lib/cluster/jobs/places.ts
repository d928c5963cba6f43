import { declaredGroup } from '../../spec/groups/groups.ts';
import type { Cluster, ClusterWithQuorum } from '../cluster.ts';
import type { JobList } from '../seen/job-list.ts';
import type { SwarmNode } from '../seen/observation.ts';
import { findAttachment } from '../state-volumes/attachment.ts';
import { isMemberOf } from '../swarm/node-owner.ts';

/** The IDs of the nodes on which the last check saw a job run that is still within its time limit. */
export function nodesWithRuns({ records, now }: Pick<Cluster, 'records' | 'now'>): ReadonlySet<string> {
  const runs = records.jobs?.jobs.flatMap((job) => job.runs) ?? [];
  return new Set(runs.flatMap(({ place }) => (place !== undefined && now < place.until ? [place.nodeId] : [])));
}

/**
 * Returns the launch time of the oldest running machine that should be in the Swarm but has no node, if there is one.
 * The containers on such a machine continue to run, for example after `docker node rm --force` or a restore.
 */
export function findOldestStrayLaunch(cluster: ClusterWithQuorum): number | undefined {
  const strays = cluster.instances.filter(({ id, state, group = '' }) => {
    const flavor = declaredGroup(cluster.committed.spec, group)?.flavor;
    const mayRun = state === 'running' || state === 'unknown';
    return mayRun && flavor !== undefined && flavor !== 'vanilla' && cluster.nodesOn(id).length === 0;
  });
  return strays.length === 0 ? undefined : Math.min(...strays.map(({ launchedAt }) => launchedAt));
}

/**
 * Counts a run on a manager that is down as lost once EC2 confirms that the manager's machine has ended, so that the job
 * needn't wait for a new machine. The controller removes the node of a dead worker, which has the same effect. But a
 * manager's node must stay in the Swarm, because the next machine returns as that node (Safety 3).
 */
export function withoutRunsOnEndedManagers(cluster: ClusterWithQuorum, list: JobList): JobList {
  const hasEnded = (nodeId: string | undefined) => {
    const node = cluster.swarm.nodes.find(({ id }) => id === nodeId);
    return node?.state === 'down' && hasManagerMachineEnded(cluster, node);
  };
  const runs = list.runs.map((run) =>
    run.phase === 'cut-off' && hasEnded(run.nodeId)
      ? ({ ...run, phase: 'over', end: 'lost', hasMachineEnded: true } as const)
      : run,
  );
  return { ...list, runs };
}

function hasManagerMachineEnded(cluster: ClusterWithQuorum, node: SwarmNode): boolean {
  const instanceId = cluster.swarm.machines.get(node.id);
  const logicalId = [...cluster.managerIds.all].find((id) => isMemberOf(node, id));
  if (instanceId === undefined || logicalId === undefined) return false;
  const instance = cluster.instancesById.get(instanceId);
  if (instance !== undefined) return instance.state === 'terminated';
  // EC2 lists a terminated instance only for about an hour. Its absence alone proves nothing (Safety 7), but an instance
  // gives up its network interface only when it ends.
  const attachment = findAttachment(cluster, logicalId);
  return typeof attachment !== 'string' && attachment.networkInterface.attachedTo !== instanceId;
}
