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
