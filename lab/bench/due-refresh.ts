import { DAY } from '../../lib/base/time.ts';
import type { Stage } from '../demo/stage.ts';
import type { Lab } from '../lab.ts';
import { publishImage } from '../region/ec2/images.ts';

/**
 * Publishes a new AMI, and makes the managers' present AMI a month old, so that the controller begins its refresh.
 * @returns a function that says whether the refresh has succeeded
 */
export async function makeRefreshDue({ store }: Stage, lab: Lab): Promise<() => Promise<boolean>> {
  const { committed } = await store.load();
  const [pin, source] = [committed?.images['managers'], committed?.spec.groups['managers']?.ami.source];
  if (committed === undefined || pin === undefined || source?.kind !== 'parameter')
    throw new Error('The managers have no AMI to refresh.');
  publishImage(lab.region.internals.ec2, source.name);
  const { version, ...rest } = committed;
  await store.commit(version, { ...rest, images: { managers: { ...pin, pinnedAt: Date.now() - 31 * DAY } } });
  return async () => ((await store.load()).records.rollouts.get('managers')?.good?.version ?? 0) > version + 1;
}
