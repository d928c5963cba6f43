import { type SeedResult, simulateDeploys } from './simulate.ts';

/** Faults of the product that wait for their repair. Delete a row with its fault. */
const OPEN_FAULTS: Readonly<Record<string, RegExp>> = {
  'a warning calls a folder unshared that has its own mount (lib/compose/mounts/shared-folders.ts)':
    /^false-alarm: \S+ writes \S+ into its container/,
};

export interface Campaign {
  /** Each has the command that replays it. */
  readonly failures: readonly string[];
  readonly counts: ReadonlyMap<string, number>;
}

export function violationInWords({ violation }: SeedResult): string | undefined {
  return violation && `${violation.rule}: ${violation.what}`;
}

export async function runSeeds({ from, seeds }: { readonly from: number; readonly seeds: number }): Promise<Campaign> {
  const failures: string[] = [];
  const counts = new Map<string, number>();
  const add = (what: string, count: number) => counts.set(what, (counts.get(what) ?? 0) + count);
  for (let seed = from; seed < from + seeds; seed++) {
    const result = await simulateDeploys(seed);
    for (const [what, count] of result.counts) add(what, count);
    const words = violationInWords(result);
    if (words === undefined) continue;
    const open = Object.keys(OPEN_FAULTS).find((fault) => OPEN_FAULTS[fault]?.test(words));
    if (open === undefined) failures.push(`npm run sim -- --deploys --seed ${seed} # ${words}`);
    else add(`seeds ended by an open fault: ${open}`, 1);
  }
  return { failures, counts };
}
