import { type Cluster, hasQuorum } from '../../../cluster/cluster.ts';
import { machinesWithTasks, machinesWithWrongNames } from '../../../cluster/health/tasks-network.ts';
import { LIMITS } from '../../../cluster/limits.ts';
import { until } from '../../../cluster/waits/wait-kinds.ts';
import type { Plan } from '../action.ts';
import { createWait, withWaits } from '../waits.ts';
import { findVoluntaryDrains, withoutDrains } from '../without-drains.ts';

/** What the status shows while a drain is delayed because tasks can't yet resolve the DNS names of all services. */
const NAMES = until('namesResolved');

/**
 * Delays the next voluntary drain while tasks don't find other services by name. On a new machine, that can take a
 * minute although its tasks run. After two minutes the drain follows anyway, because a machine could lie. Repairs don't
 * wait.
 */
export function delayUntilNamesResolve(cluster: Cluster, plan: Plan): Plan {
  if (!hasQuorum(cluster)) return plan;
  const voluntary = findVoluntaryDrains(cluster, plan);
  if (voluntary.size === 0) return plan;
  if (cluster.observation.network === undefined) return { ...plan, askAboutNetwork: machinesWithTasks(cluster) };
  const wrong = machinesWithWrongNames(cluster).map(({ instanceId, wrong: { what } }) => {
    const wait = createWait(cluster, NAMES, instanceId);
    return { what, wait, isOver: cluster.now - wait.since >= LIMITS.names };
  });
  const alreadyReported = new Set(plan.held.flatMap(({ rule, subject }) => (rule === 'names' ? [subject] : [])));
  const held = wrong
    .filter(({ wait, isOver }) => isOver && !alreadyReported.has(wait.subject))
    .map(({ what, wait: { subject } }) => {
      return { rule: 'names' as const, subject, reason: `${what}; the drain follows`, until: undefined };
    });
  // A wait that is over stays in the plan, because it would otherwise start again while the drain is being prepared.
  const planWithReports = {
    ...plan,
    held: [...plan.held, ...held],
    waiting: withWaits(
      plan,
      wrong.map(({ wait }) => wait),
    ),
  };
  if (wrong.every(({ isOver }) => isOver)) return planWithReports;
  return { ...planWithReports, actions: withoutDrains(plan.actions, voluntary) };
}
