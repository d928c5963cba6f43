import assert from 'node:assert/strict';
import { publishImage } from '../../lab/region/ec2/images.ts';
import type { Image } from '../../lab/region/ec2/model.ts';
import type { DeployedCluster } from './deployed-cluster.ts';

const MONTH = 31 * 24 * 3_600_000;

/** Publishes an AMI, and makes the group's pin and its last check a month older. @returns the AMI's id */
export async function publishNextMonth(
  { stage, lab, progress }: DeployedCluster,
  group: string,
  { flaw, docker }: Pick<Image, 'flaw' | 'docker'> = {},
): Promise<string> {
  const { store } = stage;
  const lease = await progress.until('the lease is free', 300, async () => {
    const acquisition = await store.acquire('the test');
    return acquisition.acquired ? acquisition : undefined;
  });
  const { committed, records } = await store.load();
  const [pin, source] = [committed?.images[group], committed?.spec.groups[group]?.ami.source];
  assert.ok(committed !== undefined && pin !== undefined && source?.kind === 'parameter');
  const imageId = publishImage(lab.region.internals.ec2, source.name, flaw, docker);
  const check = records.imageChecks?.get(group);
  if (check !== undefined) await store.put(lease.lease, 'imageChecks', { ...check, at: check.at - MONTH });
  const { version, ...rest } = committed;
  const images = { ...rest.images, [group]: { ...pin, pinnedAt: pin.pinnedAt - MONTH } };
  await store.commit(version, { ...rest, images });
  await store.release(lease.lease, lease.wanted);
  return imageId;
}
