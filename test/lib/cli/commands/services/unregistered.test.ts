import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { UnregisteredTask } from '../../../../../lib/cluster/services/unregistered.ts';
import { service } from '../../../services/samples.ts';
import { createServicesWorld, task } from '../../services-world.ts';

/** A stack whose task `a` the controller has found unregistered. */
async function createShop(state: UnregisteredTask['state'], tasks = [task('web', 'running', { id: 'a' })]) {
  const world = await createServicesWorld({
    state: () => ({ services: [service('web'), service('api')], tasks: [...tasks, task('api')] }),
  });
  const found = [{ id: 'a', service: 'shop_web', slot: '1', state, restarts: 0 }];
  const record = { revision: 1, listedAt: world.clock.now(), tasks: found, verified: [] };
  await world.store.putRevised('registration', record, []);
  const ps = async (name: string) => {
    const { exit, out } = await world.run('ps', name);
    return { exit, text: out.join(' ').replaceAll(/\s+/g, ' ') };
  };
  return { ...world, ps };
}

describe('everswarm ps with an unregistered server', () => {
  it('advises a restart and exits with 3, but not for another service', async () => {
    const { ps } = await createShop('needs-person');
    const { exit, text } = await ps('shop');
    assert.match(text, /✗ shop_web Docker sends no requests to its task.*everswarm restart shop_web/);
    assert.deepEqual([exit, (await ps('api')).exit], [3, 0]);
  });

  it('is content as soon as the task has been replaced', async () => {
    const { ps } = await createShop('needs-person', [task('web', 'shutdown', { id: 'a' }), task('web')]);
    const { exit, text } = await ps('shop');
    assert.doesNotMatch(text, /no requests/);
    assert.equal(exit, 0);
  });

  it('leaves the restart to the controller, unless the controller is paused', async () => {
    const { ps, store, clock } = await createShop('restarting');
    assert.match((await ps('shop')).text, /The controller restarts/);
    await store.setPause({ by: 'ada', reason: 'a test', at: clock.now() });
    assert.match((await ps('shop')).text, /everswarm restart shop_web/);
  });
});
