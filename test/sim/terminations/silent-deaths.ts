import { EC2_DELAYS, RECORDED_STATUS_CHECKS } from '../../../lab/region/paces.ts';
import type { RegionSettings } from '../../../lab/region/settings.ts';
import { MINUTE } from '../../../lib/base/time.ts';
import { createDice } from '../dice.ts';

/** Nobody has recorded the status check of a dead host, so it may also fail early, and with or without a date. */
const STATUS_CHECK_DELAYS: readonly Partial<RegionSettings>[] = [
  { statusCheckMilliseconds: MINUTE, impairedSinceMilliseconds: 0 },
  { statusCheckMilliseconds: MINUTE, impairedSinceMilliseconds: 'omitted' },
  ...RECORDED_STATUS_CHECKS,
];

/**
 * In a third of the seeds, machines die as on EC2: a dead instance stays `running`, its status checks take minutes, and
 * a frozen machine hangs in its shutdown.
 */
export function drawSilentDeaths(seed: number): Partial<RegionSettings> | undefined {
  const dice = createDice(seed, 96);
  if (!dice.chance(1 / 3)) return undefined;
  return {
    terminatesDeadInstances: false,
    terminateHow: 'clean',
    cleanStopMilliseconds: EC2_DELAYS.cleanStopMilliseconds,
    ...dice.pick(STATUS_CHECK_DELAYS),
  };
}
