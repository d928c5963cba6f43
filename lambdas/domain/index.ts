import { resolveCaa, resolveNs } from 'node:dns/promises';
import { createBalancerClient, createDomainClients } from '../../lib/aws/domain-clients.ts';
import { createCloudFormationClient } from '../../lib/infra/custom-resources/cloudformation/stack-resources.ts';
import { handleDomainRequest } from '../../lib/infra/custom-resources/domain/handle-domain.ts';
import { customResourceHandler } from '../custom-resource.ts';

/**
 * Serves two CloudFormation custom resources. One checks a domain's Route 53 zone or certificate before `cdk deploy`
 * uses it. The other finds a priority for each load balancer rule that redirects a domain.
 */
export const handler = customResourceHandler('domain', (request) =>
  handleDomainRequest({
    ...request,
    ...createDomainClients(),
    balancer: createBalancerClient(),
    cloudformation: createCloudFormationClient(),
    resolveNs,
    resolveCaa,
  }),
);
