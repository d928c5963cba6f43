import assert from 'node:assert/strict';
import { it } from 'node:test';
import { run, runScenario } from '../planted/scenario.ts';
import { specOf } from '../spec.ts';
import type { World } from '../world.ts';
import { growStateVolume } from './grown-volumes.ts';
import { MINUTE } from './story.ts';

it("each manager's file system grows once after its volume has grown, and no machine restarts", async () => {
  const story = async (world: World) => {
    await run(world, 2 * MINUTE);
    const began = world.clock.now();
    const ids = world.truth.live().map(({ id }) => id);
    for (const id of ids) void growStateVolume(world, id);
    await run(world, 4 * MINUTE);
    const names = (await world.store.events(500)).filter(({ at }) => at >= began).map(({ name }) => name);
    const changes = names.filter((name) => /^(growFileSystem|restartEngine|rebootMachine|terminate)$/.test(name));
    assert.deepEqual(changes, ['growFileSystem', 'growFileSystem', 'growFileSystem']);
    assert.deepEqual(
      ids.map((id) => world.truth.engine(id)?.disk.isGrowable),
      [false, false, false],
    );
  };
  assert.deepEqual(await runScenario(1, {}, story, specOf(3, 0)), []);
});
