import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { COMMANDS } from '../../../../lib/cli/commands.ts';
import { CASES, WITHOUT_CLUSTER } from './commands.ts';
import { commandOf, createShop } from './trial.ts';

const RESTORE = 'rollback shop --restore shop_data';

describe('commands with denied calls and slow managers', () => {
  it('are all in the table', () => {
    const tried = [...CASES.map(({ line }) => commandOf(line)?.name), ...WITHOUT_CLUSTER];
    assert.deepEqual(new Set(tried), new Set(COMMANDS.map(({ name }) => name)));
  });
});

describe('a rollback with data, whose managers fall silent after it has stopped the newer code', () => {
  async function rollBack(silentSeconds: number, options = '') {
    const shop = await createShop();
    const { swarm, disks } = shop.world;
    let silentUntil = 0;
    disks.once('restore', () => {
      silentUntil = swarm.now() + silentSeconds * 1000;
    });
    const said = await shop.run(RESTORE + options, { delay: () => (swarm.now() < silentUntil ? Infinity : 0) });
    return { ...shop, ...said, serving: () => swarm.serving('shop_web') };
  }

  it('waits for them', async () => {
    const { exit, text, serving } = await rollBack(20 * 60);
    assert.deepEqual([exit, serving()], [0, ['nginx:1']], text);
  });

  it('gives up after its time-out, says what is stopped, and can be repeated', async () => {
    const { exit, text, seconds, serving, prepare } = await rollBack(Infinity, ' --timeout 5m');
    assert.deepEqual([exit, serving(), Math.floor(seconds / 60)], [3, [], 5], text);
    assert.match(
      text,
      /stay stopped: web\. .*(by itself|controller continues).* run `everswarm rollback shop --restore/s,
    );
    await prepare(RESTORE);
    assert.deepEqual(serving(), ['nginx:1']);
  });
});

it('says what continues, if a deployment gives up on its managers', async () => {
  const { world, run } = await createShop();
  let delay = 0;
  world.swarm.once('write', () => {
    delay = Infinity;
  });
  const { exit, text } = await run('deploy shop --timeout 2m', { delay: () => delay });
  assert.equal(exit, 3, text);
  assert.match(text, /error: no manager can answer: .*\n {2}Swarm finishes by itself the updates that have begun/);
});
