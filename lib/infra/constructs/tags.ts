import { Tags } from 'aws-cdk-lib';
import type { Construct } from 'constructs';
import { TAG } from '../../base/names.ts';

/** These types have had tags only since mid-2026. A Region that doesn't know them yet would refuse the template. */
const UNTAGGED = [
  'AWS::CloudWatch::Dashboard',
  'AWS::ElasticLoadBalancingV2::Listener',
  'AWS::ElasticLoadBalancingV2::ListenerRule',
];

export function tagResources(scope: Construct, cluster: string): void {
  Tags.of(scope).add(TAG.cluster, cluster, { excludeResourceTypes: UNTAGGED });
}
