import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { DEFAULT_DOCKER } from '../../lab/machines/image/recipe.ts';
import { unfitHost } from '../lab/machines/unfit-host.ts';
import { deployedCluster } from './deployed-cluster.ts';
import { ServiceFolder } from './service-folder.ts';

const SPEC = `
cluster: demo
network: { cidr: 10.42.0.0/16 }
groups:
  managers: { flavor: swarm-manager, allocation: { logicalIds: [10.42.0.10] } }
`;

const COMPOSE = `
services:
  store: { image: busybox, init: true, restart: always, command: sleep 86400, volumes: ["data:/data"] }
  seed: { image: busybox, init: true, command: sleep 8, depends_on: [store] }
volumes:
  data: { labels: { everswarm.size: 1G } }
`;

describe('work that must happen only once', { skip: await unfitHost() }, () => {
  const { get } = deployedCluster('once', DEFAULT_DOCKER, SPEC);

  it('is repeated neither for a seed without `restart`, nor for a killed restore', async () => {
    const { stage, progress } = get();
    await using folder = await ServiceFolder.create(stage);
    const everswarm = async (line: string) => {
      const { code, stdout, stderr } = await folder.everswarm(line.split(' '));
      assert.equal(code, 0, stdout + stderr);
      return stdout + stderr;
    };
    await folder.write('compose.yaml', COMPOSE);
    assert.match(await everswarm('deploy shop --yes'), /seed has exited with 0 in its first release/);
    assert.match(await everswarm('deploy shop'), /nothing to change/);
    // Swarm would repeat the seed after five seconds.
    await sleep(7000);
    const starts = `docker events --since 0 --until 0s --filter event=start \
      --filter label=com.docker.swarm.service.name=shop_seed | wc -l`;
    assert.equal(Number(await stage.engines.onLeader(['sh', '-c', starts])), 1);
    progress.say('The seed has run once');

    const [backup] = /snap-\w+/.exec(await everswarm('volumes backup shop_data --yes')) ?? [];
    const restore = `volumes restore shop_data --backup ${backup} --yes`;
    const killer = new AbortController();
    const killIfOrdered = (text: string) => /making a disk|out of use/.test(text) && killer.abort();
    const options = { signal: killer.signal, onOutput: killIfOrdered, onNotes: killIfOrdered };
    await Promise.allSettled([folder.everswarm(restore.split(' '), options)]);
    assert.ok(killer.signal.aborted);
    assert.match(await everswarm(restore), /that order continues|No change/);
    await progress.until('the service runs again', 120, async () => {
      return (
        (await folder.everswarm(['exec', 'shop_store', 'sh', '-c', 'echo new > /data/row'])).code === 0 || undefined
      );
    });
    assert.match(await everswarm(restore), /No change/);
    assert.deepEqual(await folder.readInContainers('shop_store', '/data/row'), ['new']);
  });
});
