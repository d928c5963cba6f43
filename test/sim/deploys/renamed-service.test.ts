import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { createShop } from '../../lib/cli/bad-day/trial.ts';

const service = (name: string, command: string, more = '') =>
  `  ${name}: { image: "app:1", command: [celery, ${command}], restart: always${more} }\n`;

/** A stack that runs `beat`, and whose files have these services instead. */
async function replaceBeat(services: string) {
  const shop = await createShop({ isDeployed: false, compose: () => `services:\n${service('beat', 'beat')}` });
  await shop.prepare('deploy shop');
  shop.files.set('compose.yaml', `services:\n${services}`);
  return { ...shop, names: () => [...shop.world.swarm.services.keys()].toSorted() };
}

describe('a renamed service', () => {
  it('is refused, and --prune then removes its old self before the next wave of services', async () => {
    const { run, prepare, names, world } = await replaceBeat(
      service('scheduler', 'beat') + service('later', 'worker', ', depends_on: [scheduler]'),
    );
    const { exit, text } = await run('deploy shop');
    assert.match(text, /same program as beat.*`--prune`.*`--skip\s+beat`/s);
    assert.deepEqual([exit, names()], [2, ['shop_beat']]);
    let ranTogether = false;
    world.swarm.on('start', () => {
      ranTogether ||= names().includes('shop_beat');
    });
    await prepare('deploy shop --prune');
    assert.deepEqual([names(), ranTogether], [['shop_later', 'shop_scheduler'], false]);
  });

  it('runs beside its old self with --skip, which later deployments no longer need', async () => {
    const { prepare, names } = await replaceBeat(service('scheduler', 'beat'));
    await prepare('deploy shop --skip beat');
    await prepare('deploy shop');
    assert.deepEqual(names(), ['shop_beat', 'shop_scheduler']);
  });

  it('is refused without a command if it only gains a variable, but not if a variable has another value', async () => {
    const compose = (name: string, variables: string) =>
      `services:\n  ${name}: { image: "app:1", restart: always, environment: [${variables}] }\n`;
    const { prepare, run, files } = await createShop({
      isDeployed: false,
      compose: () => compose('beat', 'ROLE=beat'),
    });
    await prepare('deploy shop');
    for (const [variables, exit] of [
      ['ROLE=beat, LEVEL=info', 2],
      ['ROLE=mail', 0],
    ] as const) {
      files.set('compose.yaml', compose('scheduler', variables));
      assert.equal((await run('deploy shop')).exit, exit);
    }
  });

  it('is no service with another command, and no copy of a service that stays in the files', async () => {
    for (const services of [service('jobs', 'worker'), service('beat', 'beat') + service('second', 'beat')]) {
      const { run } = await replaceBeat(services);
      assert.equal((await run('deploy shop')).exit, 0);
    }
  });
});
