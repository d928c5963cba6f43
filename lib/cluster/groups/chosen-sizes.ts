import { rangeOf } from '../../spec/groups/groups.ts';
import type { ClusterSpec, GroupSpec } from '../../spec/spec.ts';
import type { PlanInput } from '../input.ts';
import type { Records } from '../records.ts';
import type { InstanceSeen, Observation } from '../seen/observation.ts';
import { isLive } from './groups.ts';

interface Sized<C> {
  readonly committed: C;
  readonly records: Pick<Records, 'sizes'>;
  readonly observation?: Pick<Observation, 'instances'>;
}

/**
 * Gives each autoscaling group the size that the controller has chosen last, within the declared range. The size is
 * stored apart from `swarm.yaml`, so that no deployment resets it. A group that had a fixed size before keeps its
 * machines until the controller has checked their tasks.
 */
export function withChosenSizes<C extends { readonly spec: ClusterSpec }, T extends Sized<C>>(input: T): T {
  const { committed, records, observation } = input;
  const changed = Object.entries(committed.spec.groups).flatMap(([name, group]): [string, GroupSpec][] => {
    const range = rangeOf(group);
    if (range === undefined) return [];
    const isLiveMember = (instance: InstanceSeen) =>
      instance.group === name && instance.logicalId === undefined && isLive(instance);
    const chosen = records.sizes?.get(name)?.size ?? observation?.instances.filter(isLiveMember).length ?? range.min;
    const size = Math.min(range.max, Math.max(range.min, chosen));
    return size === range.min ? [] : [[name, { ...group, allocation: { kind: 'size', size, range } }]];
  });
  if (changed.length === 0) return input;
  const groups = { ...committed.spec.groups, ...Object.fromEntries(changed) };
  return { ...input, committed: { ...committed, spec: { ...committed.spec, groups } } };
}

/** The IDs of the machines that the controller has chosen to remove, because their tasks fit on the other machines. */
export function chosenToLeave({ records }: Pick<PlanInput, 'records'>, group: string): ReadonlySet<string> {
  return new Set(records.sizes?.get(group)?.leaving);
}
