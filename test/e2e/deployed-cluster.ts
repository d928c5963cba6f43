import assert from 'node:assert/strict';
import { readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, it } from 'node:test';
import { stageOf } from '../../lab/demo/deployed-stage.ts';
import { Payload } from '../../lab/demo/payload.ts';
import { Progress } from '../../lab/demo/progress.ts';
import { waitUntilControllerReportsWhole } from '../../lab/demo/run-demo.ts';
import type { Stage } from '../../lab/demo/stage.ts';
import { type Lab, startLab } from '../../lab/lab.ts';
import { DEFAULT_DOCKER, type DockerRelease } from '../../lab/machines/image/recipe.ts';
import { canRunRealMachines, defaultStateDirectory } from '../../lab/state.ts';
import { readTables, type TokenWatch, watchTokensIn } from '../support/token-watch.ts';
import { createStack } from './create-stack.ts';
import { removeServices } from './remove-services.ts';
import { Shared } from './shared.ts';

export const FLEET = canRunRealMachines() ? 'real' : 'simulated';

export interface DeployedCluster {
  readonly stage: Stage;
  readonly lab: Lab;
  /** A service and a secret from before the first fault. */
  readonly payload: Payload;
  readonly progress: Progress;
}

interface RunningCluster extends DeployedCluster, AsyncDisposable {
  readonly watch: TokenWatch;
}

interface SuiteWithCluster {
  get(): DeployedCluster;
  /** Defines the tests at the end of every suite. */
  lastTests(): void;
}

const SPEC = join(import.meta.dirname, '../../swarm.yaml');
/** These clusters are alike. Their files run side by side, and a broken cluster fails only its own. */
const FOR_SERVICES = ['releases', 'containers', 'services'] as const;
/** Only the clusters for services have these, so the others run the machines of a cluster without roles. */
const ROLES = '\nbuckets: { uploads: {} }\nroles: { shop: { buckets: [uploads] } }\n';

/** Deploys the synthesised template. @param text the spec @default three managers and two workers */
async function deploy(prefix: string, docker: DockerRelease, text?: string): Promise<RunningCluster> {
  const name = `${prefix}-${process.pid}`;
  const stateDirectory = defaultStateDirectory(name);
  const progress = new Progress({ write: (text) => process.stderr.write(text) }, { coloured: false });
  await using undo = new AsyncDisposableStack();
  undo.defer(() => rm(stateDirectory, { recursive: true, force: true }));
  const lab = await startLab({
    name,
    fleet: FLEET,
    docker,
    stateDirectory,
    progress: () => {},
    functionConcurrency: 2,
  });
  undo.defer(() => lab.stop());
  lab.region.onFault(({ what, error }) => progress.say(`the lab failed to ${what}: ${error}`));
  const watch = watchTokensIn(lab);
  const spec = join(stateDirectory, 'swarm.yaml');
  await writeFile(
    spec,
    text ?? `${await readFile(SPEC, 'utf8')}${FOR_SERVICES.some((one) => one === prefix) ? ROLES : ''}`,
  );
  const stage = await stageOf(name, spec, await createStack(lab, spec, progress));
  undo.defer(() => stage.close());
  const payload = new Payload(stage);
  await payload.create(progress);
  const kept = undo.move();
  return { stage, payload, progress, lab, watch, [Symbol.asyncDispose]: () => kept.disposeAsync() };
}

/** Gives a suite a cluster of its own, which takes a minute. */
export function deployedCluster(name: string, docker: DockerRelease = DEFAULT_DOCKER, spec?: string): SuiteWithCluster {
  let cluster: RunningCluster | undefined;
  before(async () => {
    cluster = await deploy(name, docker, spec);
  });
  after(() => cluster?.[Symbol.asyncDispose]());
  return suiteWith(() => cluster);
}

const clusters = new Shared<RunningCluster>();

/**
 * Gives a suite the cluster that all suites with this name use, one after the other. It is whole, and runs only the
 * payload.
 */
export function sharedCluster(name: (typeof FOR_SERVICES)[number] | 'faults'): SuiteWithCluster {
  let cluster: RunningCluster | undefined;
  before(async () => {
    cluster = await clusters.get(name, () => deploy(name, DEFAULT_DOCKER));
    const { stage, progress } = cluster;
    if (FLEET === 'real') await removeServices(stage, progress);
    await stage.switchControllerOn();
    await waitUntilControllerReportsWhole(stage, progress);
  });
  return suiteWith(() => cluster);
}

function suiteWith(find: () => RunningCluster | undefined): SuiteWithCluster {
  const get = (): RunningCluster => {
    const cluster = find();
    assert.ok(cluster !== undefined);
    return cluster;
  };
  const lastTests = (): void => {
    it('never exposed its join tokens', async () => {
      await readTables(get().stage.clients.dynamodb);
      assert.deepEqual(get().watch.sightings(), []);
    });

    it('was repaired without a failed invocation or a lost wake-up', () => {
      const { journal, services } = get().lab;
      assert.deepEqual(
        journal.list().filter(({ error }) => error !== undefined),
        [],
      );
      assert.deepEqual(
        services.sqs.queues.list().map((queue) => queue.counts().visible),
        [0],
      );
    });
  };
  return { get, lastTests };
}
