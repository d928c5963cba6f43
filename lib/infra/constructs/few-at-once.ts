import { CfnResource } from 'aws-cdk-lib';
import type { Construct } from 'constructs';

/**
 * How many resources CloudFormation may work on at once. The number is that of SsmDocRateLimit in
 * https://github.com/aws-solutions/automated-security-response-on-aws
 */
const AT_ONCE = 5;

/** Lets CloudFormation work on only a few resources of a type at a time. A throttled call can fail the whole stack. */
export function limitParallelResources(scope: Construct, type: string): void {
  const resources = scope.node
    .findAll()
    .filter((construct) => CfnResource.isCfnResource(construct))
    .filter(({ cfnResourceType }) => cfnResourceType === type);
  for (const [index, earlier] of resources.entries()) resources[index + AT_ONCE]?.addResourceDependency(earlier);
}
