import { Logger } from '@aws-lambda-powertools/logger';
import { injectLambdaContext } from '@aws-lambda-powertools/logger/middleware';
import middy from '@middy/core';
import type { Context } from 'aws-lambda';
import { systemClock } from '../lib/base/system-clock.ts';
import { putWithFetch, type ResourceOutcome } from '../lib/infra/custom-resources/cloudformation/answer.ts';
import { answerHosts } from '../lib/infra/custom-resources/cloudformation/answer-address.ts';
import type { IncomingRequest } from '../lib/infra/custom-resources/cloudformation/incoming.ts';
import { type StackEnvironment, stackEnvironment } from './environment.ts';

/** What an event of CloudFormation becomes in the function's own stack. */
export function incoming(event: unknown, { stackId, urlSuffix, endpoint }: StackEnvironment): IncomingRequest {
  return { event, clock: systemClock, put: putWithFetch, answerHosts: answerHosts(stackId, urlSuffix, endpoint) };
}

/**
 * The handler of a function that only answers for a custom resource.
 * @param name of its directory
 */
export function customResourceHandler(
  name: string,
  serve: (request: IncomingRequest, context: Context) => Promise<ResourceOutcome>,
) {
  const logger = new Logger({ serviceName: `everswarm-${name}` });
  return middy()
    .use(injectLambdaContext(logger))
    .handler(async (event: unknown, context: Context) => {
      const outcome = await serve(incoming(event, stackEnvironment()), context);
      logger.info('answered', { outcome });
    });
}
