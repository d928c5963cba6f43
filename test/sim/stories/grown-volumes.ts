import assert from 'node:assert/strict';
import { TAG } from '../../../lib/base/names.ts';
import type { World } from '../world.ts';

/** Doubles the size of a machine's state volume, as `cdk deploy` does after a change of `volume.sizeGiB`. */
export function growStateVolume({ region, fleet }: World, instanceId: string): Promise<void> {
  const volumes = [...region.internals.ec2.volumes];
  const volume = volumes.find(
    ({ attachment, tags }) => attachment?.instanceId === instanceId && tags.has(TAG.logicalId),
  );
  assert.ok(volume !== undefined, `${instanceId} has no state volume`);
  return fleet.growVolume(volume.id, volume.size * 2);
}
