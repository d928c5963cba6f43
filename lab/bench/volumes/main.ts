import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { z } from 'zod';
import { runCdk } from '../../cdk.ts';
import { deployedStage } from '../../demo/deployed-stage.ts';
import { ClaimError, Progress } from '../../demo/progress.ts';
import { waitUntilControllerReportsWhole } from '../../demo/run-demo.ts';
import type { Lab } from '../../lab.ts';
import { DEFAULT_DOCKER, dockerRelease } from '../../machines/image/recipe.ts';
import { paceNamed } from '../../region/paces.ts';
import { withLab } from '../with-lab.ts';
import { ACCOUNT_KEY } from './account-key.ts';
import { Database } from './database.ts';
import { MONTHLY_REFRESH } from './monthly-refresh.ts';
import { ONLY_ZONE } from './only-zone.ts';
import { type Row, reportText, wronglyLost } from './report.ts';
import { backUp, move, SCENARIOS, type Scenario, SPEC } from './scenarios.ts';
import { STRANDED } from './stranded.ts';

/**
 * Measures what PostgreSQL loses, and how long it takes no writes, while its machines come and go:
 * `npm run bench -- volumes [SCENARIO…] [--rounds N] [--pace ec2|instant] [--docker oldest|recent|newest]`. Needs real
 * engines, so root on Linux. A scenario that is named twice runs twice.
 */
const NAME = `bench-volumes-${process.pid}`;

async function runBenchmark(scenarios: readonly Scenario[], directory: string, lab: Lab): Promise<void> {
  const rows: Row[] = [];
  try {
    for (const [spec, own] of Map.groupBy(scenarios, (one) => one.spec ?? SPEC)) {
      if (rows.length > 0)
        await runCdk(['destroy', '--force', '--app', join(directory, 'cdk.out')], { endpoint: lab.endpoint });
      await writeFile(join(directory, 'swarm.yaml'), spec);
      for await (const row of onNewCluster(own, directory, lab)) rows.push(row);
    }
  } finally {
    progress.heading('Results');
    progress.table(reportText(rows));
  }
  const lost = rows.reduce((sum, row) => sum + wronglyLost(row), 0);
  if (lost > 0) throw new ClaimError('every commit survives', `${lost} are lost`);
}

async function* onNewCluster(scenarios: readonly Scenario[], directory: string, lab: Lab): AsyncGenerator<Row> {
  progress.heading('Deploying');
  const spec = join(directory, 'swarm.yaml');
  const stage = await deployedStage(NAME, progress, { spec, output: join(directory, 'cdk.out') });
  await using database = await Database.create(stage, directory, progress);
  try {
    progress.say(await database.deploy());
    for (const scenario of scenarios) {
      progress.heading(`${scenario.name}: ${scenario.what}`);
      const row = await measure(scenario, database, lab);
      progress.table(reportText([row]));
      yield row;
    }
  } catch (error) {
    // The lab is removed next, and the cause with it. A scenario may have deleted the table.
    for (const { at, name, reason } of (await stage.store.events(40).catch(() => [])).toReversed())
      progress.say(`${new Date(at).toISOString()} ${name}: ${reason}`);
    throw error;
  } finally {
    stage.close();
  }
}

async function measure({ what, home, backup, run }: Scenario, database: Database, lab: Lab): Promise<Row> {
  if (home !== undefined && (await database.home()) !== home) await move(database, home);
  await waitUntilControllerReportsWhole(database.stage, database.progress);
  await database.untilItWrites();
  const backupAt = backup === undefined ? undefined : await backUp(database);
  const outcome = await database.during(() => run(database, lab));
  return { what, ...outcome, returnedTo: backup === 'volume' ? backupAt : undefined };
}

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    docker: { type: 'string', default: DEFAULT_DOCKER },
    pace: { type: 'string', default: 'ec2' },
    rounds: { type: 'string', default: '1' },
  },
});
const all = [...SCENARIOS, ...ACCOUNT_KEY, ...STRANDED, ONLY_ZONE, MONTHLY_REFRESH];
const names = all.map(({ name }) => name);
const unknown = positionals.find((name) => !names.includes(name));
if (unknown !== undefined) {
  console.error(`There is no scenario ${JSON.stringify(unknown)}. Use some of: ${names.join(', ')}.`);
  process.exit(2);
}
const rounds = z.coerce.number().int().positive().parse(values.rounds);
const wanted = positionals.length === 0 ? names : positionals;
const chosen = all
  .flatMap((scenario) => wanted.filter((name) => name === scenario.name).map(() => scenario))
  .flatMap((scenario) => Array.from({ length: rounds }, () => scenario));
const progress = new Progress(process.stdout, { coloured: false });
await withLab(
  { name: NAME, docker: dockerRelease(values.docker), pace: paceNamed(values.pace) },
  progress,
  (directory, lab) => runBenchmark(chosen, directory, lab),
);
