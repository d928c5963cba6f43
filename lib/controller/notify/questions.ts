import * as z from 'zod';
import { PROBLEM } from './channel.ts';

/** What the command line can ask the Lambda function for notifications, which alone may read the chat's secret. */
export const QUESTION = z.discriminatedUnion('ask', [
  /** Asks whether messages would arrive in each channel, without changing anything. */
  z.object({ ask: z.literal('listeners') }),
  /** Sends a test message through EventBridge, and asks unconfirmed e-mail addresses to confirm. */
  z.object({ ask: z.literal('test'), id: z.string().min(1), by: z.string() }),
  /** Asks whether the message with this ID has reached each channel. */
  z.object({ ask: z.literal('deliveries'), id: z.string().min(1) }),
]);
export type NotifyQuestion = z.output<typeof QUESTION>;

/** The result of an attempt to deliver a message to a channel. */
export const DELIVERY = z.object({
  /** When the attempt ended, as a `Timestamp`. */
  at: z.number(),
  /** Why the delivery failed. Absent if the channel has accepted the message. */
  problem: PROBLEM.optional(),
});
export type Delivery = z.output<typeof DELIVERY>;

/** The function's answer to any question of the command line, with one entry for each channel. */
export const LISTENERS = z.array(
  z.object({
    kind: z.enum(['email', 'chat']),
    to: z.string(),
    /** Why a notification would not arrive in this channel now. Absent if no problem is known. */
    problem: PROBLEM.optional(),
    /** The channel's last delivery (for `listeners`), or the delivery of the requested message (for `deliveries`). */
    delivery: DELIVERY.optional(),
  }),
);
export type Listener = z.output<typeof LISTENERS>[number];
