import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import type { IngressSpec } from '../../../lib/spec/spec.ts';
import { deployedStage } from '../../demo/deployed-stage.ts';
import { Progress } from '../../demo/progress.ts';
import type { Stage } from '../../demo/stage.ts';
import { DEFAULT_DOCKER, dockerRelease } from '../../machines/image/recipe.ts';
import { commit } from '../roll/commit.ts';
import { withLab } from '../with-lab.ts';
import { addDomain } from './add-domain.ts';
import { machineOf } from './machine-of.ts';
import { replaceAll } from './replace-all.ts';
import { declare, HOST, Shop } from './shop.ts';
import { SteadyClient } from './steady-client.ts';

/**
 * Measures how many requests fail at a service's address while the service and its machines change:
 * `npm run bench -- addresses [--docker oldest|recent|newest]`. Needs real engines, so root on Linux.
 */
const NAME = 'bench-addresses';
/** Together they send 1,000 requests a second, which is more than the lab's machines can answer. */
const CLIENTS = 20;
const LOAD_SECONDS = 30;

async function runBenchmark(directory: string, progress: Progress): Promise<void> {
  progress.heading('Deploying');
  const spec = await declare(directory, { workers: 2, instanceType: 't4g.small' });
  const stage = await deployedStage(NAME, progress, { spec, output: join(directory, 'cdk.out') });
  await using shop = await Shop.create(stage, directory, progress);
  await shop.deploy(1, '8080:80');
  progress.heading('Changing the service');
  await shop.during('a new version', () => shop.deploy(2, '8080:80'));
  await shop.during('from "8080:80" to "80"', () => shop.deploy(3));
  progress.heading('Giving the cluster a domain');
  const small = { workers: 2, instanceType: 't4g.small' } as const;
  let ingress: IngressSpec = {};
  await shop.during('a domain', async () => {
    ingress = await addDomain({ stage, shop, directory }, small, progress);
  });
  progress.heading('Changing the machines');
  await shop.during('new machines', async () =>
    replaceAll(stage, await shop.spec({ workers: 2, instanceType: 't4g.medium', ingress }), progress),
  );
  for (const workers of [6, 2]) {
    await shop.during(`${workers} workers`, async () => {
      await commit(stage, await shop.spec({ workers, instanceType: 't4g.medium', ingress }));
      await progress.until(`there are ${workers} workers`, 300, async () =>
        (await stage.machines.running('workers')).length === workers ? true : undefined,
      );
      await waitUntilSettled(stage, progress);
    });
  }
  progress.heading('Sending 1,000 requests a second');
  const before = await machineOf(stage, 'leader');
  await Promise.all(
    Array.from({ length: CLIENTS }, async () => {
      await using client = new SteadyClient(shop.address, HOST, stage.lab.state.authorities);
      await sleep(LOAD_SECONDS * 1000);
      await client.stop();
    }),
  );
  const after = await machineOf(stage, 'leader');
  progress.say(before === after ? 'the Swarm kept its leader' : `the Swarm changed its leader: ${before} → ${after}`);
  stage.close();
}

/** Waits until the controller has nothing left to do. */
async function waitUntilSettled(stage: Stage, progress: Progress): Promise<void> {
  await progress.until('the controller has nothing left to do', 300, async () =>
    (await stage.store.status())?.whole === true ? true : undefined,
  );
}

const { values } = parseArgs({ options: { docker: { type: 'string', default: DEFAULT_DOCKER } } });
const progress = new Progress(process.stdout, { coloured: false, measures: true });
await withLab({ name: NAME, docker: dockerRelease(values.docker) }, progress, (directory) =>
  runBenchmark(directory, progress),
);
