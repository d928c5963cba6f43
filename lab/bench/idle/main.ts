import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import * as z from 'zod';
import { table } from '../../../lib/cli/terminal/layout.ts';
import { UsageError } from '../../cli/usage-error.ts';
import { deployedStage } from '../../demo/deployed-stage.ts';
import { ClaimError, Progress } from '../../demo/progress.ts';
import type { Stage } from '../../demo/stage.ts';
import { APPS } from '../apps/apps.ts';
import { Judge } from '../apps/judge.ts';
import { onManager } from '../apps/visitor.ts';
import type { Project } from '../data/project.ts';
import { type Options, readOptions } from '../row-options.ts';
import { withLab } from '../with-lab.ts';

const NAME = `bench-idle-${process.pid}`;
const SPEC = `
cluster: idle
network: { cidr: 10.85.0.0/16 }
ingress: {}
groups:
  managers: { flavor: swarm-manager, allocation: { logicalIds: [10.85.0.10] } }
`;
/** Enough for the controller to change the target group, and for the work of a deployment to end. */
const SETTLE_SECONDS = 30;
const MEASURED_SECONDS = 120;
const SMALL_FILE = '/wp-includes/images/blank.gif';

interface Row {
  readonly name: string;
  readonly what: string;
  /** What the row adds to the service `wordpress` in the Compose files. */
  readonly settings: object;
}

const ROWS: readonly Row[] = [
  { name: 'page', what: 'the load balancer checks the start page', settings: {} },
  {
    name: 'label',
    what: 'everswarm.balancer-check names a small file',
    settings: { deploy: { labels: { 'everswarm.balancer-check': SMALL_FILE } } },
  },
  {
    name: 'derived',
    what: "the service's health check requests a small file",
    settings: { healthcheck: { test: `wget -q -O /dev/null http://127.0.0.1${SMALL_FILE} || exit 1` } },
  },
];
const ROW_LINES = table(
  ['ROW', 'SETTING'],
  ROWS.map(({ name, what }) => [name, what]),
  '  ',
);
const HELP = `Usage: npm run bench -- idle [ROW…] [options]

Measures the processor time of a WordPress and its MariaDB that have no visitors, on one manager behind a load
balancer. The lab's load balancer has one node, so it sends 12 checks a minute. Without a ROW, it runs all.

${ROW_LINES.join('\n')}

  --docker WHICH   Docker on the machines: recent (26.1, the default) or newest (28.5)
  --verbose        print the output of each command
  --help           show this help`;

const STATS = z.object({ cpu_stats: z.object({ cpu_usage: z.object({ total_usage: z.number().positive() }) }) });
const PRINT_STATS = `for id in $(docker ps --quiet --filter "label=com.docker.stack.namespace=$0"); do
  curl --silent --fail --unix-socket /var/run/docker.sock "http://docker/containers/$id/stats?stream=0&one-shot=1"
done`;

/** The processor time that a stack's containers have used since they started, in milliseconds. */
async function readProcessorTime(stage: Stage, stack: string): Promise<number> {
  const lines = (await onManager(stage, () => ['sh', '-ec', PRINT_STATS, stack])).trim().split('\n');
  return lines.reduce((sum, line) => sum + STATS.parse(JSON.parse(line)).cpu_stats.cpu_usage.total_usage / 1e6, 0);
}

/** Deploys a row's settings, and returns the milliseconds of processor time that the project then uses in a minute. */
async function measureRow({ settings }: Row, project: Project): Promise<number> {
  const { stage } = project.setting;
  await project.commit({ 'row.yaml': JSON.stringify({ services: { wordpress: settings } }) });
  const { code, transcript } = await project.deploy('-f', 'compose.yaml', '-f', 'address.yaml', '-f', 'row.yaml');
  if (code !== 0) throw new ClaimError('deploy succeeds', transcript);
  await sleep(SETTLE_SECONDS * 1_000);

  const tasks = await project.tasks();
  const before = await readProcessorTime(stage, project.stack);
  const began = performance.now();
  await sleep(MEASURED_SECONDS * 1_000);
  const used = (await readProcessorTime(stage, project.stack)) - before;
  const minutes = (performance.now() - began) / 60_000;
  if ((await project.tasks()) !== tasks) throw new ClaimError('the same tasks run throughout', 'a task was replaced');
  return used / minutes;
}

async function measure({ rows, docker, verbose }: Options<Row>, directory: string, progress: Progress): Promise<void> {
  progress.heading('Deploying the cluster and WordPress');
  const spec = join(directory, 'swarm.yaml');
  await writeFile(spec, SPEC);
  const stage = await deployedStage(NAME, progress, { spec, output: join(directory, 'cdk.out') });
  const apps = APPS.filter(({ name }) => name === 'wordpress');
  const judge = await Judge.create(apps, { stage, progress, directory, verbose }, docker);
  await judge.supplyImages();

  const cells: string[][] = [];
  for (const trial of judge.trials) {
    await trial.deploy();
    if (trial.faults.length > 0) throw new ClaimError('WordPress gets installed', trial.faults.join('\n'));
    for (const row of rows) {
      progress.heading(row.what);
      const used = await measureRow(row, trial.project);
      progress.say(`${Math.round(used)} ms a minute`);
      cells.push([row.name, `${Math.round(used)} ms`, `${(used / 600).toFixed(2)} %`]);
    }
  }
  stage.close();
  progress.heading(`Results after ${Math.round(progress.seconds)} s`);
  progress.say(table(['ROW', 'PROCESSOR TIME A MINUTE', 'OF ONE PROCESSOR'], cells).join('\n'));
}

try {
  const options = readOptions(process.argv.slice(2), ROWS, HELP);
  const progress = new Progress(process.stdout, { coloured: false });
  if (options.help) console.log(HELP);
  else await withLab({ name: NAME, docker: options.docker }, progress, (folder) => measure(options, folder, progress));
} catch (error) {
  if (!(error instanceof UsageError)) throw error;
  console.error(error.message);
  process.exitCode = 2;
}
