/** The runner sets this variable to give the long campaign new seeds instead of its fixed seeds. */
export const FIRST_SEED_VARIABLE = 'EVERSWARM_TEST_FIRST_SEED';

export const CAMPAIGN_FILE = 'test/sim/campaign.long.test.ts';
export const CAMPAIGN_SEEDS = 400;

/** Each day in UTC has its own range of seeds, which follows the range of the day before. */
export function firstSeedOf(date: Date): number {
  return Math.floor(date.getTime() / 86_400_000) * CAMPAIGN_SEEDS;
}
