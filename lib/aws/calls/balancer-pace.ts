import { type Clock, sleepUntilAborted } from '../../base/clock.ts';
import { TokenBucket } from './token-bucket.ts';

/** How many calls of each kind a caller is about to make to the load balancer's API. Each number is 0 by default. */
export interface BalancerCalls {
  readonly reads?: number;
  /** `RegisterTargets` and `DeregisterTargets`. */
  readonly registrations?: number;
  /** How many calls change something, other than registering or deregistering targets. */
  readonly changes?: number;
}

/** The burst of calls that one program may make, out of the 40 that AWS allows at once. */
const MAX_BURST = 30;

/**
 * Keeps one program's calls within the load balancer's rate limits. All programs of an account share 40 calls at once,
 * and then 10 a second. Among them, registrations have 20 and then 4, and other changes 20 and then 3.
 * Source: https://docs.aws.amazon.com/elasticloadbalancing/latest/userguide/elb-api-throttling.html
 */
export class BalancerPace {
  readonly #clock: Clock;
  readonly #all: TokenBucket;
  // Each burst leaves one second's refill unused. Calls take different times to arrive, so AWS may see two bursts closer
  // together than they were sent.
  readonly #registrations = new TokenBucket(16, 4);
  readonly #changes = new TokenBucket(17, 3);

  /** @param perSecond this program's share of the 10 calls a second that AWS allows the account */
  constructor(clock: Clock, perSecond: number) {
    this.#clock = clock;
    this.#all = new TokenBucket(MAX_BURST, perSecond);
  }

  /**
   * Waits until the load balancer's rate limits allow the given calls, and then deducts the calls from those limits.
   * Returns at once when the signal aborts.
   */
  async turn({ reads = 0, registrations = 0, changes = 0 }: BalancerCalls, signal?: AbortSignal): Promise<void> {
    const draws = [
      { bucket: this.#all, count: reads + registrations + changes },
      { bucket: this.#registrations, count: registrations },
      { bucket: this.#changes, count: changes },
    ].filter(({ count }) => count > 0);
    // Take the tokens only after the wait. If they were taken before it, the next caller's requests could follow these
    // calls too soon.
    while (signal?.aborted !== true) {
      const now = this.#clock.monotonic();
      const wait = Math.max(0, ...draws.map(({ bucket, count }) => bucket.waitFor(count, now)));
      if (wait === 0) {
        for (const { bucket, count } of draws) bucket.take(count);
        return;
      }
      await (signal === undefined ? this.#clock.sleep(wait) : sleepUntilAborted(this.#clock, wait, signal));
    }
  }

  /**
   * Deducts one read from the load balancer's rate limit, if that needs no wait and still leaves `reserve` calls for
   * others. Returns true if the caller may make the read.
   */
  takeSpare(reserve: number): boolean {
    const isFree = this.#all.waitFor(reserve + 1, this.#clock.monotonic()) === 0;
    if (isFree) this.#all.take(1);
    return isFree;
  }
}
