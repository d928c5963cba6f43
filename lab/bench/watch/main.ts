import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { SWARM_EVENT } from '../../../lib/cluster/swarm-events.ts';
import { runEverswarm } from '../../cli/run-everswarm.ts';
import { deployedStage } from '../../demo/deployed-stage.ts';
import { Progress } from '../../demo/progress.ts';
import type { Lab } from '../../lab.ts';
import { DEFAULT_DOCKER } from '../../machines/image/recipe.ts';
import { withLab } from '../with-lab.ts';

/**
 * Measures the seconds from the first crash of a service to `Service Down` on the event bus: `npm run bench -- watch`. Only
 * its schedule wakes the controller. Needs real engines, so root on Linux.
 */
const NAME = `bench-watch-${process.pid}`;
const SPEC = `
cluster: watch
network: { cidr: 10.77.0.0/16 }
groups:
  managers: { flavor: swarm-manager, allocation: { logicalIds: [10.77.0.10] } }
`;
/** Only `web` is in trouble. It crashes so late that its deployment succeeds. */
const COMPOSE = `
x-base: &base { image: busybox, init: true }
services:
  web: { <<: *base, command: [sh, -c, 'sleep 12; echo "cannot reach the database" >&2; exit 1'] }
  steady: { <<: *base, command: [sleep, 1d] }
  stopped: { <<: *base, deploy: { replicas: 0 } }
  preview: { <<: *base, command: [sh, -c, 'sleep 12; exit 1'], deploy: { labels: { everswarm.notify: 'false' } } }
`;
/** Prints when the engine saw the first container of `web` end, in seconds since the epoch. */
const FIRST_CRASH = `until docker events --since 1 --until 0s --filter event=die --format '{{.Time}}' \\
  --filter label=com.docker.swarm.service.name=shop_web | head -n 1 | grep .; do sleep 1; done`;
const LIMIT = 300;

const progress = new Progress(process.stdout, { coloured: false });

async function runBenchmark(directory: string, lab: Lab): Promise<void> {
  const spec = join(directory, 'swarm.yaml');
  await writeFile(spec, SPEC);
  await writeFile(join(directory, 'compose.yaml'), COMPOSE);
  const stage = await deployedStage(NAME, progress, { spec, output: join(directory, 'cdk.out') });
  const everswarm = async (...words: readonly string[]) => {
    const { stdout, stderr } = await runEverswarm(words, { ...stage.lab.state, cwd: directory });
    progress.say(`everswarm ${words.join(' ')}\n${stdout}${stderr}`);
  };
  let sent: { readonly at: number; readonly detail: unknown } | undefined;
  lab.region.onEvent(({ 'detail-type': type, detail }) => {
    if (type === SWARM_EVENT.serviceDown) sent ??= { at: Date.now() / 1000, detail };
  });
  await everswarm('deploy', 'shop', '--yes');
  const crashedAt = Number(await stage.engines.onLeader(['bash', '-c', FIRST_CRASH]));
  while (sent === undefined && Date.now() / 1000 - crashedAt < LIMIT) await sleep(1_000);
  await everswarm('events', '--limit', '3');
  if (sent === undefined) throw new Error(`No event came within ${LIMIT} s of the first crash.`);
  progress.say(JSON.stringify(sent.detail, undefined, 2));
  progress.say(`from the first crash to the event: ${(sent.at - crashedAt).toFixed(0)} s`);
}

await withLab({ name: NAME, docker: DEFAULT_DOCKER }, progress, runBenchmark);
