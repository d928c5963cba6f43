import type { Store } from '../../aws/store/store.ts';
import { declaredGroups } from '../../cluster/groups/groups.ts';
import type { PlanInput } from '../../cluster/input.ts';
import { committedAtVersion } from '../act/earlier-configuration.ts';
import { findLaunchRequestProblem, findUnbuildableGroups } from '../act/machines/unbuildable.ts';
import { readLastGoodGroups } from './last-good-groups.ts';

/**
 * Finds the groups whose launch request can't be built from the current `swarm.yaml`, and reads the last working
 * configuration of each group that may have to fall back to it. The planner can't do that itself, because it takes the
 * boot script's templates, and earlier versions of `swarm.yaml` from DynamoDB.
 */
export async function readConfigurations(
  store: Pick<Store, 'version'>,
  { committed, records }: Pick<PlanInput, 'committed' | 'records'>,
): Promise<Pick<PlanInput, 'lastGoodGroups' | 'unbuildable' | 'records'>> {
  const unbuildable = findUnbuildableGroups(committed, records);
  const testingNewAmi = declaredGroups({ committed, records, lastGoodGroups: new Map() }).filter(({ trial }) => trial);
  const groupsNeedingFallback = new Set([...(unbuildable?.keys() ?? []), ...testingNewAmi.map(({ name }) => name)]);
  const { lastGoodGroups, unreadable } = await readLastGoodGroups(store, records, groupsNeedingFallback);
  const buildable = [...lastGoodGroups].filter(([group, { version }]) => {
    const configured = committedAtVersion(version, group, { committed, lastGoodGroups });
    return !('ok' in configured) && findLaunchRequestProblem(configured, group, records) === undefined;
  });
  const allRecords =
    unreadable.length === 0 ? records : { ...records, unreadable: [...(records.unreadable ?? []), ...unreadable] };
  return { lastGoodGroups: new Map(buildable), unbuildable, records: allRecords };
}
