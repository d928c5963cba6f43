import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { withAny } from '../../../services/json-paths.ts';
import { containerFacts, serviceSpec } from '../../../services/samples.ts';
import { createShopWorld } from './shop-world.ts';

const COMPOSE = `services:
  api: { image: nginx, healthcheck: { test: [CMD, ready] }, deploy: { restart_policy: { condition: on-failure } } }
`;

function apiWith(image: string) {
  const checked = withAny(serviceSpec('api', { image }), ['TaskTemplate', 'ContainerSpec', 'Healthcheck'], {
    Test: ['CMD', 'ready'],
  });
  return withAny(checked, ['TaskTemplate', 'RestartPolicy'], { Condition: 'on-failure' });
}

/** Releases a version whose task fails its checks, and exits with 0 after 90 s. Rolls back where Swarm doesn't. */
async function release({ wasUnhealthy, hasElection }: { wasUnhealthy: boolean; hasElection: boolean }) {
  const facts = { healthCommand: ['CMD', 'ready'], healthChecks: [{ exitCode: 1, output: '' }], wasUnhealthy };
  const shop = await createShopWorld(COMPOSE, {}, async () => containerFacts(facts));
  shop.wanted.set('api', apiWith('nginx:1'));
  await shop.deploy();
  shop.wanted.set('api', apiWith('nginx:2'));
  shop.swarm.once('start', (task) => {
    if (hasElection) task.electionAt = task.createdAt + 1;
    const phase = hasElection ? 'running' : 'starting';
    task.program = { phaseAt: (age) => (age < 90 ? phase : 'complete') };
  });
  const { exit, text } = await shop.deploy();
  await shop.clock.advance(60_000);
  if (exit !== 0 && hasElection) await shop.runFor(3_600_000, 'rollback', 'shop', '--yes');
  return { exit, text, image: shop.service('api').spec.TaskTemplate?.ContainerSpec?.Image };
}

describe('a task with on-failure that exits with 0', () => {
  for (const hasElection of [true, false]) {
    it(`fails the release if Docker has stopped it for its health check (election: ${hasElection})`, async () => {
      const { exit, text, image } = await release({ wasUnhealthy: true, hasElection });
      assert.deepEqual([exit, image], [1, 'nginx:1'], text);
    });
  }

  it('has finished its work if it has ended by itself', async () => {
    const { exit, text, image } = await release({ wasUnhealthy: false, hasElection: true });
    assert.deepEqual([exit, image], [0, 'nginx:2'], text);
  });
});
