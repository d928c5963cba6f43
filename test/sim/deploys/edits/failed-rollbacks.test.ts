import assert from 'node:assert/strict';
import { it } from 'node:test';
import { openCluster } from './cluster.ts';
import { PG } from './databases.ts';
import { compose, server, site } from './files.ts';

for (const [what, exit, image] of [
  ['good', 0, 'app:2'],
  ['failed', 1, 'app:2-answers-503'],
] as const) {
  it(`a ${what} release still counts as running after Swarm has undone its rollback`, async () => {
    const { run, world, imageOf } = await openCluster();
    await run(0, 'deploy shop', compose({ web: site('app:1') }));
    await run(exit, 'deploy shop --no-rollback', compose({ web: site(image) }));
    await world.rest(120);
    world.swarm.on('start', (task) => {
      if (task.spec.TaskTemplate?.ContainerSpec?.Image?.includes('app:1'))
        task.program = { ...task.program, phaseAt: (age: number) => (age < 2 ? 'starting' : 'failed') };
    });
    await run(1, 'rollback shop');
    const [event] = await world.aws.store.stackEvents();
    assert.deepEqual([imageOf('web'), event?.failure?.runningRelease], [image, 2]);
  });
}

it('an incomplete rollback is listed as such, also in JSON', async () => {
  const { run, world } = await openCluster();
  await run(0, 'deploy shop', compose({ web: site('app:1'), db: server('postgres:16', `data:${PG}`) }));
  await run(0, 'deploy shop --skip shop_data', compose({ web: site('app:2'), db: server('postgres:17', `new:${PG}`) }));
  await run(0, 'deploy shop --prune', compose({ web: site('app:3') }));
  await run(3, 'rollback shop --to 1');
  assert.match((await run(0, 'releases shop')).said, /4 incomplete/);
  assert.match((await run(0, 'releases shop -o json')).said, /"state": ?"incomplete"/);
  assert.match((await world.aws.store.stackEvents())[0]?.reason ?? '', /^release 4 was incomplete/);
});
