import type { Clock } from '../../base/clock.ts';
import { SECOND } from '../../base/time.ts';
import { backoff, retry } from '../../base/waiting.ts';
import type { AwsClients } from '../clients.ts';
import { isThrottle } from '../errors.ts';

/** How long the caller of AWS can wait. */
export interface ThrottlingDeadline {
  readonly clock: Clock;
  /** Returns the deadline for retrying a throttled call that begins now, as a time of `clock.monotonic()`. */
  giveUpAt(): number;
}

const FIRST_PAUSE = 500;
const MAX_PAUSE = 5 * SECOND;

/** Places a middleware around all attempts of a call. The SDK does its own retries in a later step. */
const ALL_TRIES = { step: 'build', priority: 'low', name: 'everswarmPatience' } as const;

/**
 * Makes the clients retry calls while AWS throttles them, as long as the caller has time. The SDK gives up after a
 * second or two, and can't be told to retry longer only for throttling. Other errors, such as those in the outage of a
 * zone, have to be noticed at once.
 */
export function outwaitThrottling<T extends Omit<AwsClients, 'ec2In'>>(
  clients: T,
  { clock, giveUpAt }: ThrottlingDeadline,
): T {
  const outwait = async <R>(call: () => Promise<R>): Promise<R> => {
    const interval = backoff({ first: FIRST_PAUSE, max: MAX_PAUSE });
    const pacing = { clock, interval, deadline: giveUpAt(), endsBeforeDeadline: true };
    return await retry(() => call(), { ...pacing, isTransient: isThrottle });
  };
  const { ec2, ssm, balancer, lambda, dynamo } = clients;
  ec2.middlewareStack.add((next) => (args) => outwait(() => next(args)), ALL_TRIES);
  ssm.middlewareStack.add((next) => (args) => outwait(() => next(args)), ALL_TRIES);
  balancer.middlewareStack.add((next) => (args) => outwait(() => next(args)), ALL_TRIES);
  lambda.middlewareStack.add((next) => (args) => outwait(() => next(args)), ALL_TRIES);
  dynamo.middlewareStack.add((next) => (args) => outwait(() => next(args)), ALL_TRIES);
  return clients;
}
