import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { withValue } from '../../../../../lib/services/docker/service-spec.ts';
import { markAsFinished } from '../../../../../lib/services/swarm/specs/condition.ts';
import { planned, service, write } from '../../../services/samples.ts';
import { createServicesWorld, task } from '../../services-world.ts';

const SPEC = withValue(service('worker').Spec, ['TaskTemplate', 'RestartPolicy'], { Condition: 'on-failure' });

/** A stack whose only task has exited with 0, by itself or because its machine has shut down. */
async function afterExit(wasInterrupted: boolean) {
  const services = [service('worker', { more: { Spec: SPEC } })];
  const tasks = [task('worker', 'complete', { desired: 'shutdown', isOutdated: false, wasInterrupted })];
  const world = await createServicesWorld({
    plan: () => ({ ...planned([write('worker', SPEC, SPEC)], { services }), facts: { tasks } }),
    state: () => ({ services, tasks }),
  });
  for (const path of ['compose.yaml', `${process.cwd()}/compose.yaml`]) {
    world.files.set(path, 'services: { worker: { image: a, deploy: { restart_policy: { condition: on-failure } } } }');
  }
  return async (...words: string[]) => {
    const { exit, out, notes } = await world.runFor(600_000, ...words);
    return { exit, text: [...out, ...notes].join(' ').replaceAll(/\s+/g, ' ') };
  };
}

describe('a service that a shutdown has stopped with exit code 0', () => {
  it('is down for ps and deploy, which both name restart', async () => {
    const run = await afterExit(true);
    const listed = await run('ps', 'shop');
    assert.equal(listed.exit, 3);
    assert.match(listed.text, /0 of 1.*everswarm restart shop_worker/);

    const deployed = await run('deploy', 'shop', '--yes');
    assert.equal(deployed.exit, 1);
    assert.match(deployed.text, /nothing to change.*everswarm restart shop_worker$/);
  });

  it('gets new tasks from restart, which leaves a finished seed alone', async () => {
    assert.match((await (await afterExit(true))('restart', 'shop_worker')).text, /~ worker/);
    assert.match((await (await afterExit(false))('restart', 'shop_worker')).text, /runs only once/);
  });
});

describe('a finished seed that the controller has scaled to 0', () => {
  async function planDeployment(spec: typeof SPEC): Promise<string> {
    const current = markAsFinished(SPEC);
    const services = [service('worker', { more: { Spec: current } })];
    const world = await createServicesWorld({
      plan: () => planned([write('worker', spec, current)], { services }),
      state: () => ({ services, tasks: [] }),
    });
    for (const path of ['compose.yaml', `${process.cwd()}/compose.yaml`])
      world.files.set(
        path,
        'services: { worker: { image: a, deploy: { restart_policy: { condition: on-failure } } } }',
      );
    const { out, notes } = await world.runFor(600_000, 'deploy', 'shop', '--dry-run');
    return [...out, ...notes].join(' ');
  }

  it('runs again only if its task changes', async () => {
    assert.match(await planDeployment(SPEC), /nothing to change/);
    const changed = withValue(SPEC, ['TaskTemplate', 'ContainerSpec', 'Args'], ['--all']);
    assert.match(await planDeployment(changed), /replicas.*0.*1/);
  });
});
