import type { FaultPlan } from '../fault-plan.ts';
import type { Violation } from '../invariants.ts';
import type { Overrides } from '../overrides.ts';
import { simulate } from '../simulate.ts';
import { LIKELY_SEEDS } from './likely-seeds.ts';
import type { PlantedBug } from './planted-bug.ts';

export interface Hunt {
  readonly bug: PlantedBug;
  /** How many seeds ran until a rule caught the bug, or all of them. */
  readonly seeds: number;
  readonly caught: { readonly seed: number; readonly violation: Violation } | undefined;
  /** Other rules that were broken, and how often. They may be missing in the bug's `caughtBy`. */
  readonly others: ReadonlyMap<string, number>;
  readonly milliseconds: number;
}

/**
 * Runs seeds with the bug until one of its rules reports it. The same seed must be clean without the bug, otherwise it
 * proves nothing.
 * @param mixture `own`: the bug's own faults, if it has any. `drawn`: the seeds' random faults.
 */
export async function hunt(bug: PlantedBug, limit: number, mixture: 'own' | 'drawn'): Promise<Hunt> {
  const faults = mixture === 'own' ? bug.faults : undefined;
  const began = performance.now();
  const others = new Map<string, number>();
  const likely = (mixture === 'own' ? LIKELY_SEEDS[bug.name] : undefined) ?? 1;
  const seeds = new Set([likely, ...Array.from({ length: limit }, (_, index) => index + 1)]);
  for (const [index, seed] of [...seeds].entries()) {
    const violations = await run(bug, seed, bug.plant(), faults);
    const violation = violations.find(({ rule }) => reveals(rule, bug));
    for (const { rule } of violations) if (!reveals(rule, bug)) others.set(rule, (others.get(rule) ?? 0) + 1);
    if (violation === undefined || (await run(bug, seed, {}, faults)).length > 0) continue;
    const milliseconds = performance.now() - began;
    return { bug, seeds: index + 1, caught: { seed, violation }, others, milliseconds };
  }
  return { bug, seeds: limit, caught: undefined, others, milliseconds: performance.now() - began };
}

/** A run ends at its first violation. If `status` promises a repair that never comes, that precedes `whole-again`. */
function reveals(rule: string, { caughtBy }: PlantedBug): boolean {
  return caughtBy.includes(rule) || (rule === 'reassurance-is-true' && caughtBy.includes('whole-again'));
}

async function run(
  { scenario }: PlantedBug,
  seed: number,
  overrides: Overrides,
  faults: FaultPlan | undefined,
): Promise<readonly Violation[]> {
  if (scenario !== undefined) return await scenario(seed, overrides);
  return (await simulate({ seed, overrides, isPlain: true, ...(faults !== undefined && { faults }) })).violations;
}
