/**
 * Fills the disk of a service and the volume of a manager, and follows the runbook as a person does:
 * `npm run bench -- full-disks`. Needs real engines, so root on Linux.
 */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { CloudWatchClient, DescribeAlarmsCommand } from '@aws-sdk/client-cloudwatch';
import { LAB_CREDENTIALS } from '../../cli/credentials.ts';
import { runEverswarm } from '../../cli/run-everswarm.ts';
import { deployedStage } from '../../demo/deployed-stage.ts';
import { ClaimError, Progress } from '../../demo/progress.ts';
import { LAB_REGION } from '../../lab.ts';
import { DEFAULT_DOCKER, dockerRelease } from '../../machines/image/recipe.ts';
import { withLab } from '../with-lab.ts';

const NAME = `bench-full-disks-${process.pid}`;
const SPEC = `
cluster: full
network: { cidr: 10.42.0.0/16 }
groups: { managers: { flavor: swarm-manager, allocation: { logicalIds: [10.42.0.10] } } }
`;

/** It crashes as soon as it can't write. */
const WRITER = 'while head -c 1000000 /dev/zero >> /data/log; do sleep 1; done; exit 1';

const composeFile = (size: string) => `services:
  app: { image: busybox, init: true, command: [sh, -c, "${WRITER}"], volumes: [data:/data] }
volumes: { data: { labels: { everswarm.size: ${size} } } }
`;

async function runBenchmark(directory: string, progress: Progress): Promise<void> {
  const spec = join(directory, 'swarm.yaml');
  await writeFile(spec, SPEC);
  const stage = await deployedStage(NAME, progress, { spec, output: join(directory, 'cdk.out') });
  const { state } = stage.lab;
  const cloudwatch = new CloudWatchClient({
    region: LAB_REGION.region,
    endpoint: state.endpoint,
    credentials: LAB_CREDENTIALS,
  });
  const [manager] = await stage.machines.running('managers');
  const shell = (script: string) => stage.engines.run(manager?.id ?? '', ['sh', '-c', script]);
  const run = (...words: string[]) => runEverswarm(words, { ...state, cwd: directory });
  const everswarm = async (...words: string[]) => {
    const what = `everswarm ${words.join(' ')}`;
    const { code, stdout, stderr } = await progress.during(what, run(...words));
    if (code !== 0) throw new ClaimError(what, `exit code ${code}\n${stdout}${stderr}`);
    return stdout + stderr;
  };
  const isInAlarm = async () => {
    const { MetricAlarms = [] } = await cloudwatch.send(new DescribeAlarmsCommand({ StateValue: 'ALARM' }));
    return MetricAlarms.some(({ MetricName }) => MetricName === 'FullDisks');
  };
  const deploy = async (size: string) => {
    await writeFile(join(directory, 'compose.yaml'), composeFile(size));
    progress.say(await everswarm('deploy', 'shop', '--yes'));
  };
  await deploy('1G');

  progress.heading("The manager's volume is full");
  await shell('fallocate -l $(($(df --output=avail -B1 /var/lib/docker | tail -1) - 50000000)) /var/lib/docker/fill');
  await progress.until('the alarm disk-full goes off', 300, async () => (await isInAlarm()) || undefined);
  progress.say((await run('doctor')).stdout);
  await shell('rm /var/lib/docker/fill');

  progress.heading("The service's disk is full");
  await shell('cat /dev/zero > /var/lib/docker/volumes/shop_data/_data/fill');
  await progress.until('its tasks fail', 120, async () => {
    const { stdout } = await shell('docker service ps --no-trunc shop_app');
    return stdout.split('non-zero exit').length > 2 ? true : undefined;
  });
  await deploy('2G');
  progress.say(await everswarm('volumes'));
  progress.say(await everswarm('services'));
  stage.close();
}

const progress = new Progress(process.stdout, { coloured: false });
await withLab({ name: NAME, docker: dockerRelease(DEFAULT_DOCKER) }, progress, (directory) =>
  runBenchmark(directory, progress),
);
