import { Stack } from 'aws-cdk-lib';
import type { Construct } from 'constructs';
import { listOwnAmiParameters } from '../../../spec/groups/ami.ts';
import type { ClusterSpec } from '../../../spec/spec.ts';
import type { Wildcard } from '../acknowledge.ts';
import { parameterArn } from '../policies/arns.ts';

/** ARNs of the parameters that name the groups' AMIs, without AWS's public parameters. */
export function ownImageParameterArns(scope: Construct, spec: ClusterSpec): string[] {
  return listOwnAmiParameters(spec).map((name) => parameterArn(scope, name));
}

/** ARN of all of AWS's public parameters under `/aws/service/`, which belong to no account. */
export function publicParametersArn(scope: Construct): string {
  const resourceName = 'aws/service/*';
  return Stack.of(scope).formatArn({ service: 'ssm', account: '', resource: 'parameter', resourceName });
}

export function publicParametersWildcard(scope: Construct): Wildcard {
  return {
    resource: publicParametersArn(scope),
    reason: "These are AWS's own public parameters. A later spec may use any of them as the source of an image.",
  };
}
