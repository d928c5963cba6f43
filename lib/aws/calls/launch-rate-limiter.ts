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

/**
 * How long a launch may wait for EC2's rate limit. After a longer wait, the controller's decision to launch the
 * machines would rest on outdated facts.
 */
const MAX_WAIT = 5 * SECOND;

export interface LaunchRateLimiter {
  /**
   * Waits until EC2's rate limits allow a `RunInstances` request for this many instances, and deducts the request from
   * those limits. If the wait would be longer than 5 s, it returns at once and deducts nothing.
   * @returns 0 if the request may be sent; otherwise the milliseconds after which a new try can succeed
   */
  turn(instances: number): Promise<number>;
  /**
   * Call this after EC2 has throttled a launch. Other launches in the account use the same rate limits, so the limiter
   * then assumes that no requests are left. It keeps its allowance of instances, because that would take minutes to
   * refill, and EC2 doesn't say which of the two limits was reached.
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
