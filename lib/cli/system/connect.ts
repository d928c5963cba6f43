import { hostname, userInfo } from 'node:os';
import { createAlarmReader } from '../../aws/alarms.ts';
import { outwaitThrottling } from '../../aws/calls/outwait-throttling.ts';
import { createAwsClients } from '../../aws/clients.ts';
import { readRepository } from '../../aws/cluster-directory.ts';
import { createEcrClient, openImageRepository } from '../../aws/ecr.ts';
import { createServiceLogReader } from '../../aws/service-logs.ts';
import { createSecretStore, createSecretsClientFactory } from '../../aws/stack-secrets.ts';
import { systemClock } from '../../base/system-clock.ts';
import { SECOND } from '../../base/time.ts';
import { restoreTable } from '../../infra/custom-resources/cluster/update/restore-table.ts';
import { locateCluster } from '../../operate/locate.ts';
import type { ManagerTimeouts } from '../../operate/manager-timeouts.ts';
import { createOperator } from '../../operate/operator.ts';
import { createContainerRunner } from '../../services/swarm/terminal/in-container.ts';
import { CliError } from '../cli-error.ts';
import type { ClusterConnection, ClusterLocation } from '../command-context.ts';
import { EXIT } from '../exit-codes.ts';
import { ENDPOINT_URL_REMEDY } from '../explain.ts';

/** How long a call is retried while AWS throttles it. The time is short, because a user waits for the answer. */
const THROTTLING_TIMEOUT = 10 * SECOND;

/** Finds the cluster in AWS. @throws CliError, OperateError, AWS's errors */
export async function connectToCluster(
  { cluster, region, profile }: ClusterLocation,
  timeouts?: ManagerTimeouts,
): Promise<ClusterConnection> {
  checkEndpoint();
  const throttling = { clock: systemClock, giveUpAt: () => systemClock.monotonic() + THROTTLING_TIMEOUT };
  const aws = outwaitThrottling(createAwsClients({ region, profile }), throttling);
  const clusterName = cluster ?? process.env['EVERSWARM_CLUSTER'];
  const resolvedRegion = await readRegion(() => aws.ssm.config.region());
  const entry = await locateCluster(aws.ssm, clusterName === '' ? undefined : clusterName);
  const operator = createOperator({ entry, by: whoAmI(), aws, clock: systemClock });
  return {
    operator,
    containers: createContainerRunner({ ...operator, timeouts }),
    region: resolvedRegion,
    credentials: await aws.ssm.config.credentials(),
    alarms: createAlarmReader({ region, profile }, entry.cluster),
    restoreTable: (began) => restoreTable({ ...entry, dynamo: aws.dynamo, clock: systemClock }, began),
    serviceLogs: createServiceLogReader({ region, profile }),
    secrets: createSecretStore({
      ...entry,
      dynamo: aws.dynamo,
      client: createSecretsClientFactory({ region, profile }),
    }),
    async readSecret(name) {
      // The Secrets Manager client is loaded late, because most commands never need it.
      const { readSecretText } = await import('../../aws/secret-text.ts');
      return await readSecretText(name, { region, profile });
    },
    async findRepository() {
      const uri = await readRepository(aws.ssm, entry.cluster);
      return uri === undefined
        ? undefined
        : openImageRepository(createEcrClient({ region, profile }), uri, entry.cluster);
    },
  };
}

/** Refuses an AWS_ENDPOINT_URL that is not an HTTP URL. @throws CliError */
export function checkEndpoint(): void {
  const endpoint = process.env['AWS_ENDPOINT_URL'] ?? '';
  if (endpoint !== '' && !/^https?:/.test(endpoint)) {
    throw new CliError(EXIT.aws, `AWS_ENDPOINT_URL is not a URL with http or https: ${endpoint}`, ENDPOINT_URL_REMEDY);
  }
}

/**
 * Reads the Region. The SDK's errors here have no code, and all of them mean a wrong configuration.
 * @throws CliError
 */
export async function readRegion(read: () => Promise<string>): Promise<string> {
  try {
    return await read();
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error);
    throw new CliError(EXIT.aws, `can't find the AWS Region: ${reason}`, 'Set --region or AWS_REGION.');
  }
}

/**
 * The user's name as `user@host`, for the history and the event log, so that colleagues know whom to ask. CloudTrail
 * has the AWS identity.
 */
function whoAmI(): string {
  const host = hostname().split('.', 1)[0] ?? 'somewhere';
  try {
    return `${userInfo().username}@${host}`;
  } catch {
    // `userInfo()` throws if the user ID has no name, as is common in a container.
    return `${process.env['USER'] ?? 'somebody'}@${host}`;
  }
}
