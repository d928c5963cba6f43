/** The runner sets this in the first two tiers, and for `--no-variants`. */
export const NO_VARIANTS_VARIABLE = 'EVERSWARM_TEST_NO_VARIANTS';

/**
 * Cases that only repeat what another test shows, for example with a further Docker release. Of the tiers, only
 * `npm run test:all` runs them.
 */
export function variants<const T>(...cases: readonly T[]): readonly T[] {
  return process.env[NO_VARIANTS_VARIABLE] === undefined ? cases : [];
}
