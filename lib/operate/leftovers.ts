import { readCluster } from '../aws/cluster-directory.ts';
import { errorCode, errorMessage, isAwsError, isNotFound, isUnauthorized } from '../aws/errors.ts';
import {
  findLeftoverDnsRecords,
  findLeftoverLogGroups,
  findLeftoverRepository,
  findLeftoverSecrets,
} from '../aws/leftovers/elsewhere.ts';
import {
  listPastCopyRegions,
  listRemovedClusters,
  readStackHistory,
  type StackHistory,
} from '../aws/leftovers/history.ts';
import { findLeftoverTables } from '../aws/leftovers/in-dynamodb.ts';
import { findLeftoverElasticIps, findLeftoverSnapshots, findLeftoverVolumes } from '../aws/leftovers/in-ec2.ts';
import { findLeftoverBuckets } from '../aws/leftovers/in-s3.ts';
import { createRegionAccess, type Leftover, type RegionAccess } from '../aws/leftovers/leftover.ts';
import { readInstances } from '../controller/observe/ec2/instances.ts';
import { DISK_BACKUP_FIELDS } from '../spec/settings/disk-backup.ts';
import { OperateError } from './errors.ts';

export interface ClusterLeftovers {
  /**
   * The AWS resources that a removed cluster has left, in the order in which to delete them. A resource that is needed
   * to find others comes after them.
   */
  readonly found: readonly Leftover[];
  /** The kinds of resources that this person may not list, each with AWS's reason. */
  readonly unread: readonly string[];
  /** The other Regions to which the cluster has copied its backups and secrets. */
  readonly copiedTo: readonly string[];
}

type Finder = (aws: RegionAccess, cluster: string, history: StackHistory) => Promise<Leftover[]>;

const FINDERS: Readonly<Record<string, Finder>> = {
  snapshots: findLeftoverSnapshots,
  volumes: findLeftoverVolumes,
  addresses: findLeftoverElasticIps,
  buckets: findLeftoverBuckets,
  'the repository': findLeftoverRepository,
  secrets: findLeftoverSecrets,
  tables: findLeftoverTables,
  'DNS records': findLeftoverDnsRecords,
};

/**
 * Finds the name of the removed cluster that CloudFormation remembers in this Region, for a command that names no
 * cluster.
 * @throws OperateError `WhichCluster` unless there is exactly one; AWS's errors
 */
export async function findOnlyRemovedCluster(aws: RegionAccess): Promise<string> {
  const all = await listRemovedClusters(aws);
  const [only, ...others] = all;
  if (only !== undefined && others.length === 0) return only;
  const message =
    only === undefined
      ? `CloudFormation remembers no removed cluster in ${aws.region}`
      : `${all.length} clusters were removed in ${aws.region}: ${all.join(', ')}`;
  throw new OperateError('WhichCluster', message, 'Name one with --cluster.');
}

/** Finds all that a removed cluster has left in the Region. @throws OperateError `ClusterExists`; AWS's errors */
export async function findClusterLeftovers(aws: RegionAccess, cluster: string): Promise<ClusterLeftovers> {
  const refuse = (why: string): never => {
    const remedy =
      '`npx cdk destroy` removes the cluster. Afterwards, this command lists what is left. For unused images, add --images.';
    throw new OperateError('ClusterExists', `the cluster "${cluster}" still exists in ${aws.region}${why}`, remedy);
  };
  const sign = await findSignOfLife(aws, cluster);
  if (sign !== undefined) refuse(sign);

  const unread: string[] = [];
  const emptyIfDenied = (kind: string, listing: Promise<Leftover[]>) =>
    listing.catch((error: unknown) => {
      if (!isUnauthorized(error)) throw error;
      unread.push(`${kind}: ${errorMessage(error)}`);
      return [];
    });
  const logGroups = await emptyIfDenied('log groups', findLeftoverLogGroups(aws, cluster));
  const history = await readStackHistory(
    aws,
    cluster,
    logGroups.map(({ id }) => id),
  );
  if (history.standing !== undefined) refuse(`: its stack ${history.standing.name} is ${history.standing.status}`);
  const others = Object.entries(FINDERS).map(([kind, find]) => emptyIfDenied(kind, find(aws, cluster, history)));
  const found = await protectLiveCopies(aws, cluster, [...(await Promise.all(others)).flat(), ...logGroups]);
  return { found, unread: unread.sort(), copiedTo: listPastCopyRegions(history) };
}

