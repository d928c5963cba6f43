import { Logger } from '@aws-lambda-powertools/logger';
import { injectLambdaContext } from '@aws-lambda-powertools/logger/middleware';
import middy from '@middy/core';
import type { Context } from 'aws-lambda';
import { DESCRIPTION } from '../../lib/operate/dashboard/description.ts';
import { readWidgetEvent } from '../../lib/operate/dashboard/widget-event.ts';
import { createConsoleOperator } from '../console/operator.ts';
import { showCluster } from '../console/show-cluster.ts';
import { wakeEnvironment } from '../environment.ts';
import { carryOutDashboardOrder } from './carry-out.ts';

const logger = new Logger({ serviceName: 'everswarm-console-orders' });

/**
 * The Lambda function that the buttons of the CloudWatch dashboard invoke. It does what the pressed button asks for,
 * such as pausing the controller, and returns the widget's HTML with the result. A separate function draws the widget
 * without changing anything, so that IAM can allow people to look but not to act.
 */
export const handler = middy()
  .use(injectLambdaContext(logger))
  .handler(async (event: unknown, context: Context) => {
    const request = readWidgetEvent(event);
    if (request.kind === 'describe') return DESCRIPTION;
    const operator = createConsoleOperator(context.awsRequestId, wakeEnvironment());
    const notice = request.kind === 'order' ? await carryOutDashboardOrder(operator, request.order) : undefined;
    logger.info('order', { ...request, notice });
    return showCluster({ operator, viewer: request.viewer, endpoint: context.invokedFunctionArn, notice });
  });
