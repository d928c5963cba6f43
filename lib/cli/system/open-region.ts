import { clientOptions } from '../../aws/clients.ts';
import { createRegionAccess, type RegionAccess } from '../../aws/leftovers/leftover.ts';
import { systemClock } from '../../base/system-clock.ts';
import type { SignedIn } from './sign-in.ts';

/**
 * How often a call is tried. Some of AWS's lists allow only five requests a second, and the SDK backs off each time.
 */
const ATTEMPTS = 6;

/** Creates AWS clients for a Region, without looking for a cluster. */
export function openRegion(signedIn: SignedIn): RegionAccess {
  return createRegionAccess(
    { ...clientOptions(signedIn), region: signedIn.region, maxAttempts: ATTEMPTS },
    systemClock,
  );
}
