// Which test file runs when. CONTRIBUTING.md explains the three tiers, and `budget.json` has their costs.
import { matchesGlob } from 'node:path';

/** Each tier also runs the tiers before it: `npm test`, `.ci/run`, `npm run test:all`. */
export type Tier = 'quick' | 'ci' | 'all';

/** What `.ci/run` adds to `npm test`. A pattern means only short files, so no long one gets here unnoticed. */
export const CI: readonly string[] = [
  // Repairs, and a disk through a kill.
  'test/e2e/heal.long.test.ts',
  'test/e2e/volumes.long.test.ts',

  // Releases, rollbacks, and the guards of data.
  'test/e2e/keep-data.long.test.ts',
  'test/e2e/rollback.long.test.ts',
  'test/sim/deploys/from/**',

  // The package: what it contains, and installed as a user does it.
  'test/package/manifest.long.test.ts',
  'test/package/getting-started.long.test.ts',

  // The simulation.
  'test/sim/campaign.long.test.ts',
  'test/sim/isolation/isolation.long.test.ts',
  'test/sim/quiet/one-day.long.test.ts',
  'test/sim/spending.long.test.ts',

  // Each command, with each of its calls to AWS denied.
  'test/lib/cli/bad-day/all-commands.long.test.ts',

  // The runner, which must notice a failure.
  'test/runner/runner.long.test.ts',

  // Short files that cost too much for `npm test`: the lab and the tools, and what starts many programs or syntheses.
  'test/{bin,examples,judges,lab,scripts}/**',
  'test/templates/**',
  'test/lib/aws/{boot,ssm/documents}/**',
  'test/lib/base/python-program.test.ts',
  'test/lib/base/templates.test.ts',
  'test/lib/aws/store/dynamo/**',
  'test/lib/cli/bad-day/**',
  'test/lib/cli/commands/init/**',
  'test/lib/cli/commands/services/logs/search.test.ts',
  'test/lib/controller/loop/garbled-reports.test.ts',
  'test/lib/controller/loop/refresh-delays.test.ts',
  'test/lib/controller/plan/addresses/properties.test.ts',
  'test/lib/controller/plan/reach.test.ts',
  'test/lib/controller/plan/scope.test.ts',
  'test/lib/infra/{constructs,custom-resources}/**',
  'test/lib/services/swarm/fewer-commands.test.ts',
  'test/lib/services/swarm/session.test.ts',
  'test/lib/spec/cost/template.test.ts',
  'test/lib/spec/yaml/limits.test.ts',
  'test/sim/aws-failures.test.ts',
  'test/sim/by-hand.test.ts',
  'test/sim/deploys/restore-advice.test.ts',
  'test/sim/deploys/timeouts.test.ts',
  'test/sim/draining.test.ts',
  'test/sim/quiet/failing-work.test.ts',
  'test/sim/shrink.test.ts',
  'test/sim/timeline.test.ts',
  'test/sim/{adversary,amis,bad-days,capacity,jobs,outages,planted,refresh,replicas,starts,stories,visitors}/**',
];

export const isLong = (file: string): boolean => file.endsWith('.long.test.ts');

/** Whether an entry of `CI` means a file. */
export const means = (entry: string, file: string): boolean =>
  entry === file || (entry.includes('*') && !isLong(file) && matchesGlob(file, entry));

export function runsIn(tier: Tier, file: string): boolean {
  if (tier === 'all') return true;
  return CI.some((entry) => means(entry, file)) ? tier === 'ci' : !isLong(file);
}

/**
 * The GitHub workflow runs these parts of CI's tests as parallel jobs. A file belongs to the first part that matches its
 * path. Keep the files of a shared cluster in one part, because each part would otherwise start that cluster.
 */
const PART_PATTERNS = {
  faults: /^test\/e2e\/(heal|volumes)\./,
  releases: /^test\/(e2e|package)\//,
  simulations: /^test\/sim\//,
  rest: /^/,
} as const;

export const PARTS: readonly string[] = Object.keys(PART_PATTERNS);

export function partOf(file: string): string | undefined {
  return Object.entries(PART_PATTERNS).find(([, pattern]) => pattern.test(file))?.[0];
}
