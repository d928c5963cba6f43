import { Logger } from '@aws-lambda-powertools/logger';
import { injectLambdaContext } from '@aws-lambda-powertools/logger/middleware';
import middy from '@middy/core';
import type { Context } from 'aws-lambda';
import { outwaitThrottling } from '../../lib/aws/calls/outwait-throttling.ts';
import { createAwsClients } from '../../lib/aws/clients.ts';
import { isRefusal } from '../../lib/aws/deployment-error.ts';
import { createDynamoStore } from '../../lib/aws/store/dynamo/dynamo.ts';
import { METRIC } from '../../lib/base/metrics.ts';
import { systemClock } from '../../lib/base/system-clock.ts';
import { MINUTE } from '../../lib/base/time.ts';
import { handleRequest } from '../../lib/infra/custom-resources/cluster/handle-cluster.ts';
import { createOwnStack, type RequestTools } from '../../lib/infra/custom-resources/cluster/verify-request.ts';
import { createIncomingRequest } from '../custom-resource.ts';
import { type DeploymentEnvironment, deploymentEnvironment } from '../environment.ts';
import { createMetrics } from '../metrics.ts';

const logger = new Logger({ serviceName: 'everswarm-deployment' });

/**
 * This long before the Lambda function's timeout, throttled AWS calls are no longer retried, so that the function can
 * still send its response to CloudFormation.
 */
const TIME_TO_ANSWER = MINUTE;

function makeTools(environment: DeploymentEnvironment, context: Context): RequestTools {
  const { cluster, table, reconcileFunction, stackId: id, specHash } = environment;
  const retryDeadline = systemClock.monotonic() + context.getRemainingTimeInMillis() - TIME_TO_ANSWER;
  const retries = { clock: systemClock, giveUpAt: () => retryDeadline };
  const { ec2, ec2In, ssm, balancer, lambda, dynamo } = outwaitThrottling(createAwsClients(), retries);
  const store = createDynamoStore({ client: dynamo, table, cluster, clock: systemClock });
  const stack = createOwnStack({ id, specHash });
  return {
    cluster,
    stack,
    store,
    ec2,
    ec2In,
    ssm,
    balancer,
    lambda,
    reconcileFunction,
    clock: systemClock,
    owner: `deployment/${context.awsRequestId}`,
  };
}

/**
 * The CloudFormation custom resource that stores the settings of `swarm.yaml` for the controller at `cdk deploy`, and
 * terminates the machines when the stack is deleted.
 */
export const handler = middy()
  .use(injectLambdaContext(logger))
  .handler(async (event: unknown, context: Context) => {
    const environment = deploymentEnvironment();
    const outcome = await handleRequest({
      ...createIncomingRequest(event, environment),
      remaining: context.getRemainingTimeInMillis(),
      logs: {
        reconciler: environment.reconcileLogGroup,
        deployment: context.logGroupName,
        onError: (error) => logger.error('request failed', { stack: error instanceof Error ? error.stack : undefined }),
      },
      makeTools: () => makeTools(environment, context),
    });
    if (outcome.status === 'SUCCESS') {
      logger.info('answered: success', { data: outcome.data });
      return;
    }
    logger.error('answered: failed', { code: outcome.code, reason: outcome.reason });
    if (isRefusal(outcome.code)) createMetrics(environment.cluster)([{ metric: METRIC.refusedSpecs, value: 1 }]);
  });
