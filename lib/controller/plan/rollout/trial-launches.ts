import type { Cluster } from '../../../cluster/cluster.ts';
import { judgeLaunchOutcome } from '../../../cluster/launches/launches.ts';
import { wasImageRefused } from '../../../cluster/launches/refused-image.ts';
import type { Action, ActionOf, Plan } from '../action.ts';

/**
 * Lets only a single launch have a new AMI that is still being tested (Safety 40). If several machines are lost before
 * any machine has the new AMI, they all come back with the previous AMI, and none of them waits.
 */
export function oneMachineOnTrial(cluster: Cluster, plan: Plan): Plan {
  const onTrial = new Set(
    cluster.groups.flatMap(({ name, trial }) => (trial?.needsMachine && !trial.isFormerWithdrawn ? name : [])),
  );
  if (onTrial.size === 0) return plan;
  const actions = plan.actions.map((action): Action => {
    if (action.kind !== 'launch' || !onTrial.has(action.group) || isOnlyLaunch(cluster, plan, action)) return action;
    const good = cluster.lastGoodGroups.get(action.group);
    if (good === undefined || wasImageRefused(cluster.records, action.group, good.image.imageId)) return action;
    const hasSameType = good.spec.instanceType === cluster.committed.spec.groups[action.group]?.instanceType;
    return { ...action, version: good.version, ...(!hasSameType && { fallback: undefined }) };
  });
  return { ...plan, actions };
}

function isOnlyLaunch(cluster: Cluster, { actions }: Plan, { group, slot, order }: ActionOf<'launch'>): boolean {
  if (order.kind === 'subnet' && order.count > 1) return false;
  if (actions.some((other) => other.kind === 'launch' && other.group === group && other.slot !== slot)) return false;
  // The group's latest launches for other IP addresses or zones. If EC2 doesn't list the machine of such a launch yet,
  // that machine may already have the new AMI.
  const others = [...cluster.records.launches.values()].filter((other) => other.group === group && other.slot !== slot);
  return others.every((other) => judgeLaunchOutcome(cluster, other.slot).kind !== 'unseen');
}
