import {
  type CloudFormationClient,
  DescribeStacksCommand,
  paginateDescribeStackEvents,
  paginateListStacks,
  type Stack,
  type StackEvent,
} from '@aws-sdk/client-cloudformation';
import { RUN_TAG, type RunNames } from './names.ts';

/** The IDs of the resources of a type, such as `AWS::EC2::Volume`, whose logical IDs begin with `prefix`. */
export type Created = (type: string, prefix?: string) => readonly string[];

/**
 * Finds what the run's stack has created, also after a rollback or its deletion: CloudFormation keeps the events of a stack
 * for 90 days. @throws AWS's errors
 */
export async function readCreated(client: CloudFormationClient, { stack, cluster }: RunNames): Promise<Created> {
  const resources = new Map<string, StackEvent>();
  for (const StackName of await stackIds(client, stack)) {
    const { Stacks = [] } = await client.send(new DescribeStacksCommand({ StackName }));
    if (!Stacks.some((one) => isOfRun(one, cluster))) continue;
    for await (const { StackEvents = [] } of paginateDescribeStackEvents({ client }, { StackName })) {
      for (const event of StackEvents) if (event.PhysicalResourceId) resources.set(event.PhysicalResourceId, event);
    }
  }
  return (type, prefix = '') =>
    [...resources].flatMap(([id, { ResourceType, LogicalResourceId = '' }]) =>
      ResourceType === type && LogicalResourceId.startsWith(prefix) ? id : [],
    );
}

export function isOfRun({ Tags = [] }: Stack, cluster: string): boolean {
  return Tags.some(({ Key, Value }) => Key === RUN_TAG && Value === cluster);
}

/** Only its ID names a deleted stack. */
async function stackIds(client: CloudFormationClient, name: string): Promise<readonly string[]> {
  const ids: string[] = [];
  for await (const { StackSummaries = [] } of paginateListStacks({ client }, {})) {
    ids.push(...StackSummaries.flatMap(({ StackName, StackId = [] }) => (StackName === name ? StackId : [])));
  }
  return ids;
}
