import * as z from 'zod';
import type { IngressDeployment } from '../spec.ts';

/**
 * The schema of the facts about the load balancer, as CloudFormation passes them and the DynamoDB table stores them.
 */
export const INGRESS_DEPLOYMENT: z.ZodType<IngressDeployment> = z.object({
  loadBalancerArn: z.string(),
  listenerArn: z.string(),
  vpcId: z.string(),
  dnsName: z.string(),
  // CloudFormation passes the boolean as a string.
  isInternal: z.union([z.boolean(), z.stringbool()]),
  secureHosts: z.array(z.string()).optional(),
  redirectListenerArn: z.string().optional(),
  otherPorts: z.array(z.string()).optional(),
  redirects: z.array(z.object({ from: z.string(), to: z.string() })).optional(),
});
