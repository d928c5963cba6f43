import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { openCluster } from './cluster.ts';
import { compose, server, site } from './files.ts';

describe('a Redis without a volume in the Compose file', () => {
  const shop = (image: string, redis = server('redis:7')) => compose({ web: site(image), redis });

  it('keeps its queue through a release of the app, and through its own restart', async () => {
    const { run, databaseOf } = await openCluster();
    await run(0, 'deploy shop', shop('app:1'));
    await run(0, 'deploy shop', shop('app:2'));
    await run(0, 'restart shop_redis');
    assert.equal(databaseOf('redis'), 1);
  });

  it('holds only its own restart if it already runs without a disk', async () => {
    const { run, databaseOf, imageOf } = await openCluster();
    const asCache = { deploy: { labels: { 'everswarm.data': 'disposable' } } };
    await run(0, 'deploy shop', shop('app:1', server('redis:7', undefined, asCache)));
    await run(0, 'deploy shop', shop('app:1'));
    const queue = databaseOf('redis');
    await run(0, 'deploy shop', shop('app:2'));
    assert.deepEqual([imageOf('web'), databaseOf('redis')], ['app:2', queue]);
    assert.match((await run(1, 'restart shop_redis')).said, /dump\.rdb.*volumes keep shop_redis:\/data/);
  });
});
