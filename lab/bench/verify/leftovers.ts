import { CloudFormationClient, DescribeStacksCommand } from '@aws-sdk/client-cloudformation';
import { DescribeLogGroupsCommand } from '@aws-sdk/client-cloudwatch-logs';
import { DescribeInstancesCommand, DescribeSnapshotsCommand, DescribeVolumesCommand } from '@aws-sdk/client-ec2';
import {
  DescribeLoadBalancersCommand,
  DescribeTargetGroupsCommand,
  ElasticLoadBalancingV2Client,
} from '@aws-sdk/client-elastic-load-balancing-v2';
import { ListBucketsCommand, S3Client } from '@aws-sdk/client-s3';
import { LAB_CREDENTIALS } from '../../cli/credentials.ts';
import { createClients, destroyClients } from '../../cloudformation/clients.ts';
import { LAB_REGION, type Lab } from '../../lab.ts';

/** Everything in the account that costs money, and target groups, which stay without their load balancer. */
export async function findLeftovers(lab: Lab): Promise<readonly unknown[]> {
  const options = { region: LAB_REGION.region, endpoint: lab.endpoint, credentials: LAB_CREDENTIALS };
  const clients = createClients(options);
  const balancer = new ElasticLoadBalancingV2Client(options);
  const alive = [{ Name: 'instance-state-name', Values: ['pending', 'running', 'shutting-down', 'stopped'] }];
  const found = await Promise.all([
    new CloudFormationClient(options).send(new DescribeStacksCommand()).then(({ Stacks }) => Stacks),
    new S3Client(options).send(new ListBucketsCommand()).then(({ Buckets }) => Buckets),
    clients.ec2.send(new DescribeInstancesCommand({ Filters: alive })).then(({ Reservations }) => Reservations),
    clients.ec2.send(new DescribeVolumesCommand()).then(({ Volumes }) => Volumes),
    clients.ec2.send(new DescribeSnapshotsCommand({ OwnerIds: ['self'] })).then(({ Snapshots }) => Snapshots),
    balancer.send(new DescribeLoadBalancersCommand()).then(({ LoadBalancers }) => LoadBalancers),
    balancer.send(new DescribeTargetGroupsCommand()).then(({ TargetGroups }) => TargetGroups),
    clients.logs.send(new DescribeLogGroupsCommand()).then(({ logGroups }) => logGroups),
  ]);
  destroyClients(clients);
  return found.flatMap((one: readonly unknown[] = []) => one);
}
