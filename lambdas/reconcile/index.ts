import { Logger } from '@aws-lambda-powertools/logger';
import { injectLambdaContext } from '@aws-lambda-powertools/logger/middleware';
import middy from '@middy/core';
import type { Context } from 'aws-lambda';
import { askBalancer } from '../../lib/aws/calls/ask-balancer.ts';
import { countThrottles } from '../../lib/aws/calls/throttle-count.ts';
import { createAwsClients } from '../../lib/aws/clients.ts';
import { createEventBridgeClient } from '../../lib/aws/event-bus.ts';
import { createDynamoStore } from '../../lib/aws/store/dynamo/dynamo.ts';
import { systemClock } from '../../lib/base/system-clock.ts';
import { reconcile } from '../../lib/controller/loop/reconcile.ts';
import { chooseCorrelationId } from '../../lib/controller/telemetry/correlation.ts';
import { reconcileEnvironment } from '../environment.ts';
import { createMetrics } from '../metrics.ts';
import { assembleReconciler, type Surroundings } from './assemble.ts';

const logger = new Logger({ serviceName: 'everswarm-reconcile' });

function createSurroundings(): Surroundings {
  const { cluster, table } = reconcileEnvironment();
  const clock = systemClock;
  const clients = createAwsClients();
  return {
    ...clients,
    cluster,
    clock,
    store: createDynamoStore({ client: clients.dynamo, table, cluster, clock }),
    eventBridge: createEventBridgeClient(),
    askBalancer,
    throttles: countThrottles(clients),
    logger,
    measure: createMetrics(cluster),
  };
}

let createDependencies: ReturnType<typeof assembleReconciler> | undefined;

/**
 * Checks and repairs the cluster until nothing is left to do. The event only wakes the function: nothing in it is read
 * but the correlation id. Errors are thrown again, so that Lambda retries, and puts the event into the dead-letter
 * queue if it never succeeds.
 */
export const handler = middy()
  .use(injectLambdaContext(logger))
  .handler(async (event: unknown, context: Context) => {
    const { awsRequestId } = context;
    const correlationId = chooseCorrelationId(event, awsRequestId);
    logger.appendKeys({ correlation_id: correlationId });
    createDependencies ??= assembleReconciler(createSurroundings());
    const deps = createDependencies({ owner: `reconcile/${awsRequestId}`, correlationId });
    const convergence = await reconcile(deps, () => context.getRemainingTimeInMillis());
    logger.info('convergence', { ...convergence });
    return convergence;
  });
