import type { AwsClients } from '../aws/clients.ts';
import { type ClusterEntry, listClusters, readCluster } from '../aws/cluster-directory.ts';
import { suggest } from '../base/text/suggest.ts';
import { OperateError } from './errors.ts';

/**
 * Finds the cluster of that name, or the only one of the account and Region. With a name it makes one call, and lists the
 * other clusters only if it finds none.
 * @param describeLocation names the account and the Region for an error
 * @throws OperateError `NoCluster`, `WhichCluster`; AWS's errors
 */
export async function locateCluster(
  ssm: AwsClients['ssm'],
  name: string | undefined,
  describeLocation = async () => 'this account and Region',
): Promise<ClusterEntry> {
  if (name !== undefined) {
    const entry = await readCluster(ssm, name);
    if (entry !== undefined) return entry;
  }
  const all = await listClusters(ssm);
  const [only, ...others] = all;
  if (name === undefined && only !== undefined && others.length === 0) return only;
  const names = all.map(({ cluster }) => cluster);
  const location = await describeLocation();
  if (only === undefined) {
    const found = `there is no cluster in ${location}`;
    throw new OperateError(
      'NoCluster',
      name === undefined ? found : `can't find "${name}": ${found}`,
      NOT_FOUND_ADVICE,
    );
  }
  if (name === undefined) {
    const found = `there are ${all.length} clusters in ${location}: ${names.join(', ')}`;
    throw new OperateError('WhichCluster', found, 'Choose one with --cluster or EVERSWARM_CLUSTER.');
  }
  const suggestion = suggest(name, names);
  const found = `there is no cluster "${name}" in ${location}, only ${names.join(', ')}`;
  throw new OperateError(
    'NoCluster',
    found,
    suggestion === undefined ? NOT_FOUND_ADVICE : `Did you mean --cluster ${suggestion}?`,
  );
}

const NOT_FOUND_ADVICE =
  'Check AWS_PROFILE and AWS_REGION, or --profile and --region. ' +
  'If you have not created the cluster yet, see `everswarm docs getting-started`. ' +
  'If you have removed the cluster, `everswarm cluster leftovers` lists what still costs money.';
