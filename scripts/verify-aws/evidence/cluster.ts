import { DescribeImagesCommand, DescribeSecurityGroupsCommand, type IpPermission } from '@aws-sdk/client-ec2';
import { readCluster } from '../../../lib/aws/cluster-directory.ts';
import { errorMessage } from '../../../lib/aws/errors.ts';
import { createOperator, type Operator } from '../../../lib/operate/operator.ts';
import type { Clients } from '../account.ts';
import { readCreated } from '../created.ts';
import { StepError } from '../findings.ts';
import { readWarnings } from '../warnings.ts';
import type { Collection } from './collector.ts';
import type { EvidenceSource } from './machines.ts';

interface ClusterSource extends EvidenceSource {
  readonly clients: Clients;
}

export interface ClusterEvidence {
  /** The controller's events, oldest first. */
  readonly events: readonly string[];
  /** Warnings and errors in the functions' logs. */
  readonly warnings: readonly string[];
  /** The AMIs, and the inbound rules of the security groups. */
  readonly setup: readonly string[];
}

const MAX_EVENTS = 1_000;

/** Reads what exists as long as the stack does. Never rejects, because the removal must follow. */
export async function readClusterEvidence(
  source: ClusterSource,
  collections: readonly Collection[],
): Promise<ClusterEvidence> {
  const explain = (what: string) => (error: unknown) => [`can't read ${what}: ${errorMessage(error)}`];
  const [events, warnings, images, rules] = await Promise.all([
    readEvents(source).catch(explain('the events')),
    readWarnings(source.clients, source.names),
    readImages(source, collections).catch(explain('the AMIs')),
    readInboundRules(source).catch(explain('the security groups')),
  ]);
  return { events, warnings, setup: [...images, ...rules] };
}

/** @throws StepError if the stack has not come that far; AWS's errors */
export async function openCluster({ names, clients, clock }: ClusterSource): Promise<Operator> {
  // The error of `locateCluster` would put the names of the account's other clusters into the report.
  const entry = await readCluster(clients.ssm, names.cluster);
  if (entry === undefined) throw new StepError("the stack has not created the cluster's parameter");
  return createOperator({ entry, by: 'verify-aws', aws: clients, clock });
}

async function readEvents(source: ClusterSource): Promise<readonly string[]> {
  const events = await (await openCluster(source)).store.events(MAX_EVENTS);
  return events
    .toReversed()
    .map(
      ({ at, kind, name, subject, reason }) => `${new Date(at).toISOString()} ${kind} ${name} ${subject}: ${reason}`,
    );
}

async function readImages({ clients }: ClusterSource, collections: readonly Collection[]): Promise<readonly string[]> {
  const ids = new Set(collections.flatMap(({ machines }) => machines).flatMap(({ imageId }) => imageId ?? []));
  // Without IDs, EC2 would list every public image.
  if (ids.size === 0) return [];
  const { Images = [] } = await clients.ec2.send(new DescribeImagesCommand({ ImageIds: [...ids] }));
  return Images.map(({ ImageId, Name }) => `AMI ${ImageId}: ${Name}`);
}

async function readInboundRules({ clients, names }: ClusterSource): Promise<readonly string[]> {
  const Values = [...(await readCreated(clients.cloudformation, names))('AWS::EC2::VPC')];
  if (Values.length === 0) return [];
  const { SecurityGroups = [] } = await clients.ec2.send(
    new DescribeSecurityGroupsCommand({ Filters: [{ Name: 'vpc-id', Values }] }),
  );
  return SecurityGroups.filter(({ GroupName }) => GroupName !== 'default').flatMap(
    ({ GroupId, Description, IpPermissions = [] }) => [
      `${GroupId} (${Description}) lets in${IpPermissions.length === 0 ? ' nothing' : ':'}`,
      ...IpPermissions.map(describeRule),
    ],
  );
}

function describeRule({
  IpProtocol,
  FromPort = -1,
  ToPort = -1,
  IpRanges = [],
  UserIdGroupPairs = [],
}: IpPermission): string {
  const sources = [...IpRanges.map(({ CidrIp }) => CidrIp), ...UserIdGroupPairs.map(({ GroupId }) => GroupId)];
  const ports = FromPort === ToPort ? FromPort : `${FromPort}-${ToPort}`;
  const protocol = IpProtocol === '-1' ? 'all protocols' : `protocol ${IpProtocol}`;
  return `* ${FromPort === -1 ? protocol : `${ports}/${IpProtocol}`} from ${sources.join(', ')}`;
}
