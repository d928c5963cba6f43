import assert from 'node:assert/strict';
import { tmpdir } from 'node:os';
import { before, describe, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { runEverswarm } from '../../lab/cli/run-everswarm.ts';
import { DEFAULT_DOCKER } from '../../lab/machines/image/recipe.ts';
import { unfitHost } from '../lab/machines/unfit-host.ts';
import { deployedCluster } from './deployed-cluster.ts';

const SPEC = `cluster: demo
network: { cidr: 10.42.0.0/16, zones: 3, subnetMask: 24 }
groups:
  managers: { flavor: swarm-manager, instanceType: t4g.small, allocation: { logicalIds: [10.42.0.10] } }
  workers: { flavor: swarm-worker, instanceType: t4g.small, allocation: { size: 1 } }
`;
const CREATE = 'docker service create --detach --no-resolve-image --init --constraint node.role==worker';
const SLEEPER = 'busybox sleep 1000000';

/** These tasks fail for reasons of their own. Nothing listens at port 1 of the worker. */
const INNOCENT = {
  exit: 'busybox false',
  health: `--health-cmd false --health-interval 1s ${SLEEPER}`,
  registry: '127.0.0.1:1/api',
  release: `--user missing ${SLEEPER}`,
  path: `--mount type=bind,source=/missing,target=/data ${SLEEPER}`,
  disk: `--mount target=/data,volume-opt=type=ext4,volume-opt=device=/dev/missing ${SLEEPER}`,
  port: `--publish mode=host,published=7946,target=80 ${SLEEPER}`,
  address: `--network tiny --replicas 6 ${SLEEPER}`,
  logs: `--log-driver syslog --log-opt syslog-address=tcp://127.0.0.1:1 ${SLEEPER}`,
};

describe('a worker on which tasks fail', { skip: await unfitHost() }, () => {
  const { get, lastTests } = deployedCluster('half', DEFAULT_DOCKER, SPEC);
  let worker = '';

  const onLeader = (script: string) => get().stage.engines.onLeader(['sh', '-ec', script]);
  const watched = async () => (await get().stage.store.load()).records.watch?.machines?.[0];
  const runs = async () => (await onLeader('docker service ps api --format {{.CurrentState}}')).startsWith('Running');

  async function onWorker(script: string): Promise<string> {
    const { code, stdout, stderr } = await get().stage.engines.run(worker, ['sh', '-ec', script]);
    assert.equal(code, 0, stderr);
    return stdout;
  }

  async function until(what: string, isTrue: () => Promise<boolean>): Promise<void> {
    await get().progress.until(what, 600, async () => (await isTrue()) || sleep(3_000, undefined));
  }

  async function remedies(): Promise<readonly string[]> {
    const names = (await get().stage.store.events(500)).toSorted((a, b) => a.at - b.at).map(({ name }) => name);
    return [...new Set(names)].filter((name) => /^(drainNodes|restartEngine|rebootMachine|terminate)$/.test(name));
  }

  before(async () => {
    worker = (await get().stage.machines.running('workers'))[0]?.id ?? assert.fail();
  });

  it('is left alone if the tasks lack something of their own', async () => {
    await onLeader('docker network create --driver overlay --subnet 10.199.0.0/29 tiny');
    for (const [name, rest] of Object.entries(INNOCENT)) {
      await onLeader(`${CREATE} --restart-delay 25s --name ${name} ${rest}`);
    }
    await until('the worker has had two trials', async () => {
      const { since = 0, triedAt = 0 } = (await watched()) ?? {};
      return triedAt - since > 50_000;
    });
    assert.equal((await watched())?.finding, 'none');
    assert.deepEqual(await remedies(), []);
    await onLeader(`docker service rm ${Object.keys(INNOCENT).join(' ')}`);
  });

  it('is rebooted if a restart leaves the VXLAN interface that blocks them', async (test) => {
    await onLeader(`docker network create --driver overlay shop; ${CREATE} --name api --network shop ${SLEEPER}`);
    await until('the service runs', runs);
    const format = '{{index .Options "com.docker.network.driver.overlay.vxlanid_list"}} {{.Id}}';
    const [vxlan = '', id = ''] = (await onLeader(`docker network inspect shop --format '${format}'`)).split(' ');
    await onLeader('docker service scale --detach api=0');
    const link = `vx-${Number(vxlan).toString(16).padStart(6, '0')}-${id.slice(0, 5)}`;
    const add = `ip link add ${link} type vxlan id ${vxlan} dstport 4789`.split(' ');
    await until('the id is free for a leftover', async () => (await get().stage.engines.run(worker, add)).code === 0);
    await onLeader('docker service scale --detach api=1');
    const began = Date.now();

    await until('the fault is on record', async () => (await watched())?.finding === 'vxlan');
    test.diagnostic(`found after ${Math.round((Date.now() - began) / 1000)} s`);
    for (const command of ['status', 'doctor']) {
      const { stdout } = await runEverswarm([command], { ...get().stage.lab.state, cwd: tmpdir() });
      assert.match(stdout.replaceAll(/\s+/g, ' '), new RegExp(`can't start on ${worker}: a leftover VXLAN`));
    }
    await until('the service runs again', runs);
    test.diagnostic(`repaired after ${Math.round((Date.now() - began) / 1000)} s`);
    assert.deepEqual(await remedies(), ['drainNodes', 'restartEngine', 'rebootMachine']);
    await until('the fault is over', async () => (await watched())?.finding !== 'vxlan');
  });

  it('is replaced if it soon fails again, now with a broken runtime', async (test) => {
    // The controller would keep the worker while the last task of api runs there, because api has no other place.
    await onLeader('docker service scale --detach api=0');
    await until('the last task has ended', async () => (await onWorker('docker ps --quiet --filter name=api')) === '');
    await onWorker('mount --bind /bin/false "$(command -v runc)"');
    await onLeader('docker service scale --detach api=2');
    const began = Date.now();
    await until('the fault is on record', async () => (await watched())?.finding === 'container');
    await until('the worker has ended', async () => (await remedies()).includes('terminate'));
    await until('the service runs again', async () =>
      (await onLeader('docker service ls -f name=api')).includes('2/2'),
    );
    test.diagnostic(`repaired after ${Math.round((Date.now() - began) / 1000)} s`);
  });

  lastTests();
});

describe('a worker that has lost the bridge of its tasks', { skip: await unfitHost() }, () => {
  const { get } = deployedCluster('bridge', DEFAULT_DOCKER, SPEC);

  it('gets a restart of its engine, which brings the bridge and the service back', async (test) => {
    const { stage, progress } = get();
    const worker = (await stage.machines.running('workers'))[0]?.id ?? assert.fail();
    const onWorker = (script: string) => stage.engines.run(worker, ['sh', '-ec', script]);
    const task = 'docker ps --quiet --filter name=render';
    const runs = async () => (await onWorker(task)).stdout !== '' || sleep(3_000, undefined);
    const create = `docker network create --driver overlay shop; ${CREATE} --name render --network shop ${SLEEPER}`;
    await stage.engines.onLeader(['sh', '-ec', create]);
    await progress.until('the service runs', 120, runs);

    assert.equal((await onWorker(`ip link delete docker_gwbridge; docker kill $(${task})`)).code, 0);
    const began = Date.now();
    await progress.until('the service runs again', 480, runs);
    test.diagnostic(`repaired after ${Math.round((Date.now() - began) / 1000)} s`);
    assert.ok((await stage.store.events(500)).some(({ name }) => name === 'restartEngine'));
  });
});
