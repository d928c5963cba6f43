import type { VolumeUserSeen } from '../../lib/cluster/seen/volume-use-seen.ts';
import { nodeIdOf } from './cluster-answers.ts';

/** A service with the local volume `shop_data`, whose tasks run on these machines. */
export function keeper(instanceIds: readonly string[], change: Partial<VolumeUserSeen> = {}): VolumeUserSeen {
  const nodeIds = instanceIds.map(nodeIdOf);
  return { name: 'shop_db', isGlobal: false, wishes: [], local: ['shop_data'], nodeIds, ...change };
}
