import { DeploymentError } from '../../../../aws/deployment-error.ts';
import { readDiskSnapshots } from '../../../../aws/ec2/disk-snapshots.ts';
import { readBackupCopies, selectRegionBackups } from '../../../../aws/ec2/list-backups.ts';
import { isAwsError } from '../../../../aws/errors.ts';
import { awaitAtMost } from '../../../../base/clock.ts';
import { SECOND } from '../../../../base/time.ts';
import type { DiskBackup, RegionBackups } from '../../../../cluster/disks/backups.ts';
import { describeDeniedRegion } from '../../../../cluster/disks/copy-risks.ts';
import { copyRegionOf } from '../../../../spec/settings/disk-backup.ts';
import { diskBackupOf } from '../../../../spec/settings/disks.ts';
import type { ClusterSpec } from '../../../../spec/spec.ts';
import type { DeploymentTools } from '../tools.ts';

/**
 * How long to wait for the Region to which backups are copied. That Region may be down, which must not delay a
 * deployment.
 */
const OTHER_REGION_TIMEOUT = 20 * SECOND;

/**
 * Refuses a new or changed Region for the copies of backups (`copyTo`) if that Region denies this account, because a
 * refused copy can stop the lifecycle policy that takes all backups. In every other case the deployment continues, so
 * that `copyTo` can't block an update, or the rebuilding of a cluster from its backups.
 * @param previous the versions of `swarm.yaml` that the cluster has had until now; none for a new cluster
 * @throws DeploymentError `UnusableCopyRegion`
 */
export async function refuseDeniedCopyRegion(
  spec: ClusterSpec,
  previous: readonly ClusterSpec[],
  tools: DeploymentTools,
): Promise<void> {
  const copyTo = diskBackupOf(spec)?.copyTo;
  if (copyTo === undefined || previous.some((previousSpec) => diskBackupOf(previousSpec)?.copyTo === copyTo)) return;
  const copies = await askCopyRegion(spec, tools);
  if (copies?.deniedTo === undefined) return;
  // The other Region's denial counts only if the same call works in the cluster's own Region. Otherwise the function's
  // new IAM permission may just not be in effect yet.
  const ownBackups = await readOwnBackups(tools);
  if (ownBackups === undefined) return;
  const isRescue = previous.length === 0 && ownBackups.length > 0;
  if (isRescue) return;
  const { what, remedy } = describeDeniedRegion(copies.region, copies.unknown ?? 'denied');
  throw new DeploymentError('UnusableCopyRegion', `${what}. ${remedy}`);
}

/**
 * Lists the copies of the cluster's backups in the second Region, to see whether that Region answers.
 * @returns `undefined` if the cluster copies no backups
 */
export async function askCopyRegion(spec: ClusterSpec, tools: DeploymentTools): Promise<RegionBackups | undefined> {
  const ownRegion = await tools.ec2.config.region();
  const region = copyRegionOf(diskBackupOf(spec), ownRegion);
  if (region === undefined) return undefined;
  const reading = readBackupCopies(tools.ec2In(region), tools.cluster, ownRegion);
  const copies = await awaitAtMost(reading, { clock: tools.clock, timeout: OTHER_REGION_TIMEOUT });
  return copies ?? { region, backups: undefined, unknown: 'no answer in time' };
}

/** The backups and copies of the cluster's disks in its own Region. @returns `undefined` if EC2 doesn't say */
export async function readOwnBackups({ ec2, cluster }: DeploymentTools): Promise<readonly DiskBackup[] | undefined> {
  try {
    return selectRegionBackups(await ec2.config.region(), await readDiskSnapshots(ec2, cluster)).backups;
  } catch (error) {
    if (!isAwsError(error)) throw error;
    return undefined;
  }
}
