import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { MINUTE, SECOND } from '../../../../../lib/base/time.ts';
import type { RouteSeen } from '../../../../../lib/cluster/seen/balancer-seen.ts';
import { route } from '../../../../support/balancer.ts';
import { createDeployWorld } from '../../deploy-world.ts';

/** The failure's age counts from the command's start. By default, the controller fails shortly after that start. */
async function createWorld(
  { kind = 'openAddress', subject = 'shop_web', age = -5 * SECOND, serviceAge = 10 * MINUTE, isLasting = true },
  routes: RouteSeen[] = [],
) {
  const world = await createDeployWorld({ balancer: () => routes });
  await world.clock.advance(serviceAge);
  const at = world.clock.now() - age;
  const failures = [{ kind, subject, instanceIds: [], reason: 'AccessDenied: not you', since: at, at, isLasting }];
  const status = { whole: false, at, fence: 1, specVersion: 1, held: [], waiting: [], failures };
  await world.write((lease) => world.store.putStatus(lease, status));
  return world;
}

async function deploy(...story: Parameters<typeof createWorld>): Promise<string> {
  const { notes } = await (await createWorld(...story)).deploy('--timeout', '30s');
  return notes.join('\n');
}

describe('if AWS refuses a change of the load balancer', () => {
  it("deploy shows AWS's error while it waits, and in its own error", async () => {
    const notes = await deploy({});
    assert.match(notes, /^shop_web: AccessDenied: not you$/m);
    assert.match(notes, /^error: .*AccessDenied: not you/m);
  });

  it('deploy shows a refused target', async () => {
    assert.match(
      await deploy({ kind: 'registerManager', subject: '10.42.0.10' }, [route('web', { targets: [] })]),
      /not you/,
    );
  });

  it("deploy shows no failure that is old, single, unrelated or another stack's", async () => {
    for (const failure of [
      { age: 5 * MINUTE },
      { age: MINUTE },
      { age: MINUTE, serviceAge: 0 },
      { isLasting: false },
      { kind: 'registerManager' },
      { subject: 'blog_web' },
    ]) {
      const notes = await deploy(failure);
      assert.match(notes, /has not changed the load balancer yet/);
      assert.doesNotMatch(notes, /not you/);
    }
  });

  it("ps shows AWS's error", async () => {
    const { out, notes } = await (await createWorld({})).runFor(MINUTE, 'ps', '--all');
    assert.match([...out, ...notes].join('\n'), /not you/);
  });
});
