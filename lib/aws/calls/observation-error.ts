import { EverswarmError } from '../../base/errors.ts';

/**
 * The controller could not read the cluster's state from AWS, or AWS returned nonsense. The controller ends this round,
 * because with partial knowledge it could mistake an existing machine for a lost one (Safety 7).
 */
export class ObservationError extends EverswarmError {
  /** AWS's error code, or `IncompleteAnswer` if the answer lacks a required field. */
  readonly code: string;
  /** Name of the API call, e.g. `DescribeInstances`. */
  readonly call: string;
  readonly found: string;

  /** Which call failed and why, without the message's sentence about what the controller does next. */
  readonly reason: string;

  constructor(call: string, code: string, found: string, cause?: unknown) {
    const reason = `${call} failed (${code}): ${found}`;
    super(`${reason.replace(/\.$/, '')}. The controller changes nothing and tries again in the next pass.`, { cause });
    this.reason = reason;
    this.name = 'ObservationError';
    this.code = code;
    this.call = call;
    this.found = found;
  }
}
