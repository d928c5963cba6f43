import assert from 'node:assert/strict';
import { it } from 'node:test';
import { statementsOf } from '../../lib/infra/constructs/policy.ts';
import { templateOf } from '../../lib/infra/constructs/synth.ts';
import { everyFlavor } from './samples.ts';

const TEMPLATE = templateOf({ spec: everyFlavor() });
const statements = statementsOf(TEMPLATE, 'Swarm').filter(({ effect }) => effect === 'Allow');

/** Actions that can't be limited to a resource here, according to the Service Authorization Reference. */
const NEEDS_ALL_RESOURCES = [
  // EC2's Describe actions have no resource types.
  'ec2:DescribeAvailabilityZones',
  'ec2:DescribeIamInstanceProfileAssociations',
  'ec2:DescribeImages',
  'ec2:DescribeInstanceStatus',
  'ec2:DescribeInstances',
  'ec2:DescribeInstanceTypeOfferings',
  'ec2:DescribeInstanceTypes',
  'ec2:DescribeNetworkInterfaces',
  'ec2:DescribeSnapshots',
  'ec2:DescribeSubnets',
  'ec2:DescribeVolumes',
  'ec2:DescribeVpcBlockPublicAccessExclusions',
  'ec2:DescribeVpcBlockPublicAccessOptions',
  'ec2:GetEbsDefaultKmsKeyId',
  // A token gives no rights of its own.
  'ecr:GetAuthorizationToken',
  // These find results by command id, and agents by Region.
  'ssm:DescribeInstanceInformation',
  'ssm:GetCommandInvocation',
  'ssm:ListCommandInvocations',
  // Its resource is the instance, whose id is unknown at deployment. Systems Manager limits each agent to its own.
  'ssm:UpdateInstanceInformation',
];
const AGENT = /^(ssm|ec2)messages:/;

it('no role has an action with a wildcard', () => {
  assert.ok(statements.length > 20);
  const wild = statements.flatMap(({ actions }) => actions).filter((action) => action.includes('*'));
  assert.deepEqual(wild, []);
});

it('a statement has the resource `*` only if AWS allows no narrower one', () => {
  const everywhere = statements.filter(({ resources }) => resources.includes('*')).flatMap(({ actions }) => actions);
  const others = everywhere.filter((action) => !NEEDS_ALL_RESOURCES.includes(action) && !AGENT.test(action));
  assert.deepEqual(others, []);
});

it('a statement for all ids of a resource type has a condition, with two exceptions', () => {
  const open = statements.filter(
    ({ resources, conditions }) => conditions === undefined && resources.some((each) => /\/\*$/.test(each)),
  );
  assert.deepEqual(open.flatMap(({ sid }) => sid).toSorted(), [
    // Data Lifecycle Manager creates snapshots. AWS doesn't document with which tags it does so.
    'CopyTo',
    // These are AWS's public parameters for images. A later spec can name any of them. The controller reads them too.
    'FindImages',
    'FindImages',
  ]);
});
