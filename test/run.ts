// Runs the tests.
// - `npm test`, `npm test -- --ci`, `npm test -- --all`: a tier of `tiers.ts`.
// - `npm test -- <part of a path> [<part of a name>]`: the tests in matching files, including the long ones.
//   With `--ci`, only what CI runs of them. `--no-variants` leaves out the cases of `support/variants.ts`.
// - `npm test -- --ci --part <name>`: a part of `tiers.ts`.
// - `npm run test:all -- --slice <name>`: a slice of `slices.ts`.
// `--first-seed <number>` gives the long campaign new seeds. `--slice today` takes that number from the date.
// `--verbose` lists every test, with its output, and the costs. That is the default for a single file.
import { globSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { findUnmetNeed } from '../lab/machines/real/requirements.ts';
import { cachedCommandLine } from '../lib/infra/bundles/command-line.ts';
import { cachedBundles } from '../lib/infra/bundles/functions.ts';
import { batches } from './runner/batches.ts';
import { BUDGET, compare, LAST_RUNS, readTable, updateTable } from './runner/budget.ts';
import { PassedFiles } from './runner/passed-files.ts';
import { Progress } from './runner/progress.ts';
import { measureComputer, runInQueues } from './runner/queues.ts';
import { describeFailure, Results, rerunCommand } from './runner/results.ts';
import { runBatch } from './runner/run-batch.ts';
import { CAMPAIGN_FILE, FIRST_SEED_VARIABLE, firstSeedOf } from './sim/campaign-seeds.ts';
import { chooseSlice, SLICES, sliceOf } from './slices.ts';
import { useMachinePython } from './support/machine-python.ts';
import { SAMPLE_VARIABLE } from './support/sample.ts';
import { treeState } from './support/tree-state.ts';
import { NO_VARIANTS_VARIABLE } from './support/variants.ts';
import { wholeNumber } from './support/whole-number.ts';
import { isLong, PARTS, partOf, runsIn, type Tier } from './tiers.ts';

/** After so many seconds, a test hangs. */
const PATIENCE = { short: 180, long: 720 };
const PROGRESS_INTERVAL_MS = 60_000;
const PASSED = 'node_modules/.cache/everswarm-tests/passed';

const ROOT = fileURLToPath(new URL('..', import.meta.url));
process.chdir(ROOT);
const { values, positionals } = parseArgs({
  options: {
    ci: { type: 'boolean', default: false },
    all: { type: 'boolean', default: false },
    part: { type: 'string' },
    slice: { type: 'string' },
    'first-seed': { type: 'string' },
    variants: { type: 'boolean', default: true },
    verbose: { type: 'boolean' },
  },
  allowNegative: true,
  allowPositionals: true,
});
const [path, name] = positionals;
const { part } = values;
if (part !== undefined && !PARTS.includes(part)) {
  console.error(`The tests have no part "${part}". Use one of: ${PARTS.join(', ')}`);
  process.exit(1);
}
const now = new Date();
const slice = values.slice === undefined ? undefined : chooseSlice(values.slice, now);
if (values.slice !== undefined && slice === undefined) {
  console.error(`--slice is "${values.slice}". Use today, or one of: ${SLICES.join(', ')}`);
  process.exit(1);
}
if (slice !== undefined) console.log(`Running the slice "${slice}".`);
const byDefault = values.all || slice !== undefined || path !== undefined ? 'all' : 'quick';
const tier: Tier = values.ci ? 'ci' : byDefault;
const chosen = globSync('test/**/*.test.ts')
  .filter((file) => file.includes(path ?? '') && runsIn(tier, file))
  .filter((file) => part === undefined || partOf(file) === part)
  .filter((file) => slice === undefined || sliceOf(file) === slice);
if (chosen.length === 0) {
  const which = values.ci ? 'test file of CI' : 'test file';
  const where = part === undefined ? '' : ` in the part "${part}"`;
  console.error(
    `No ${which}${where} has "${path}" in its path. Use a part of a path, for example: npm test -- lib/controller/plan`,
  );
  process.exit(1);
}

const nightlySeed = values.slice === 'today' ? firstSeedOf(now) : undefined;
const givenSeed = values['first-seed'];
const firstSeed =
  givenSeed === undefined ? nightlySeed : wholeNumber('first-seed', givenSeed, 'See docs/dev/tests.md.');
const seedFlag = firstSeed === undefined ? '' : ` --first-seed ${firstSeed}`;
if (firstSeed !== undefined && chosen.includes(CAMPAIGN_FILE)) {
  process.env[FIRST_SEED_VARIABLE] = String(firstSeed);
  console.log(`The campaign has new seeds. To repeat them: npm test -- ${CAMPAIGN_FILE}${seedFlag}`);
}

const unmetNeed = findUnmetNeed();
const aboutPython = useMachinePython();
if (tier !== 'all') process.env[SAMPLE_VARIABLE] = 'true';
if (tier !== 'all' || !values.variants) process.env[NO_VARIANTS_VARIABLE] = 'true';

// The state has all that decides what a file tests.
const selection = [tier, part, slice, path, firstSeed, values.variants];
const passed =
  values.all && name === undefined
    ? new PassedFiles(PASSED, JSON.stringify([await treeState(ROOT), selection, unmetNeed]))
    : undefined;
const open = chosen.filter((file) => !passed?.has(file));
const files = (open.length > 0 ? open : chosen).toSorted();
if (files.length < chosen.length) {
  console.log(
    `Continuing with ${files.length} of ${chosen.length} files. The others have passed at this state of the tree.`,
  );
}

// Otherwise the first batches would all build the same bundles at once.
if (path === undefined) for (const build of [cachedBundles, cachedCommandLine]) build(ROOT);

const interruption = new AbortController();
const { signal } = interruption;
for (const each of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(each, () => interruption.abort());

const all = batches(files, (file) => readFileSync(file, 'utf8'));
const results = new Results();
const verbose = values.verbose ?? chosen.length === 1;
const progress = new Progress({ batchCount: all.length, verbose, write: (text) => process.stdout.write(text) });
if (!verbose) console.log(`Test files to run: ${files.length}. Add --verbose to see every test and the costs.`);
const progressTimer = setInterval(() => progress.showRunning(), PROGRESS_INTERVAL_MS);
await runInQueues(all, measureComputer(), async (batch, niced) => {
  if (signal.aborted) return;
  const report = progress.begin(batch.name);
  const notePassed = passed?.follow(batch.files);
  await runBatch(batch, {
    name,
    niced,
    verbose,
    signal,
    // A niced test may wait long for a processor while the long tests run.
    patience: (niced ? files : batch.files).some(isLong) ? PATIENCE.long : PATIENCE.short,
    onOutput: report.onOutput,
    onMessage(message) {
      results.add(message);
      if (!signal.aborted) notePassed?.(message);
      report.onMessage(message);
    },
  });
  report.end({ isInterrupted: signal.aborted });
});
clearInterval(progressTimer);

const { failures } = results;
const hasPassed = failures.length === 0 && !signal.aborted && (results.tests > 0 || files.length < chosen.length);
const spending = results.spending(all, performance.now() / 1000);
const tables = all.length > 1 ? [results.slowest(), results.costs(all)] : [results.slowest()];
for (const lines of [...(verbose ? tables : []), results.totals(spending.seconds)])
  console.log(['', ...lines].join('\n'));
if (tier !== 'all' && path === undefined && part === undefined && slice === undefined) {
  const budget = readTable(BUDGET)[tier];
  if (budget !== undefined) console.log(compare(spending, budget).join('\n'));
  if (hasPassed) updateTable(LAST_RUNS, { [tier]: spending });
}
if (path === undefined) console.log(aboutPython);
if (unmetNeed !== undefined && all.some(({ kind }) => kind === 'lab' || kind === 'large lab')) {
  console.log(`No test ran on real machines, because they need ${unmetNeed}.`);
}
console.log([...results.skipped(), ''].join('\n'));
// The lines of later batches may have pushed a failure off the screen.
if (all.length > 1) for (const failure of failures) console.log(describeFailure(failure));
if (failures.length > 0) {
  const commands = failures.map((each) => `  ${rerunCommand(each)}${each.file === CAMPAIGN_FILE ? seedFlag : ''}\n`);
  console.log(`To run a failed test alone:\n${commands.join('')}`);
}
if (signal.aborted) console.error('Interrupted. Not all tests have run.');
else if (name !== undefined && results.tests === 0) {
  console.error(`No test in these ${files.length} files has "${name}" in its name. Copy the name from the report.`);
}
if (hasPassed) passed?.forget();
else {
  if (passed !== undefined) console.error("The same command continues with the files that haven't passed.");
  process.exitCode = 1;
}