/**
 * Checks whether the cluster still exists. Returns `undefined` if it has neither its SSM parameter nor a machine.
 * Otherwise returns text to append to the message "the cluster still exists", which names a machine or is empty.
 */
async function findSignOfLife(aws: RegionAccess, cluster: string): Promise<string | undefined> {
  if ((await readCluster(aws.ssm, cluster)) !== undefined) return '';
  const machine = (await readInstances(aws.ec2, cluster)).instances.find(({ state }) => state !== 'terminated');
  return machine && `: its machine ${machine.id} is ${machine.state}`;
}

/**
 * Marks the backups and secrets that are copies from another Region as not to be deleted, because the cluster there may
 * still need them. They stay deletable only if that Region confirms that the cluster is gone.
 */
async function protectLiveCopies(aws: RegionAccess, cluster: string, found: readonly Leftover[]): Promise<Leftover[]> {
  const reasons = new Map<string | undefined, string | undefined>();
  for (const region of new Set(found.flatMap(({ copiedFrom }) => copiedFrom ?? []))) {
    reasons.set(region, await explainWhyCopiesStay(aws, cluster, region));
  }
  return found.map((leftover) => {
    const stays = reasons.get(leftover.copiedFrom);
    return stays === undefined ? leftover : { ...leftover, stays, remove: undefined };
  });
}

async function explainWhyCopiesStay(aws: RegionAccess, cluster: string, region: string): Promise<string | undefined> {
  if (!DISK_BACKUP_FIELDS.copyTo.safeParse(region).success) return 'it is a copy, and its tag names no Region';
  const otherRegion = createRegionAccess({ ...aws.options, region, maxAttempts: 2 }, aws.clock);
  try {
    const sign =
      (await findSignOfLife(otherRegion, cluster)) ?? (await readStackHistory(otherRegion, cluster, [])).standing;
    return sign === undefined ? undefined : `it is a copy, and its cluster still exists in ${region}`;
  } catch (error) {
    if (!isAwsError(error)) throw error;
    return `it is a copy, and ${region} doesn't say whether its cluster exists (${errorCode(error)})`;
  }
}

/** The result of deleting one AWS resource that a removed cluster has left. */
export interface LeftoverRemoval {
  readonly leftover: Leftover;
  /** Why AWS has refused the deletion. @default the leftover is deleted */
  readonly error?: string;
}

/**
 * Deletes the leftovers that a person has seen and confirmed. They are listed again first, because the question may
 * have been open for long. If AWS refuses one deletion, the others continue.
 * @throws OperateError `ClusterExists`; AWS's errors, before anything is deleted
 */
export async function* deleteLeftovers(
  aws: RegionAccess,
  cluster: string,
  confirmed: readonly Leftover[],
): AsyncGenerator<LeftoverRemoval> {
  for (const leftover of (await findClusterLeftovers(aws, cluster)).found) {
    if (!confirmed.some(({ kind, id }) => kind === leftover.kind && id === leftover.id)) continue;
    yield leftover.remove === undefined
      ? { leftover, error: leftover.stays }
      : { leftover, ...(await catchRefusal(leftover.remove())) };
  }
}

async function catchRefusal(removing: Promise<unknown>): Promise<Pick<LeftoverRemoval, 'error'>> {
  try {
    await removing;
    return {};
  } catch (error) {
    if (!isAwsError(error)) throw error;
    return isNotFound(error) ? {} : { error: errorMessage(error) };
  }
}
