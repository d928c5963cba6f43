import { outwaitThrottling } from '../../lib/aws/calls/outwait-throttling.ts';
import { createAwsClients } from '../../lib/aws/clients.ts';
import { systemClock } from '../../lib/base/system-clock.ts';
import { SECOND } from '../../lib/base/time.ts';
import { handleZonesRequest } from '../../lib/infra/custom-resources/zones/handle-zones.ts';
import { customResourceHandler } from '../custom-resource.ts';
import { instanceTypes } from '../environment.ts';

/**
 * This long before the Lambda function's timeout, throttled AWS calls are no longer retried, so that the function can
 * still send its response to CloudFormation.
 */
const TIME_TO_ANSWER = 30 * SECOND;

/**
 * The CloudFormation custom resource that chooses the availability zones for the subnets that the stack creates. It
 * chooses them only once.
 */
export const handler = customResourceHandler('zones', (request, context) => {
  const retryDeadline = systemClock.monotonic() + context.getRemainingTimeInMillis() - TIME_TO_ANSWER;
  const { ec2 } = outwaitThrottling(createAwsClients(), { clock: systemClock, giveUpAt: () => retryDeadline });
  return handleZonesRequest({ ...request, ec2, instanceTypes: instanceTypes() });
});
