import { awaitAtMost } from '../../base/clock.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import { isLive } from '../../cluster/groups/groups.ts';
import { LIMITS } from '../../cluster/limits.ts';
import type { InstanceSeen, Observation } from '../../cluster/seen/observation.ts';
import type { Plan } from '../plan/action.ts';
import { isBookkeeping } from '../plan/action-table.ts';
import type { PassDependencies } from './pass.ts';

/*
 * A pass reads AWS before it asks the managers, and no event announces the agent of a new worker. So a pass with a quorum
 * reads AWS again. Otherwise the join would wait until the next pass has asked all managers again.
 */

/** Milliseconds. */
const LOOKING = { every: 500, longest: 2_500 } as const;

function workersOf({ sizedGroups }: Cluster): readonly InstanceSeen[] {
  return sizedGroups.flatMap(({ group, instances }) => (group.spec.flavor === 'swarm-worker' ? instances : []));
}

/** The ids of the new workers whose agent is worth a short wait. None if that would delay other work. */
export function bootingWorkers(cluster: Cluster, { actions, isPressing, askCanWait }: Plan): readonly string[] {
  const { agentsOnline } = cluster.observation;
  const hasOtherWork = actions.some((action) => action.kind !== 'removeNodes' && !isBookkeeping(action));
  if (!agentsOnline.seen || hasOtherWork || isPressing || askCanWait) return [];
  return workersOf(cluster)
    .filter((one) => isLive(one) && cluster.now - one.launchedAt < LIMITS.engine && !agentsOnline.value.has(one.id))
    .map(({ id }) => id);
}

/** Waits a moment for the agent of one of these workers. @returns what the observation lacks for their join */
export async function awaitAgents(
  deps: PassDependencies,
  { cluster, booting }: { readonly cluster: Cluster; readonly booting: readonly string[] },
  signal: AbortSignal,
): Promise<Partial<Observation>> {
  const { clock } = deps;
  const deadline = clock.monotonic() + LOOKING.longest;
  while (!signal.aborted && clock.monotonic() < deadline) {
    // The next pass reads again, and reports a failure.
    const reading = deps.observe().catch(() => undefined);
    const seen = await awaitAtMost(reading, { clock, patience: deadline - clock.monotonic(), signal });
    if (seen?.agentsOnline.seen !== true) break;
    const agents = seen.agentsOnline.value;
    const online = booting.filter((id) => agents.has(id));
    if (online.length > 0) return newsOf(cluster, seen, online);
    await clock.sleep(LOOKING.every);
  }
  return {};
}

/** Takes only the new workers and the ended ones, because all else must stay older than the managers' answers. */
function newsOf(cluster: Cluster, seen: Observation, online: readonly string[]): Partial<Observation> {
  const { instances, agentsOnline } = cluster.input.observation;
  const ending = new Set(workersOf(cluster).flatMap(({ id, state }) => (state === 'shutting-down' ? id : [])));
  const news = seen.instances.filter(
    ({ id, state }) => online.includes(id) || (ending.has(id) && state === 'terminated'),
  );
  const byId = new Map(news.map((one) => [one.id, one]));
  return {
    instances: instances.map((one) => byId.get(one.id) ?? one),
    agentsOnline: { seen: true, value: new Set([...(agentsOnline.seen ? agentsOnline.value : []), ...online]) },
  };
}
