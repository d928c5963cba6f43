import { readCluster } from '../aws/cluster-directory.ts';
import { errorMessage, isAwsError, isNotFound, isUnauthorized } from '../aws/errors.ts';
import { leftLogGroups, leftRecords, leftRepository, leftSecrets } from '../aws/leftovers/elsewhere.ts';
import { listRemovedClusters, readHistory, type StackHistory } from '../aws/leftovers/history.ts';
import { leftTables } from '../aws/leftovers/in-dynamodb.ts';
import { leftAddresses, leftSnapshots, leftVolumes } from '../aws/leftovers/in-ec2.ts';
import { leftBuckets } from '../aws/leftovers/in-s3.ts';
import type { Leftover, RegionAccess } from '../aws/leftovers/leftover.ts';
import { readInstances } from '../controller/observe/ec2/instances.ts';
import { OperateError } from './errors.ts';

export interface ClusterLeftovers {
  /** In the order of their deletion: what leads to others comes after them. */
  readonly found: readonly Leftover[];
  /** The kinds that this person may not read, each with AWS's reason. */
  readonly unread: readonly string[];
}

type Finder = (aws: RegionAccess, cluster: string, history: StackHistory) => Promise<Leftover[]>;

const FINDERS: Readonly<Record<string, Finder>> = {
  snapshots: leftSnapshots,
  volumes: leftVolumes,
  addresses: leftAddresses,
  buckets: leftBuckets,
  'the repository': leftRepository,
  secrets: leftSecrets,
  tables: leftTables,
  'DNS records': leftRecords,
};

/** The cluster that was removed, if the Region has only one. @throws OperateError `WhichCluster`; AWS's errors */
export async function onlyRemovedCluster(aws: RegionAccess): Promise<string> {
  const all = await listRemovedClusters(aws);
  const [only, ...others] = all;
  if (only !== undefined && others.length === 0) return only;
  const found =
    only === undefined
      ? `CloudFormation remembers no removed cluster in ${aws.region}`
      : `${all.length} clusters were removed in ${aws.region}: ${all.join(', ')}`;
  throw new OperateError('WhichCluster', found, 'Name one with --cluster.');
}

/** Finds all that a removed cluster has left in the Region. @throws OperateError `ClusterExists`; AWS's errors */
export async function findLeftovers(aws: RegionAccess, cluster: string): Promise<ClusterLeftovers> {
  const refuse = (why: string): never => {
    const remedy = '`npx cdk destroy` removes it. Then this command lists what stays. For unused images, add --images.';
    throw new OperateError('ClusterExists', `the cluster "${cluster}" still exists in ${aws.region}${why}`, remedy);
  };
  if ((await readCluster(aws.ssm, cluster)) !== undefined) refuse('');
  const machine = (await readInstances(aws.ec2, cluster)).instances.find(({ state }) => state !== 'terminated');
  if (machine !== undefined) refuse(`: its machine ${machine.id} is ${machine.state}`);

  const unread: string[] = [];
  const orUnread = (kind: string, reading: Promise<Leftover[]>) =>
    reading.catch((error: unknown) => {
      if (!isUnauthorized(error)) throw error;
      unread.push(`${kind}: ${errorMessage(error)}`);
      return [];
    });
  const logGroups = await orUnread('log groups', leftLogGroups(aws, cluster));
  const history = await readHistory(
    aws,
    cluster,
    logGroups.map(({ id }) => id),
  );
  if (history.standing !== undefined) refuse(`: its stack ${history.standing.name} is ${history.standing.status}`);
  const others = Object.entries(FINDERS).map(([kind, find]) => orUnread(kind, find(aws, cluster, history)));
  return { found: [...(await Promise.all(others)).flat(), ...logGroups], unread: unread.sort() };
}

/** What became of a leftover that was to be deleted. */
export interface LeftoverRemoval {
  readonly leftover: Leftover;
  /** Why AWS has refused. @default it is deleted */
  readonly error?: string;
}

/**
 * Deletes what a person has seen and confirmed. It checks all again first, because the question may have been open for
 * long. A refusal of AWS doesn't stop the others.
 * @throws OperateError `ClusterExists`; AWS's errors, before anything is deleted
 */
export async function* deleteLeftovers(
  aws: RegionAccess,
  cluster: string,
  confirmed: readonly Leftover[],
): AsyncGenerator<LeftoverRemoval> {
  for (const leftover of (await findLeftovers(aws, cluster)).found) {
    if (!confirmed.some(({ kind, id }) => kind === leftover.kind && id === leftover.id)) continue;
    yield leftover.remove === undefined
      ? { leftover, error: leftover.stays }
      : { leftover, ...(await refusalOf(leftover.remove())) };
  }
}

async function refusalOf(removing: Promise<unknown>): Promise<Pick<LeftoverRemoval, 'error'>> {
  try {
    await removing;
    return {};
  } catch (error) {
    if (!isAwsError(error)) throw error;
    return isNotFound(error) ? {} : { error: errorMessage(error) };
  }
}
