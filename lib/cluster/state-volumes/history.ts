import type { Cluster } from '../cluster.ts';
import { slotOfLogicalId } from '../groups/groups.ts';
import type { StateVolumeHistory } from '../launches/launch-record.ts';
import type { EbsVolumeSeen } from '../seen/observation.ts';

/**
 * Says why a machine's EBS volume for Docker should have data, so that it must not be formatted. Returns `undefined` if
 * nothing shows that it ever had any.
 */
export function findStateVolumeHistory(
  { committed, records }: Pick<Cluster, 'committed' | 'records'>,
  logicalId: string,
  volume: EbsVolumeSeen,
): StateVolumeHistory | undefined {
  if (volume.snapshotId !== undefined) return 'snapshot';
  if (committed.deployment.adoptedVolumes?.[logicalId] === volume.id) return 'used';
  const record = records.launches.get(slotOfLogicalId(logicalId));
  const placement = record?.request.placement;
  if (placement?.kind !== 'interface' || placement.volumeId !== volume.id) return undefined;
  // The EBS volume counts as `used` if the last machine that was launched with it became healthy. Otherwise, return
  // what was known about the volume before that launch, which the launch request has stored. That way a failed launch
  // doesn't make a used volume look new.
  return record?.confirmedAt === undefined ? placement.volumeHistory : 'used';
}
