import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { BAD_VERSIONS, composeOf, type Version } from '../../lab/bench/releases/versions.ts';
import { Caller } from '../../lab/bench/roll/caller.ts';
import { DEFAULT_DOCKER } from '../../lab/machines/image/recipe.ts';
import { unfitHost } from '../lab/machines/unfit-host.ts';
import { deployedCluster } from './deployed-cluster.ts';
import { ServiceFolder } from './service-folder.ts';
import { slowDownTaskRecords } from './slow-disk.ts';
import { stackCommands } from './stack-commands.ts';

const SPEC = `cluster: demo
network: { cidr: 10.42.0.0/16 }
groups:
  managers: { flavor: swarm-manager, allocation: { logicalIds: [10.42.0.10] } }
  workers: { flavor: swarm-worker, allocation: { size: 1 } }
`;
const DEPLOY = { placement: { constraints: ['node.role==worker'] }, update_config: { order: 'start-first' } };

/** On a slow disk, Swarm mostly takes a task that exits with 0 for healthy (decision 129). */
describe('versions that never become healthy, on a worker with a slow disk', { skip: await unfitHost() }, () => {
  const { get } = deployedCluster('unhealthy', DEFAULT_DOCKER, SPEC);
  let folder: ServiceFolder;
  const { ends, untilRuns } = stackCommands(get, () => folder);
  before(async () => {
    const [worker] = await get().stage.machines.running('workers');
    await slowDownTaskRecords(get(), worker?.id ?? assert.fail('no worker runs'));
    folder = await ServiceFolder.create(get().stage);
  });
  after(() => folder?.[Symbol.asyncDispose]());

  async function deploy(code: number, stack: string, port: number, version: Version): Promise<string> {
    const shop = { image: 'busybox', port: `${port}:80` };
    const compose = composeOf(shop, '1', { ...version, tag: 'latest', deploy: { ...DEPLOY, ...version.deploy } });
    await folder.write(`${stack}.yaml`, compose);
    return await ends(code, `deploy ${stack} -f ${stack}.yaml --yes`);
  }

  it('lose no request of one replica, and say why', async (test) => {
    await deploy(0, 'kept', 8091, {});
    const oldTask = await untilRuns('kept_web');
    await using caller = new Caller(get().stage, 8091);
    for (const name of ['fails its health check', 'never listens', 'fails its health check'] as const) {
      const said = await deploy(1, 'kept', 8091, BAD_VERSIONS[name]);
      test.diagnostic(said);
      assert.match(said, /error: kept_web: Swarm rolled it back: a new task still failed its health check/);
      assert.match(said, /The health check ended with exit code 1, and wrote:\n.*(404 Not Found|refused)/);
      assert.match(said, /web +1 of 1 +the previous version is back/);
    }
    const { calls, failures } = await caller.stop();
    test.diagnostic(`${calls} calls`);
    assert.deepEqual([calls > 0, failures, await untilRuns('kept_web')], [true, [], oldTask]);

    const good = { healthcheck: 'wget -qO- http://127.0.0.1/index.html' };
    await deploy(0, 'kept', 8091, good);
    assert.match(await deploy(0, 'kept', 8091, good), /nothing to change/);
  });

  it('lose no request of two replicas if the new version exits with 0 by itself', async (test) => {
    const two = { deploy: { replicas: 2 } };
    await deploy(0, 'pair', 8092, two);
    await using caller = new Caller(get().stage, 8092);
    test.diagnostic(await deploy(1, 'pair', 8092, { ...two, command: 'sleep 2' }));
    const { calls, failures } = await caller.stop();
    test.diagnostic(`${calls} calls`);
    assert.deepEqual([calls > 0, failures], [true, []]);
  });
});
