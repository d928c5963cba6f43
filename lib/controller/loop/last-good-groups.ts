import type { Store } from '../../aws/store/store.ts';
import { ownEntry } from '../../cluster/groups/groups.ts';
import type { LastGoodGroup, PlanInput } from '../../cluster/input.ts';
import type { Records } from '../../cluster/records.ts';

/** The last good configuration of each paused or unbuildable group. Lost machines come back with it. */
export async function lastGoodGroupsOf(
  store: Pick<Store, 'version'>,
  { rollouts }: Pick<Records, 'rollouts'>,
  unbuildable?: PlanInput['unbuildable'],
): Promise<ReadonlyMap<string, LastGoodGroup>> {
  const paused = [...rollouts.values()].filter(({ group, pause }) => pause !== undefined || unbuildable?.has(group));
  const groups = await Promise.all(
    paused.map(async ({ group, good }): Promise<[string, LastGoodGroup][]> => {
      const committed = good === undefined ? undefined : await store.version(good.version);
      const spec = ownEntry(committed?.spec.groups ?? {}, group);
      const image = ownEntry(committed?.images ?? {}, group);
      if (committed === undefined || spec === undefined || image === undefined) return [];
      return [[group, { version: committed.version, spec, image, values: committed.spec.values }]];
    }),
  );
  return new Map(groups.flat());
}
