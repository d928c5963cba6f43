import type { Clock } from '../../../base/clock.ts';
import type { PutAnswer } from './answer.ts';
import { refuseForeignResponseUrl } from './answer-address.ts';
import { type DeploymentRequest, parseRequest } from './request.ts';

/**
 * The event with which CloudFormation has invoked a custom resource's Lambda function, and what the function needs to
 * send its response.
 */
export interface IncomingRequest {
  readonly event: unknown;
  readonly clock: Clock;
  readonly put: PutAnswer;
  /**
   * The host names to which a response may be sent, because they belong to CloudFormation. See the function
   * `answerHosts`.
   */
  readonly answerHosts: readonly string[];
}

/**
 * Parses a request and checks its response URL. @throws DeploymentError if the URL is missing or not CloudFormation's
 */
export function receiveRequest({ event, answerHosts }: IncomingRequest): DeploymentRequest {
  const request = parseRequest(event);
  refuseForeignResponseUrl(request.ResponseURL, answerHosts);
  return request;
}
