import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { table } from '../../../lib/cli/terminal/layout.ts';
import { UsageError } from '../../cli/usage-error.ts';
import { deployedStage } from '../../demo/deployed-stage.ts';
import { Progress } from '../../demo/progress.ts';
import { type Options, readOptions } from '../row-options.ts';
import { withLab } from '../with-lab.ts';
import { APPS, type App, QUEUE_ENDS } from './apps.ts';
import { Judge } from './judge.ts';
import { COLUMNS } from './trial.ts';

const NAME = `judge-apps-${process.pid}`;
// The default instance type has 2 GiB, and runs out of memory when all projects run at once.
const SPEC = `
cluster: apps
network: { cidr: 10.84.0.0/16 }
ingress: {}
groups:
  managers: { flavor: swarm-manager, instanceType: t4g.large, allocation: { logicalIds: [10.84.0.10] } }
  workers: { flavor: swarm-worker, instanceType: t4g.large, allocation: { logicalIds: [10.84.0.20] } }
`;
const ROW_LINES = table(
  ['ROW', 'PROJECT'],
  APPS.map(({ name, what }) => [name, what]),
  '  ',
);
const HELP = `Usage: npm run judge:apps -- [ROW…] [options]

Runs projects with real programs under "docker compose up" and under "everswarm deploy", in a lab.
Needs root on Linux, and micromamba for Docker Compose and Traefik. Without a ROW, it runs all.

${ROW_LINES.join('\n')}

  --only-releases  leave out Docker Compose, and kill no machine
  --docker WHICH   Docker on the machines: recent (26.1, the default) or newest (28.5)
  --verbose        print the output of each command
  --help           show this help

Exit codes: 0 every cell says yes, 1 a cell says NO or a working machine was repaired, 2 wrong usage.`;

async function judgeApps(
  { rows, verbose, docker, onlyReleases }: Options<App> & { readonly onlyReleases: boolean },
  directory: string,
  progress: Progress,
): Promise<void> {
  progress.heading('Deploying the cluster');
  const spec = join(directory, 'swarm.yaml');
  await writeFile(spec, SPEC);
  const stage = await deployedStage(NAME, progress, { spec, output: join(directory, 'cdk.out') });
  const judge = await Judge.create(rows, { stage, progress, directory, verbose }, docker);
  await judge.supplyImages();

  if (!onlyReleases) {
    progress.heading('docker compose up');
    await judge.runCompose();
  }
  progress.heading('everswarm deploy');
  await judge.deployAndUpdate();
  if (!onlyReleases) {
    progress.heading('Killing each machine');
    await judge.cutQueues();
    await judge.kill('workers', 'managers');
  }
  // No machine here is half dead, so each such repair is false (Safety 39).
  const falseRepairs = (await stage.store.load()).records.startRepairs?.size ?? 0;
  if (falseRepairs > 0) process.exitCode = 1;
  stage.close();

  for (const { app, faults } of judge.trials.filter(({ faults }) => faults.length > 0)) {
    progress.heading(`Wrong in ${app.name}`);
    progress.say(faults.join('\n\n'));
    process.exitCode = 1;
  }
  for (const { app, alarms } of judge.trials.filter(({ alarms }) => alarms.length > 0)) {
    progress.heading(`Alarms in ${app.name}`);
    progress.say(alarms.join('\n'));
  }
  progress.heading(`Results after ${Math.round(progress.seconds)} s`);
  const cells = judge.trials.map(({ app, cells, disks, alarms }) => [
    app.name,
    ...COLUMNS.map((column) => cells.get(column) ?? '-'),
    `${disks}`,
    `${alarms.length}`,
  ]);
  progress.say(table(['ROW', ...COLUMNS.map((column) => column.toUpperCase()), 'DISKS', 'ALARMS'], cells).join('\n'));
  const requests = judge.trials
    .filter(({ failedRequests }) => failedRequests.size > 0)
    .map(({ app, failedRequests }) => [
      app.name,
      failedRequests.get('update') ?? '-',
      failedRequests.get('crash') ?? '-',
    ]);
  progress.say(`\n${table(['FAILED REQUESTS', 'GOOD RELEASE', 'CRASHING RELEASE'], requests).join('\n')}`);
  const queues = judge.trials
    .filter(({ app }) => app.queue !== undefined && !onlyReleases)
    .map(({ app, cells }) => [app.name, ...QUEUE_ENDS.map((end) => cells.get(`${end}'s machine`) ?? '-')]);
  if (queues.length > 0) {
    const header = ['NEW JOB AFTER A POWER CUT', ...QUEUE_ENDS.map((end) => `${end}'s machine`.toUpperCase())];
    progress.say(`\n${table(header, queues).join('\n')}`);
  }
  progress.say(`\nDisks: ${judge.trials.reduce((sum, { disks }) => sum + disks, 0)}`);
  progress.say(`False alarms: ${judge.trials.flatMap(({ alarms }) => alarms).length}`);
  progress.say(`False repairs: ${falseRepairs}`);
}

try {
  const words = process.argv.slice(2);
  const common = words.filter((word) => word !== '--only-releases');
  const options = { ...readOptions(common, APPS, HELP), onlyReleases: common.length < words.length };
  const progress = new Progress(process.stdout, { coloured: false });
  if (options.help) console.log(HELP);
  else
    await withLab({ name: NAME, docker: options.docker }, progress, (folder) => judgeApps(options, folder, progress));
} catch (error) {
  if (!(error instanceof UsageError)) throw error;
  console.error(error.message);
  process.exitCode = 2;
}
