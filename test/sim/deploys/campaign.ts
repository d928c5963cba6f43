import { type SeedResult, simulateDeploys } from './simulate.ts';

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
  for (let seed = from; seed < from + seeds; seed++) {
    const result = await simulateDeploys(seed);
    for (const [what, count] of result.counts) counts.set(what, (counts.get(what) ?? 0) + count);
    const words = violationInWords(result);
    if (words !== undefined) failures.push(`npm run sim -- --deploys --seed ${seed} # ${words}`);
  }
  return { failures, counts };
}
