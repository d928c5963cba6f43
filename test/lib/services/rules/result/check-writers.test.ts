import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { openCluster } from '../../../../sim/deploys/edits/cluster.ts';
import { PG } from '../../../../sim/deploys/edits/databases.ts';
import { compose, server, site } from '../../../../sim/deploys/edits/files.ts';

describe('two database servers that already run on one disk', () => {
  it('get a warning, and stop no release of another service', async () => {
    const { run, world, imageOf } = await openCluster();
    const db = server('postgres:16', `data:${PG}`);
    await run(0, 'deploy shop', compose({ web: site('app:1'), db, copy: { ...db, deploy: { replicas: 0 } } }));
    // Everswarm refuses to start the second server, so a person starts it with `docker service scale`.
    const { spec } = world.swarm.services.get('shop_copy') ?? assert.fail('shop_copy is missing');
    world.swarm.write({ ...spec, Mode: { Replicated: { Replicas: 1 } } });
    await world.rest(30);

    const { warnings } = await run(0, 'deploy shop', compose({ web: site('app:2'), db, copy: db }));
    assert.match(warnings, /(db and copy|copy and db) both keep a database in shop_data.*Use a volume of its own/);
    assert.equal(imageOf('web'), 'app:2');
  });
});
