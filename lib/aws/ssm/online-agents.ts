import { DescribeInstanceInformationCommand, type SSMClient } from '@aws-sdk/client-ssm';

/** DescribeInstanceInformation returns at most 50 instances a page (MaxResults). */
export const AGENTS_PER_CALL = 50;

/**
 * Returns the instances whose agent is `Online`. Asks by id, because the account may have thousands of other machines.
 * A dead agent stays `Online` for some minutes.
 *
 * @throws the SDK's error
 */
export async function readOnlineAgents(ssm: SSMClient, instanceIds: readonly string[]): Promise<Set<string>> {
  const online = new Set<string>();
  const calls: Promise<void>[] = [];
  for (let at = 0; at < instanceIds.length; at += AGENTS_PER_CALL) {
    calls.push(readPages(ssm, instanceIds.slice(at, at + AGENTS_PER_CALL), online));
  }
  await Promise.all(calls);
  return online;
}

async function readPages(ssm: SSMClient, instanceIds: readonly string[], online: Set<string>): Promise<void> {
  let token: string | undefined;
  do {
    const page = await ssm.send(
      new DescribeInstanceInformationCommand({
        Filters: [{ Key: 'InstanceIds', Values: [...instanceIds] }],
        MaxResults: AGENTS_PER_CALL,
        NextToken: token,
      }),
    );
    for (const agent of page.InstanceInformationList ?? []) {
      if (agent.InstanceId !== undefined && agent.PingStatus === 'Online') online.add(agent.InstanceId);
    }
    token = page.NextToken;
  } while (token !== undefined && token !== '');
}
