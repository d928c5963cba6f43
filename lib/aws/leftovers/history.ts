import {
  paginateDescribeStackEvents,
  paginateListStacks,
  type StackEvent,
  type StackSummary,
} from '@aws-sdk/client-cloudformation';
import * as z from 'zod';
import { clusterParameterName, clusterStackName, TAG } from '../../base/names.ts';
import { tagOf } from '../calls/aws-fields.ts';
import { collectPages, type RegionAccess } from './leftover.ts';

const SCHEDULE = z.object({ CrossRegionCopyRules: z.array(z.object({ Target: z.string() })).default([]) });
const POLICY = 'AWS::DLM::LifecyclePolicy';

const PROPERTIES = z.object({
  Tags: z.array(z.object({ Key: z.string(), Value: z.string() })),
  /** The DNS validation of a certificate. Other resources lack this property. */
  DomainValidationOptions: z.array(z.object({ DomainName: z.string(), HostedZoneId: z.string() })).optional(),
  /** The schedules of a backup policy. Other resources lack this property. */
  PolicyDetails: z.object({ Schedules: z.array(SCHEDULE) }).optional(),
});

/** A resource that a stack has created with the cluster's tag. */
export interface CreatedResource extends z.output<typeof PROPERTIES> {
  readonly type: string;
  readonly id: string;
}

/** What CloudFormation remembers of a cluster. It forgets a stack 90 days after its deletion. */
export interface StackHistory {
  /** The CloudFormation stack that still contains the cluster, if there is one. */
  readonly standing: { readonly name: string; readonly status: string } | undefined;
  readonly created: readonly CreatedResource[];
}

const GONE = 'DELETE_COMPLETE';

/**
 * Reads the events of the cluster's CloudFormation stacks, which name the resources that can't be found by a tag.
 * @param logGroups the names of the cluster's log groups. They begin with the name of their stack, which reveals a
 * stack of the user's own CDK app.
 * @throws AWS's errors
 */
export async function readStackHistory(
  aws: RegionAccess,
  cluster: string,
  logGroups: readonly string[],
): Promise<StackHistory> {
  const isOwn = ({ StackName }: StackSummary) => StackName === clusterStackName(cluster);
  const stacks = (await listStacks(aws)).filter(
    (stack) => isOwn(stack) || logGroups.some((name) => name.startsWith(`${stack.StackName}-`)),
  );
  const created: CreatedResource[] = [];
  for (const stack of stacks) {
    const { StackId, StackName: name = '', StackStatus: status = '' } = stack;
    if (status !== GONE && isOwn(stack)) return { standing: { name, status }, created };
    const pages = paginateDescribeStackEvents({ client: aws.cloudformation }, { StackName: StackId });
    const newestFirst = await collectPages(pages, ({ StackEvents }) => StackEvents);
    const entry = newestFirst.find(({ PhysicalResourceId }) => PhysicalResourceId === clusterParameterName(cluster));
    if (status !== GONE && entry !== undefined && entry.ResourceStatus !== GONE) {
      return { standing: { name, status }, created };
    }
    created.push(
      ...newestFirst.flatMap(readCreatedResource).filter(({ Tags }) => tagOf(Tags, TAG.cluster) === cluster),
    );
  }
  return { standing: undefined, created };
}

export function createdResourceIds({ created }: StackHistory, type: string): readonly string[] {
  return created.filter((resource) => resource.type === type).map(({ id }) => id);
}

/** Lists every Region to which the cluster was ever set to copy its backups (`copyTo`). */
export function listPastCopyRegions({ created }: StackHistory): readonly string[] {
  const schedules = created.flatMap(({ PolicyDetails }) => PolicyDetails?.Schedules ?? []);
  return [...new Set(schedules.flatMap((schedule) => schedule.CrossRegionCopyRules).map(({ Target }) => Target))];
}

/** The clusters whose own stack was deleted, and not created again. @throws AWS's errors */
export async function listRemovedClusters(aws: RegionAccess): Promise<readonly string[]> {
  const start = clusterStackName('');
  const stacks = (await listStacks(aws)).filter(({ StackName }) => StackName?.startsWith(start));
  const names = new Set(stacks.map(({ StackName = '' }) => StackName));
  for (const { StackName = '', StackStatus } of stacks) if (StackStatus !== GONE) names.delete(StackName);
  return [...names].map((name) => name.slice(start.length)).sort();
}

function listStacks({ cloudformation: client }: RegionAccess): Promise<StackSummary[]> {
  return collectPages(paginateListStacks({ client }, {}), ({ StackSummaries }) => StackSummaries);
}

function readCreatedResource({
  ResourceType: type,
  PhysicalResourceId: id,
  ResourceStatus,
  ResourceProperties,
}: StackEvent) {
  // Use the events in which CloudFormation created a resource. For a backup policy, use its updates too, because a
  // policy often gets its rule for copies to another Region later.
  const isRelevant = ResourceStatus === 'CREATE_COMPLETE' || (type === POLICY && ResourceStatus === 'UPDATE_COMPLETE');
  if (type === undefined || id === undefined || !isRelevant) return [];
  try {
    const { data } = PROPERTIES.safeParse(JSON.parse(ResourceProperties ?? '{}'));
    return data === undefined ? [] : [{ type, id, ...data }];
  } catch (error) {
    // CloudFormation may cut long properties. The properties of volumes, tables and certificates are short.
    if (error instanceof SyntaxError) return [];
    throw error;
  }
}
