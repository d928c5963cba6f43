import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { withAny } from '../../../services/json-paths.ts';
import { containerFacts, serviceSpec } from '../../../services/samples.ts';
import { createShopWorld } from './shop-world.ts';

const COMPOSE = `services:
  api: { image: nginx, healthcheck: { test: [CMD, ready] }, deploy: { restart_policy: { condition: on-failure } } }
`;

interface Scenario {
  /** What the task's machine says. An older cluster doesn't say. */
  readonly wasUnhealthy: boolean | undefined;
  readonly hasElection?: boolean;
  readonly isCheckInImage?: boolean;
  readonly condition?: string;
}

function apiWith(image: string, { isCheckInImage, condition = 'on-failure' }: Scenario) {
  const spec = withAny(serviceSpec('api', { image }), ['TaskTemplate', 'RestartPolicy'], { Condition: condition });
  if (isCheckInImage) return spec;
  return withAny(spec, ['TaskTemplate', 'ContainerSpec', 'Healthcheck'], { Test: ['CMD', 'ready'] });
}

/** Runs a first version, and prepares a second one whose task fails its checks, and exits with 0 after 90 s. */
async function openShop(scenario: Scenario) {
  const { wasUnhealthy, hasElection = true } = scenario;
  const facts = { healthCommand: ['CMD', 'ready'], healthChecks: [{ exitCode: 1, output: '' }], wasUnhealthy };
  const shop = await createShopWorld(COMPOSE, {}, async () => containerFacts(facts));
  shop.wanted.set('api', apiWith('nginx:1', scenario));
  await shop.deploy();
  shop.wanted.set('api', apiWith('nginx:2', scenario));
  shop.swarm.once('start', (task) => {
    if (hasElection) task.electionAt = task.createdAt + 1;
    const phase = hasElection ? 'running' : 'starting';
    task.program = { phaseAt: (age) => (age < 90 ? phase : 'complete') };
  });
  /** Returns the command's exit code, and the service's image afterwards. */
  const run = async (command: 'deploy' | 'rollback', ...flags: string[]) => {
    await shop.clock.advance(60_000);
    const { exit } = await shop.runFor(3_600_000, command, 'shop', '--yes', ...flags);
    return [exit, shop.service('api').spec.TaskTemplate?.ContainerSpec?.Image];
  };
  return { run, giveImage: (image: string) => shop.wanted.set('api', apiWith(image, scenario)) };
}

describe('a server with on-failure that exits with 0 when Docker stops it for its health check', () => {
  it('is rolled back by Swarm if there is no election', async () => {
    const { run } = await openShop({ wasUnhealthy: true, hasElection: false });
    assert.deepEqual(await run('deploy'), [1, 'nginx:1']);
  });

  for (const isCheckInImage of [false, true]) {
    it(`fails the release, and returns with a rollback (check in the image: ${isCheckInImage})`, async () => {
      const { run } = await openShop({ wasUnhealthy: true, isCheckInImage });
      assert.deepEqual(await run('deploy'), [1, 'nginx:2']);
      assert.deepEqual(await run('rollback'), [0, 'nginx:1']);
    });
  }

  it('gives way to a good version, whose rollback skips the bad one', async () => {
    const { run, giveImage } = await openShop({ wasUnhealthy: true });
    await run('deploy');
    giveImage('nginx:3');
    assert.deepEqual(await run('deploy'), [0, 'nginx:3']);
    assert.deepEqual(await run('rollback'), [0, 'nginx:1']);
  });

  it('returns with deploy --rollback', async () => {
    const { run } = await openShop({ wasUnhealthy: true });
    assert.deepEqual(await run('deploy', '--rollback'), [1, 'nginx:1']);
  });

  it('is no success when the command is repeated', async () => {
    const { run } = await openShop({ wasUnhealthy: true });
    await run('deploy');
    assert.deepEqual(await run('deploy'), [1, 'nginx:2']);
    assert.deepEqual(await run('rollback'), [0, 'nginx:1']);
  });
});

describe("a migration that has its app's health check", () => {
  for (const wasUnhealthy of [false, undefined]) {
    it(`succeeds, and a rollback doesn't run its previous version (unhealthy: ${wasUnhealthy})`, async () => {
      const { run } = await openShop({ wasUnhealthy });
      assert.deepEqual(await run('deploy'), [0, 'nginx:2']);
      assert.deepEqual(await run('rollback'), [0, 'nginx:2']);
    });
  }

  it('is not rolled back if it must never restart, even if Docker has stopped it', async () => {
    const { run } = await openShop({ wasUnhealthy: true, condition: 'none' });
    await run('deploy');
    assert.deepEqual(await run('rollback'), [0, 'nginx:2']);
  });
});
