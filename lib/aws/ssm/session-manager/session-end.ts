import { EverswarmError } from '../../../base/errors.ts';
import { printableLine } from '../../../base/text/printable.ts';

/** The session ended, or its connection is lost for good. */
export class SessionEndedError extends EverswarmError {
  readonly code = 'SessionEnded';
  constructor(reason: string) {
    super(reason);
    this.name = 'SessionEndedError';
  }
}

/** Why a WebSocket to Session Manager didn't open, or has ended. */
export interface SocketFailure {
  /**
   * `denied`: HTTP 401 or 403. `proxy` and `proxy-sign-in`: a proxy refuses the tunnel. `not-upgraded`: another HTTP
   * answer, such as a web page. `rejected`: the server opened the WebSocket, and closed it with an objection.
   */
  readonly kind: 'denied' | 'proxy' | 'proxy-sign-in' | 'certificate' | 'not-upgraded' | 'rejected' | 'transient';
  readonly host: string;
  readonly reason: string;
}

/** The session never began, because no WebSocket to Session Manager has worked. */
export class SocketFailedError extends SessionEndedError {
  readonly failure: SocketFailure;
  constructor(failure: SocketFailure) {
    super(failure.reason);
    this.failure = failure;
  }
}

/** The agent writes this line above the reason of a failure. */
const HEADING = /^-+ERROR-+$/m;

/** Why Session Manager closed the channel; empty if the command has ended, or somebody ended the session. */
export function parseClosingReason(payload: Buffer): string {
  const { Output: reason = '' } = Object(parseJsonPayload(payload));
  return printableLine(String(reason).replace(HEADING, '').trim());
}

export function parseJsonPayload(payload: Buffer): unknown {
  try {
    return JSON.parse(payload.toString());
  } catch {
    return undefined;
  }
}
