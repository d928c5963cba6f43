import * as z from 'zod';
import { PROBLEM } from './channel.ts';

/** What the command line asks the function. Only the function may read the secret. */
export const QUESTION = z.discriminatedUnion('ask', [
  /** Whether messages would arrive. It changes nothing. */
  z.object({ ask: z.literal('listeners') }),
  /** Sends the event of a test message, and asks unconfirmed addresses to confirm. */
  z.object({ ask: z.literal('test'), id: z.string().min(1), by: z.string() }),
  /** What became of a message. */
  z.object({ ask: z.literal('deliveries'), id: z.string().min(1) }),
]);
export type NotifyQuestion = z.output<typeof QUESTION>;

/** The end of an attempt to deliver a message. */
export const DELIVERY = z.object({
  /** Milliseconds since the epoch. */
  at: z.number(),
  /** `undefined`: the channel has accepted it. */
  problem: PROBLEM.optional(),
});
export type Delivery = z.output<typeof DELIVERY>;

/** The answer to each question has an entry for each channel. */
export const LISTENERS = z.array(
  z.object({
    kind: z.enum(['email', 'chat']),
    to: z.string(),
    /** Why a message would not arrive now. */
    problem: PROBLEM.optional(),
    /** For `listeners` the last one, for `deliveries` that of the message. */
    delivery: DELIVERY.optional(),
  }),
);
export type Listener = z.output<typeof LISTENERS>[number];
