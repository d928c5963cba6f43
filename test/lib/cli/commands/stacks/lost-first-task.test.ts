import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Task } from '../../../../sim/deploys/model/task.ts';
import { variants } from '../../../../support/variants.ts';
import { withAny } from '../../../services/json-paths.ts';
import { containerFacts, serviceSpec } from '../../../services/samples.ts';
import { createShopWorld } from './shop-world.ts';

const COMPOSE = 'services:\n  api: { image: nginx, restart: always, healthcheck: { test: [CMD, ready] } }\n';

interface Scenario {
  readonly condition: string;
  readonly isBad: boolean;
  /** The task's age in seconds when its machine returns. Swarm replaces the task within 60 s. */
  readonly returnsAt: number;
  /** `leader`: its death causes an election. `follower`: it dies after an election. `worker`: there is no election. */
  readonly machine: 'leader' | 'follower' | 'worker';
  readonly replicas?: number;
}

/** Releases a version whose first tasks lose power. Later tasks start for 90 s, and then run or are stopped. */
async function release({ condition, isBad, returnsAt, machine, replicas = 1 }: Scenario) {
  const started: Task[] = [];
  const shop = await createShopWorld(COMPOSE, {}, async ({ container }) => {
    const wasUnhealthy = started.some((task) => task.container?.id === container && task.phase === 'complete');
    const healthChecks = [{ exitCode: 1, output: wasUnhealthy ? 'status 500' : 'refused' }];
    return containerFacts({ healthCommand: ['CMD', 'ready'], healthChecks, wasUnhealthy });
  });
  const giveImage = (image: string) => {
    const spec = withAny(serviceSpec('api', { image }), ['TaskTemplate', 'RestartPolicy'], { Condition: condition });
    const pausing = withAny(spec, ['UpdateConfig'], { FailureAction: 'pause' });
    shop.wanted.set('api', withAny(pausing, ['Mode', 'Replicated', 'Replicas'], replicas));
  };
  giveImage('nginx:1');
  await shop.deploy();
  await shop.clock.advance(60_000);
  giveImage('nginx:2');
  shop.swarm.on('start', (task, { update }) => {
    if (task.spec.TaskTemplate?.ContainerSpec?.Image !== 'nginx:2') return;
    const end = isBad ? 'complete' : 'running';
    task.program = { phaseAt: (age) => (age < 90 ? 'starting' : end) };
    if (started.push(task) > replicas) return;
    if (machine !== 'worker' && update !== undefined) {
      task.electionAt = task.createdAt + 1;
      // A new leader finds no old task, and so completes the update.
      update.state = 'completed';
    }
    const first = machine === 'follower' ? 'running' : 'starting';
    task.program = {
      phaseAt(age) {
        if (age < returnsAt) return age < 60 ? first : 'lost';
        task.error = 'task: non-zero exit (255)';
        return 'failed';
      },
    };
  });
  const { exit, text } = await shop.deploy('--rollback');
  return { exit, text, started, serving: shop.swarm.serving('shop_api') };
}

describe('an update whose first task loses power', () => {
  const mainOrders = [
    { machine: 'leader', returnsAt: 40 },
    { machine: 'worker', returnsAt: 100 },
  ] as const;
  const otherOrders = [
    { machine: 'leader', returnsAt: 100 },
    { machine: 'leader', returnsAt: Infinity },
    { machine: 'follower', returnsAt: 40 },
  ] as const;
  // `on-failure` is the harder condition, because a server that exits with 0 then looks like finished work.
  const scenarios = [
    ...[...mainOrders, ...otherOrders].map((order) => ({ ...order, condition: 'on-failure' })),
    ...[...mainOrders, ...otherOrders.flatMap((order) => variants(order))].map((order) => ({
      ...order,
      condition: 'any',
    })),
  ];

  for (const scenario of scenarios) {
    const story = `${scenario.condition}, the ${scenario.machine} returns after ${scenario.returnsAt} s`;

    it(`is undone as soon as the next task fails its health check (${story})`, async () => {
      const { exit, text, started, serving } = await release({ ...scenario, isBad: true });
      const stopped = started.filter(({ phase }) => phase === 'complete');
      assert.deepEqual([exit, serving, stopped.length], [1, ['nginx:1'], 1], text);
      assert.match(text, /status 500/);
    });

    it(`succeeds if the next task gets healthy (${story})`, async () => {
      const { exit, text, serving } = await release({ ...scenario, isBad: false });
      assert.deepEqual([exit, serving], [0, ['nginx:2']], text);
    });
  }

  it('succeeds although three tasks were on that machine', async () => {
    const scenario = { condition: 'any', isBad: false, returnsAt: 100, machine: 'leader', replicas: 3 } as const;
    const { exit, text } = await release(scenario);
    assert.equal(exit, 0, text);
  });

  it('still fails for an exit code 255 that pauses the update while its machine is up', async () => {
    const { exit, text } = await release({ condition: 'any', isBad: false, returnsAt: 10, machine: 'worker' });
    assert.equal(exit, 1, text);
    assert.match(text, /Swarm paused its update: exit code 255/);
  });
});
