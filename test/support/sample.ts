/** The runner sets this in the first two tiers. */
export const SAMPLE_VARIABLE = 'EVERSWARM_SAMPLE';

/** How many examples an expensive property tries: a fifth in plain `npm test` and in CI, and all in every other run. */
export function sampled(examples: number): number {
  return process.env[SAMPLE_VARIABLE] === undefined ? examples : Math.ceil(examples / 5);
}
