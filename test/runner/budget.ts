import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { z } from 'zod';

/** What a tier costs. `batches` has the CPU seconds of each batch, with its machines. */
const Spending = z.object({ seconds: z.number(), cpuSeconds: z.number(), batches: z.record(z.string(), z.number()) });
export type Spending = z.infer<typeof Spending>;

/** The third tier has no limit. */
const Table = z.partialRecord(z.enum(['quick', 'ci']), Spending);
type Table = z.infer<typeof Table>;

export const BUDGET = 'test/budget.json';
/** A table like the budget, with the last run of each tier that has passed. */
export const LAST_RUNS = 'node_modules/.cache/everswarm-tests/last-runs.json';

const TOLERANCE = 1.2;
const MOST_NAMED = 5;
/** A batch with fewer CPU seconds says little about the computer, because costs are rounded. */
const MIN_TELLING_SECONDS = 5;

export function readTable(file: string): Table {
  return existsSync(file) ? Table.parse(JSON.parse(readFileSync(file, 'utf8'))) : {};
}

export function updateTable(file: string, tiers: Table): void {
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, `${JSON.stringify({ ...readTable(file), ...tiers }, undefined, 2)}\n`);
}

/** Returns how much slower this computer is than the budget's. It takes the median, because few batches grow at once. */
function estimateSlowness(run: Spending, budget: Spending): number {
  const ratios = Object.entries(budget.batches)
    .flatMap(([name, before]) => {
      const now = run.batches[name];
      return now === undefined || before < MIN_TELLING_SECONDS ? [] : [now / before];
    })
    .toSorted((one, other) => one - other);
  return ratios[Math.floor((ratios.length - 1) / 2)] ?? 1;
}

function scaleSpending({ seconds, cpuSeconds, batches }: Spending, factor: number): Spending {
  const scale = (cost: number) => Math.round(cost * factor);
  return {
    // A quicker processor doesn't shorten the tests' waits for machines.
    seconds: Math.max(seconds, scale(seconds)),
    cpuSeconds: scale(cpuSeconds),
    batches: Object.fromEntries(Object.entries(batches).map(([name, cost]) => [name, scale(cost)])),
  };
}

/** Compares a run with its budget at this computer's speed. If it is a fifth above, names the batches that grew most. */
export function compare(run: Spending, stored: Spending): readonly string[] {
  const slowness = estimateSlowness(run, stored);
  const budget = scaleSpending(stored, slowness);
  const head = `ℹ budget: ${budget.seconds} s, ${budget.cpuSeconds} CPU s (${BUDGET} × ${slowness.toFixed(2)} for this computer)`;
  const above = (key: 'seconds' | 'cpuSeconds') =>
    `${Math.round(100 * (run[key] / budget[key] - 1))} % above the budget`;
  if (run.cpuSeconds < budget.cpuSeconds * TOLERANCE) {
    if (run.seconds < budget.seconds * TOLERANCE) return [head];
    return [head, `⚠ The time is ${above('seconds')}, but the CPU time is not. The computer is busy, or a test waits.`];
  }
  const grown = Object.entries(run.batches)
    .map(([name, now]) => ({ name, now, more: now - (budget.batches[name] ?? 0) }))
    .filter(({ more }) => more > 0)
    .toSorted((one, other) => other.more - one.more)
    .slice(0, MOST_NAMED);
  return [
    head,
    `⚠ The CPU time is ${above('cpuSeconds')}. These batches grew most:`,
    ...grown.map(({ name, now }) => `  ${name}: ${budget.batches[name] ?? 'new'} → ${now} CPU s`),
    'Make them cheaper, or move tests to a later tier (test/tiers.ts). To accept the cost: npm run test:budget',
  ];
}
