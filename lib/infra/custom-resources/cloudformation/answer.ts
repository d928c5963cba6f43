import { DeploymentError } from '../../../aws/deployment-error.ts';
import type { Clock } from '../../../base/clock.ts';
import { printable } from '../../../base/text/printable.ts';
import { SECOND } from '../../../base/time.ts';
import { backoff, pollUntil } from '../../../base/waiting.ts';
import { isAwsUnavailable } from '../if-available.ts';
import type { DeploymentRequest } from './request.ts';

export type ResourceOutcome =
  | { readonly status: 'SUCCESS'; readonly data: Readonly<Record<string, string>> }
  | {
      readonly status: 'FAILED';
      /** The `code` of the error that made the request fail, such as `UnusableDomain`, or else the error's name. */
      readonly code: string;
      readonly reason: string;
      /** Advice that follows the reason. Unlike the reason, it is never shortened. */
      readonly nextSteps?: string;
    };

/** Turns an error into the FAILED response for CloudFormation. */
export function toFailureOutcome(error: unknown): ResourceOutcome {
  const code = error instanceof Error && 'code' in error && typeof error.code === 'string' ? error.code : undefined;
  const name = code ?? (error instanceof Error ? error.name : 'UnknownError');
  const errorText = error instanceof Error ? error.message : String(error);
  const message = isAwsUnavailable(error)
    ? `AWS does not answer for now (${errorText}). Deploy again in some minutes.`
    : errorText;
  return { status: 'FAILED', code: name, reason: `${name}: ${message}` };
}

/** Sends the body with PUT and returns the HTTP status. @throws Error when there was no answer */
export type PutAnswer = (url: string, body: string) => Promise<number>;

/**
 * The most bytes that CloudFormation accepts for a whole answer.
 * Source: https://docs.aws.amazon.com/AWSCloudFormation/latest/UserGuide/crpg-ref-responses.html
 */
const MAX_BYTES = 4096;
/**
 * The most bytes for a failure's reason, which leaves room for the IDs in the 4,096 bytes of a response to
 * CloudFormation.
 */
const MAX_REASON_BYTES = 2048;
const ATTEMPTS = 5;

/**
 * Sends CloudFormation the outcome of its request. The URL is pre-signed, so it is a secret and appears in no error.
 * @throws DeploymentError when the answer could not be delivered
 */
export async function sendAnswer(
  request: DeploymentRequest,
  physicalId: string,
  outcome: ResourceOutcome,
  tools: { readonly put: PutAnswer; readonly clock: Clock },
): Promise<void> {
  const body = JSON.stringify({
    Status: outcome.status,
    Reason: outcome.status === 'FAILED' ? formatReason(outcome) : (outcome.data['KeptDisks'] ?? 'see Data'),
    PhysicalResourceId: physicalId,
    StackId: request.StackId,
    RequestId: request.RequestId,
    LogicalResourceId: request.LogicalResourceId,
    NoEcho: false,
    ...(outcome.status === 'SUCCESS' ? { Data: outcome.data } : {}),
  });
  if (Buffer.byteLength(body) > MAX_BYTES) {
    throw new DeploymentError('AnswerNotDelivered', `the answer has more than ${MAX_BYTES} bytes`);
  }
  let lastError = '';
  const deliver = async (): Promise<'accepted' | 'refused' | undefined> => {
    try {
      const status = await tools.put(request.ResponseURL, body);
      if (status < 300) return 'accepted';
      lastError = `HTTP status ${status}`;
      // An HTTP status below 500 means that the URL's signature has expired or is wrong, so a retry can't succeed.
      return status < 500 ? 'refused' : undefined;
    } catch (error) {
      lastError = error instanceof Error ? error.name : 'no answer';
      return undefined;
    }
  };
  const pacing = { clock: tools.clock, interval: backoff({ first: 400 }), maxAttempts: ATTEMPTS };
  if ((await pollUntil(deliver, pacing)) === 'accepted') return;
  throw new DeploymentError('AnswerNotDelivered', `CloudFormation did not accept the answer: ${lastError}`);
}

/** Sends a PUT request without a content type, because the signature of CloudFormation's URLs has none. */
export const putWithFetch: PutAnswer = async (url, body) => {
  const response = await fetch(url, {
    method: 'PUT',
    // The body is sent as bytes, because fetch adds a content type to text.
    body: Buffer.from(body),
    signal: AbortSignal.timeout(5 * SECOND),
  });
  await response.arrayBuffer();
  return response.status;
};

/** The reason of a failure, as `cdk deploy` prints it in a terminal. */
function formatReason({ reason, nextSteps }: Extract<ResourceOutcome, { status: 'FAILED' }>): string {
  const after = nextSteps === undefined ? '' : `\n${nextSteps}`;
  return `${shorten(printable(reason), MAX_REASON_BYTES - Buffer.byteLength(after))}${after}`;
}

function shorten(reason: string, maxBytes: number): string {
  const bytes = Buffer.from(reason);
  if (bytes.length <= maxBytes) return reason;
  // A character that is cut in half becomes a replacement character, which does no harm.
  return `${bytes.subarray(0, maxBytes - 8).toString()}…`;
}
