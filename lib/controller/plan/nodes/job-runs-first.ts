import { type Cluster, hasQuorum } from '../../../cluster/cluster.ts';
import { JOB_LIMITS } from '../../../cluster/jobs/limits.ts';
import { nodesWithRuns } from '../../../cluster/jobs/places.ts';
import { until } from '../../../cluster/waits/wait-kinds.ts';
import type { Plan } from '../action.ts';
import { createWait, withWaits } from '../waits.ts';
import { findVoluntaryDrains, withoutDrains } from '../without-drains.ts';

const RUNS = until('jobRunsEnded');

/** Delays a voluntary drain for some minutes while a job runs on the machine, because the drain would end that run. */
export function delayUntilJobsEnd(cluster: Cluster, plan: Plan): Plan {
  const nodes = nodesWithRuns(cluster);
  if (nodes.size === 0 || !hasQuorum(cluster)) return plan;
  const busy = [...findVoluntaryDrains(cluster, plan)]
    .filter(([nodeId]) => nodes.has(nodeId))
    .map(([nodeId, instanceId]) => ({ nodeId, wait: createWait(cluster, RUNS, instanceId) }));
  const delayed = busy.filter(({ wait }) => cluster.now - wait.since < JOB_LIMITS.drain);
  const machines = new Map(delayed.map(({ nodeId, wait }) => [nodeId, wait.subject]));
  // Keep each wait for a cron job in the plan until the node is drained, even after its time limit. Otherwise the wait
  // would start from zero if something else delays the drain.
  const waits = busy.map(({ wait }) => wait);
  return { ...plan, actions: withoutDrains(plan.actions, machines), waiting: withWaits(plan, waits) };
}
