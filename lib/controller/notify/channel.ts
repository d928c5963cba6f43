import * as z from 'zod';
import { errorCode, errorMessage, isAwsError } from '../../aws/errors.ts';
import type { NotifyMessage } from './message.ts';

/** Why a channel doesn't work. It never has the URL of the webhook. */
export const PROBLEM = z.object({
  what: z.string(),
  /** A complete sentence. */
  remedy: z.string(),
});
export type ChannelProblem = Readonly<z.output<typeof PROBLEM>>;

/** One e-mail address, or the chat. */
export interface Channel {
  readonly kind: 'email' | 'chat';
  /** The address, or the name of the secret. */
  readonly to: string;
  /** @throws ChannelError, AWS's errors */
  send(message: NotifyMessage): Promise<void>;
  /** Finds out whether a message would arrive, and sends none. @throws ChannelError, AWS's errors */
  check(): Promise<void>;
}

export class ChannelError extends Error {
  readonly code = 'ChannelFailed';
  readonly remedy: string;
  constructor(what: string, remedy: string) {
    super(what);
    this.name = 'ChannelError';
    this.remedy = remedy;
  }
}

export const RESTORE_STACK = 'If somebody deleted or changed a part of the stack, run `npx cdk deploy --revert-drift`.';

/** Runs a step of a channel. @returns why it failed; `undefined` if it worked */
export async function problemOf(step: () => Promise<unknown>): Promise<ChannelProblem | undefined> {
  try {
    await step();
    return undefined;
  } catch (error) {
    if (error instanceof ChannelError) return { what: error.message, remedy: error.remedy };
    if (!isAwsError(error)) throw error;
    return { what: `a request to AWS failed (${errorCode(error)}: ${errorMessage(error)})`, remedy: RESTORE_STACK };
  }
}
