import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  CONTAINER,
  type Healthcheck,
  type ServiceSpec,
  withValue,
} from '../../../../../lib/services/docker/service-spec.ts';
import { CREATED_AT, containerFacts, planned, service, serviceSpec, write } from '../../../services/samples.ts';
import { addressedService, createDeployWorld } from '../../deploy-world.ts';
import { task } from '../../services-world.ts';
import { createShopWorld } from './shop-world.ts';

/** Updates a service that ran. The new version answers with 503 for 80 s. */
async function update(check: Healthcheck | undefined) {
  const services = [addressedService('web', { 'everswarm.host': 'shop.example.com' })];
  const tasks = [task('web', 'running', { isOutdated: false, container: 'c1' })];
  const spec: ServiceSpec = { ...serviceSpec('web', { image: 'nginx:2' }), Labels: services[0]?.Spec.Labels ?? {} };
  const writes = [write('w', withValue(spec, [...CONTAINER, 'Healthcheck'], check), serviceSpec('web'))];
  const it = await createDeployWorld({
    plan: () => planned(writes, { services, facts: { tasks } }),
    state: () => ({ services, tasks }),
    docker: () => ({ exitCode: 0, stdout: `${CREATED_AT} com.docker.swarm.task.id=a no such table\n` }),
  });
  it.web.answer = () => ({ status: it.clock.monotonic() < 80_000 ? 503 : 200, server: undefined });
  const { exit, notes } = await it.deploy();
  assert.equal(notes.filter((line) => line.includes('│ no such table')).length, 1);
  assert.match(notes.join('\n'), /everswarm rollback shop/);
  return exit;
}

describe('a release that takes the site down', () => {
  const Test = ['CMD', 'true'];

  it('fails with the log and the way back, if its health check has passed', async () => {
    assert.equal(await update({ Test }), 1);
  });

  it('says the same and waits, if it may still be starting', async () => {
    assert.deepEqual([await update(undefined), await update({ Test, StartPeriod: 120e9 })], [0, 0]);
  });

  it("says that the health check can't run, if its program is missing, and still waits", async () => {
    const services = [service('web')];
    const output = 'exec: "mysqladmin": executable file not found in $PATH: unknown';
    const writes = [write('w', serviceSpec('web', { image: 'nginx:2' }), serviceSpec('web'))];
    const it = await createDeployWorld({
      hasBalancer: false,
      text: 'services: { web: { image: "nginx:2" } }',
      plan: () => planned(writes, { services, facts: { tasks: [task('web', 'running', { isOutdated: false })] } }),
      state: () => ({ services, tasks: [task('web', 'starting', { isOutdated: false, container: 'c1' })] }),
      docker: () => ({ exitCode: 0, stdout: '' }),
      containers: { examine: async () => containerFacts({ healthChecks: [{ exitCode: -1, output }] }) },
    });
    const { exit, notes } = await it.deploy();
    const text = notes.join(' ').replace(/\s+/g, ' ');
    assert.equal(exit, 3, text);
    assert.match(text, /down for [^.]*\. Its health check can't run, because the container has no mysqladmin\. Write/);
    assert.match(text, /and deploy again\. Press Ctrl-C first, because this command keeps waiting/);
    assert.equal(text.match(/Its health check can't run/g)?.length, 2, 'the last report repeats the cause');
    assert.doesNotMatch(text, /may still be starting/);
  });
});

describe('a migration that has an earlier run', () => {
  it('pauses its update at its end, so that Swarm never repeats it, and neither does an unchanged file', async () => {
    const it = await createShopWorld('services:\n  migrate: { image: nginx, restart: "no" }\n', {
      migrate: { 1: 'complete' },
    });
    await it.deploy();
    assert.deepEqual((await it.deploy()).after, {});
    it.giveImage('migrate', 'nginx:2');
    assert.doesNotMatch((await it.deploy()).text, /update_config/);
    assert.equal(it.service('migrate').spec.UpdateConfig?.FailureAction, 'pause');
    assert.equal(it.service('migrate').update?.state, 'paused');
    const { exit, after } = await it.deploy();
    assert.deepEqual([exit, after], [0, {}]);
  });
});
