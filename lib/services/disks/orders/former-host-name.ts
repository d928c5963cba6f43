import type { Cluster } from '../../../cluster/cluster.ts';
import { diskById } from '../../../cluster/disks/disks.ts';
import { diskRecordOf } from '../../../operate/disks/disk-situation.ts';
import { readTaggedDisk } from '../../rules/inventory/disk-tags.ts';
import { deriveDefaultHostName } from '../../rules/start/disk-host-name.ts';

/**
 * Safety 34: warns if a restore or a copy gives `db.task` the data of `db`, or the other way round, because a running
 * service keeps its host name. Known database servers get no warning, since they open their data under both names.
 * @param sourceTag the tag that says how the restored data was last used
 */
export function warnOfFormerHostName(
  cluster: Cluster,
  volume: string,
  sourceTag: string | undefined,
): readonly string[] {
  const source = readTaggedDisk(volume, sourceTag);
  const presentTag = diskById(cluster, diskRecordOf(cluster, volume)?.diskId)?.disk?.lastUse;
  const [former, present] = [source?.uses[0], readTaggedDisk(volume, presentTag)?.uses[0]];
  if (former === undefined || present === undefined || source?.databases !== undefined) return [];
  if (former.hasTaskSuffix === present.hasTaskSuffix) return [];
  return [
    `This data was written under another host name than ${present.service} has now. If its program stores data under ` +
      `the host name, first deploy ${present.service} with \`hostname: ${deriveDefaultHostName(former)}\`.`,
  ];
}
