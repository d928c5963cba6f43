import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { RECORD_KINDS } from '../../../lib/cluster/open-records.ts';
import { unreadableItem } from '../aws/store/record-samples.ts';
import { mount, specOf } from '../services/rules/disks/samples.ts';
import { planned, write } from '../services/samples.ts';
import { createServicesWorld } from './services-world.ts';

/** A cluster in which one record of each kind and the status are unreadable. The one volume among them is `shop_data`. */
async function createWorld(volume = 'other') {
  const world = await createServicesWorld({
    plan: () => planned([write('db', specOf('db', [mount(`shop_${volume}`)]))]),
  });
  for (const item of [...RECORD_KINDS.map(unreadableItem), { sk: 'STATUS' }])
    world.items.put({ ...item, pk: 'CLUSTER#demo' });
  const compose = `services: { db: { image: postgres, volumes: ["${volume}:/data"] } }\nvolumes: { ${volume}: }\n`;
  for (const path of ['compose.yaml', `${process.cwd()}/compose.yaml`]) world.files.set(path, compose);
  return async (command: string) => {
    const { exit, out, notes } = await world.runFor(60_000, ...command.split(' '));
    return { exit, text: [...out, ...notes].join(' ').replace(/\s+/g, ' ') };
  };
}

describe('with unreadable records,', () => {
  for (const command of ['services', 'jobs', 'volumes', 'events', 'history', 'deploy shop --yes --no-wait']) {
    it(`${command} works`, async () => {
      const { exit, text } = await (await createWorld())(command);
      assert.equal(exit, 0, text);
    });
  }

  for (const command of ['deploy shop --yes', 'volumes delete shop_data --yes', 'volumes restore shop_data --yes']) {
    it(`${command} refuses the volume whose record it lacks`, async () => {
      const { exit, text } = await (await createWorld('data'))(command);
      assert.match(text, /STATE#DISK#shop_data .* is unreadable .* this command needs it/);
      assert.equal(exit, 1);
    });
  }

  it('status names the items, and resume replaces the pause', async () => {
    const run = await createWorld();
    assert.match((await run('status')).text, /STATE#PAUSE .* is unreadable/);
    assert.equal((await run('cluster resume --yes')).exit, 0);
    assert.doesNotMatch((await run('status -o json')).text, /STATE#PAUSE/);
  });
});
