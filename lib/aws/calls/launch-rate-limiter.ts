import type { Clock } from '../../base/clock.ts';
import { SECOND } from '../../base/time.ts';
import { TokenBucket } from './token-bucket.ts';

/**
 * EC2's rate limits for `RunInstances` in an account and Region, as token buckets: one for the requests, and one for the
 * instances that they ask for. `refill` is per second.
 * Source: https://docs.aws.amazon.com/ec2/latest/devguide/ec2-api-throttling.html, "Request token bucket sizes and refill
 * rates" and "Resource token bucket sizes and refill rates".
 */
export const LAUNCH_LIMITS = {
  requests: { size: 5, refill: 2 },
  instances: { size: 1000, refill: 2 },
} as const;

/** The longest wait for the rate limit. After a longer wait, the plan of the launch would be too old. */
const MAX_WAIT = 5 * SECOND;

export interface LaunchRateLimiter {
  /**
   * Waits until a request for this many instances is within the limits, and counts it. If the wait would be longer than
   * 5 s, it returns at once and counts nothing.
   * @returns 0 if the request may be sent; otherwise the milliseconds after which a new try can succeed
   */
  turn(instances: number): Promise<number>;
  /**
   * Call it after EC2 refused a request by its rate limit. Other launches in the account use the same limits, so this
   * assumes that no requests are left. It does not change the count of instances, which would take minutes to refill: EC2
   * does not say which limit was reached.
   */
  refused(): void;
}

/** Creates a limiter that keeps launches within EC2's rate limits. Each invocation has its own, which starts full. */
export function createLaunchRateLimiter(clock: Clock): LaunchRateLimiter {
  const requests = new TokenBucket(LAUNCH_LIMITS.requests.size, LAUNCH_LIMITS.requests.refill);
  const instances = new TokenBucket(LAUNCH_LIMITS.instances.size, LAUNCH_LIMITS.instances.refill);
  return {
    async turn(count) {
      const now = clock.monotonic();
      const wait = Math.max(requests.waitFor(1, now), instances.waitFor(count, now));
      if (wait > MAX_WAIT) return wait;
      // Take the tokens before sleeping, so that other launches which arrive meanwhile wait behind this one.
      requests.take(1);
      instances.take(count);
      if (wait > 0) await clock.sleep(wait);
      return 0;
    },
    refused() {
      requests.drain(clock.monotonic());
    },
  };
}
