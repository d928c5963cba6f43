import type { CommandOutcome } from '../../aws/ssm/command-outcome.ts';
import type { CommandRunner } from '../../aws/ssm/run-command.ts';
import { isNotDeployed } from '../../aws/ssm/run-either-version.ts';
import { buildSiteQuestion } from '../../cluster/addresses/sites.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import type { Sighting } from '../../cluster/seen/observation.ts';
import type { ServiceList } from '../../cluster/seen/service-list.ts';
import { listServices } from '../../controller/observe/services.ts';
import { runningManagers } from '../running-managers.ts';

export const LACKS_DOCUMENT =
  'the cluster lacks the SSM document that lists services, or your role may not run it. Run `npx cdk deploy`';

/**
 * Asks the managers in turn, until one answers, to list the services and to visit their sites.
 */
export async function listWithSites(
  runner: CommandRunner,
  cluster: Cluster,
  managers = runningManagers(cluster),
): Promise<Sighting<ServiceList>> {
  let outcomes: ReadonlyMap<string, CommandOutcome> = new Map();
  const run: CommandRunner['run'] = async (request) => {
    outcomes = await runner.run(request);
    // Whether the cluster has an older version of the SSM document that lists the services, which refuses the
    // parameters with the URLs to test. If so, the document is run again without parameters, and no URL is tested.
    const isOlder = [...outcomes.values()].some(
      (outcome) => outcome.kind === 'failed' && outcome.code === 'InvalidParameters',
    );
    return isOlder ? await runner.run({ ...request, parameters: {} }) : outcomes;
  };
  let list: Sighting<ServiceList> = { seen: false, reason: 'no manager is running' };
  for (const via of managers) {
    list = await listServices({ run }, via, undefined, buildSiteQuestion(cluster));
    if (isNotDeployed(outcomes)) return { seen: false, reason: LACKS_DOCUMENT };
    if (list.seen) break;
  }
  return list;
}
