import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { performance } from 'node:perf_hooks';
import { after, before, describe, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Fleet, LaunchRequest } from '../../../lab/machines/fleet.ts';
import { createRealFleet, DEFAULT_CACHE_DIRECTORY, destroyLeftovers } from '../../../lab/machines/real/fleet.ts';
import { MachineStateError } from '../../../lab/machines/real/machine.ts';
import { FakeRegion } from './fake-region.ts';
import { tracesOf } from './host-traces.ts';
import { unfitHost } from './unfit-host.ts';

const VOLUME = 'vol-0a1';
const DEVICE = '/dev/disk/by-id/nvme-Amazon_Elastic_Block_Store_vol0a1';
const MANAGER = '10.42.1.10';
const WORKER = '10.42.2.20';

const WORKER_DATA = `#!/bin/bash
hostname "$(curl -s -H "X-aws-ec2-metadata-token: $(curl -s -X PUT http://169.254.169.254/latest/api/token)" \
  http://169.254.169.254/latest/meta-data/instance-id)"
echo once >>/var/tmp/user-data-ran
touch /run/booted
`;

/** The main steps of the product's boot script: mount the state volume, then start the engine on it. */
const MANAGER_DATA = `#!/bin/bash
set -e
until [ -e ${DEVICE} ]; do sleep 0.05; done
blkid ${DEVICE} >/dev/null || mkfs.ext4 -q ${DEVICE}
systemctl stop docker.socket docker
mount ${DEVICE} /var/lib/docker
systemctl start docker
touch /run/booted
`;

const WAIT_FOR_BOOT =
  'for i in {1..600}; do [ -e /run/booted ] && exit 0; sleep 0.05; done; cat /var/log/cloud-init-output.log; exit 1';

function order(instanceId: string, privateIp: string, mac: string): LaunchRequest {
  return { instanceId, privateIp, macAddress: `02:00:00:00:00:${mac}`, vpcCidr: '10.42.0.0/16' };
}

describe('real machines', { skip: await unfitHost() }, () => {
  const name = `test-${process.pid}`;
  const region = new FakeRegion();
  let directory: string;
  let fleet: Fleet;
  const started = performance.now();
  const say = (what: string) => console.log(`${((performance.now() - started) / 1000).toFixed(2)} s  ${what}`);

  before(async () => {
    directory = await mkdtemp(join(tmpdir(), 'everswarm-real-'));
    await region.listen(join(directory, 'gateway.sock'));
    fleet = createRealFleet({
      name,
      stateDirectory: join(directory, 'state'),
      cacheDirectory: DEFAULT_CACHE_DIRECTORY,
      gatewaySocket: join(directory, 'gateway.sock'),
    });
    await fleet.prepare(say);
  });

  after(async () => {
    region.close();
    await destroyLeftovers(name, join(directory, 'state'));
    await rm(directory, { recursive: true, force: true });
  });

  async function launch(machine: LaunchRequest, userData: string): Promise<void> {
    region.put(machine.privateIp, { ...machine, userData });
    const from = performance.now();
    await fleet.boot(machine);
    const running = performance.now() - from;
    await region.agentOf(machine.privateIp);
    const connected = performance.now() - from;
    say(`${machine.instanceId}: running after ${Math.round(running)} ms, agent after ${Math.round(connected)} ms`);
  }

  async function succeed(address: string, script: string): Promise<string> {
    const result = await region.command(address, script);
    assert.equal(result.status, 'Success', `${script}\n${result.stdout}${result.stderr}`);
    return result.stdout.trim();
  }

  /** `undefined` while the machine is down. */
  async function bootIdOf(instanceId: string): Promise<string | undefined> {
    try {
      const { code, stdout } = await fleet.exec(instanceId, ['cat', '/proc/sys/kernel/random/boot_id']);
      return code === 0 ? stdout.trim() : undefined;
    } catch (error) {
      if (error instanceof MachineStateError) return undefined;
      throw error;
    }
  }

  it('boot in parallel, with user data, a volume and Docker', async () => {
    await fleet.createVolume(VOLUME, 1);
    const manager = order('i-0a', MANAGER, '0a');
    await Promise.all([
      launch(manager, MANAGER_DATA).then(() => fleet.attach('i-0a', VOLUME)),
      launch(order('i-0b', WORKER, '0b'), WORKER_DATA),
    ]);
    await Promise.all([succeed(MANAGER, WAIT_FOR_BOOT), succeed(WORKER, WAIT_FOR_BOOT)]);
    say('user data done on both');
    assert.equal(await succeed(WORKER, 'hostname'), 'i-0b');
    assert.equal(await succeed(MANAGER, `findmnt -n -o FSTYPE /var/lib/docker`), 'ext4');
    assert.equal(await succeed(MANAGER, "docker info --format '{{.Driver}}'"), 'overlay2');
    assert.equal(await succeed(WORKER, "docker info --format '{{.Driver}}'"), 'overlay2');
    assert.equal(await succeed(WORKER, 'findmnt -n /var/lib/docker || echo none'), 'none');
  });

  it('run commands as the SSM agent does: in parallel, with a time limit and truncated output', async () => {
    const [slow, big, failed] = await Promise.all([
      region.command(WORKER, 'sleep 60 & sleep 60', 1),
      region.command(WORKER, 'head -c 30000 /dev/zero | tr "\\0" x; head -c 9000 /dev/zero | tr "\\0" y >&2'),
      region.command(WORKER, 'echo out; echo err >&2; exit 12'),
    ]);
    assert.deepEqual([slow.status, slow.exitCode], ['TimedOut', 137]);
    assert.deepEqual([big.stdout.length, big.stderr.length], [24_000, 9_000]);
    assert.deepEqual([failed.status, failed.exitCode, failed.stdout], ['Failed', 12, 'out\n']);
    assert.equal(failed.stderr, 'err\nfailed to run commands: exit status 12');
    assert.equal(await succeed(WORKER, 'pgrep -c sleep || true'), '0');
  });

  it('reach the AWS API through a proxy that adds their address', async () => {
    const answer = await succeed(
      WORKER,
      'curl -s -H "x-lab-source: 10.42.9.9" -d Action=Nothing http://169.254.169.254:4566/path?q=1',
    );
    assert.deepEqual(JSON.parse(answer), { method: 'POST', url: '/path?q=1', body: 'Action=Nothing' });
    assert.ok(region.requests.includes(`${WORKER}:4566 POST /path?q=1`));
  });

  let nodeId: string;

  it('form a Swarm, and run busybox without a registry', async () => {
    await succeed(MANAGER, `docker swarm init --advertise-addr ${MANAGER}`);
    const token = await succeed(MANAGER, 'docker swarm join-token -q worker');
    await succeed(WORKER, `docker swarm join --token ${token} ${MANAGER}:2377`);
    nodeId = await succeed(MANAGER, "docker info --format '{{.Swarm.NodeID}}'");
    say('two nodes joined');
    await succeed(WORKER, 'until docker image inspect busybox:latest >/dev/null 2>&1; do sleep 0.1; done');
    assert.equal(await succeed(WORKER, 'docker run --rm --network host busybox:latest echo hello'), 'hello');
    await succeed(MANAGER, 'until docker image inspect busybox:latest >/dev/null 2>&1; do sleep 0.1; done');
  });

  it('keep the Swarm node when a new machine gets the address and the volume of a killed manager', async () => {
    await fleet.stop('i-0a', 'kill');
    say('manager killed');
    await fleet.detach('i-0a', VOLUME);
    await fleet.release('i-0a');
    await launch(order('i-0a2', MANAGER, '0a'), MANAGER_DATA);
    await fleet.attach('i-0a2', VOLUME);
    await succeed(MANAGER, WAIT_FOR_BOOT);
    const same = "docker info --format '{{.Swarm.NodeID}} {{.Swarm.ControlAvailable}}'";
    assert.equal(await succeed(MANAGER, same), `${nodeId} true`);
    say('the same node again');
    await succeed(MANAGER, 'until [ "$(docker node ls | grep -c Ready)" = 2 ]; do sleep 0.2; done');
    say('both nodes ready');
  });

  it('keep their root disk in a reboot: user data does not run again, and the node returns', async () => {
    const bootId = await succeed(WORKER, 'cat /proc/sys/kernel/random/boot_id');
    const from = performance.now();
    await fleet.reboot('i-0b');
    say(`reboot took ${Math.round(performance.now() - from)} ms`);
    assert.notEqual(await succeed(WORKER, 'cat /proc/sys/kernel/random/boot_id'), bootId);
    assert.equal(
      await succeed(WORKER, 'until docker info >/dev/null 2>&1; do sleep 0.1; done; cat /var/tmp/user-data-ran'),
      'once',
    );
    const { code, stdout } = await fleet.exec('i-0b', ['docker', 'info', '--format', '{{.Swarm.LocalNodeState}}']);
    assert.deepEqual([code, stdout.trim()], [0, 'active']);
    const restart = 'systemctl restart docker && docker run --rm --network host busybox:latest head -1 /proc/mounts';
    assert.match(await succeed(WORKER, restart), /upperdir=\/var\/lib\/docker\/overlay2/);
  });

  it('have in a snapshot only what they have flushed', async () => {
    const [volume, snapshot] = ['vol-0f', 'snap-0f'];
    await fleet.createVolume(volume, 1);
    await fleet.attach('i-0b', volume);
    await succeed(WORKER, 'mkfs.ext4 -q /dev/nvme1n1 && mount -o noinit_itable /dev/nvme1n1 /mnt');
    await succeed(WORKER, 'echo flushed > /mnt/a.txt && sync -f /mnt && echo cached > /mnt/b.txt');
    await fleet.createSnapshot(snapshot, volume);
    await fleet.createVolume('vol-1f', 1, { snapshotId: snapshot });
    await fleet.deleteSnapshot(snapshot);
    await fleet.attach('i-0b', 'vol-1f');
    assert.equal(await succeed(WORKER, 'umount /mnt && mount /dev/nvme2n1 /mnt && cat /mnt/*.txt'), 'flushed');
  });

  it('lose their network, and get it back', async () => {
    const reached = async () => (await fleet.exec('i-0a2', ['ping', '-c', '1', '-W', '1', WORKER])).code === 0;
    await fleet.setNetwork('i-0b', 'down');
    assert.deepEqual([await reached(), fleet.isReachable('i-0b')], [false, false]);
    await fleet.setNetwork('i-0b', 'up');
    // Linux repeats the lost ping's ARP request only after a second, when the next ping has given up.
    assert.equal((await fleet.exec('i-0a2', ['ip', 'neigh', 'flush', 'to', WORKER])).code, 0);
    assert.deepEqual([await reached(), fleet.isReachable('i-0b')], [true, true]);
  });

  it('run nothing while they are frozen, and shut down only when their power is cut', async () => {
    const address = '10.42.2.77';
    await launch(order('i-0f1', address, 'f1'), WORKER_DATA);
    await succeed(address, WAIT_FOR_BOOT);
    await succeed(address, "systemd-run sh -c 'while :; do date +%s%3N >>/var/tmp/ticks; sleep 0.1; done'; sleep 1");
    await fleet.freeze('i-0f1');
    assert.notEqual(fleet.silentSince('i-0f1'), undefined);
    await assert.rejects(fleet.exec('i-0f1', ['true']), { code: 'MachineState' });
    const stopping = fleet.stop('i-0f1', 'clean');
    await sleep(1_000);
    const from = Date.now();
    assert.equal(await Promise.race([stopping, sleep(3_000, 'hangs')]), 'hangs');
    const to = Date.now();
    await fleet.stop('i-0f1', 'kill');
    await fleet.start('i-0f1');
    assert.equal(fleet.silentSince('i-0f1'), undefined);
    const ticks = (await fleet.exec('i-0f1', ['cat', '/var/tmp/ticks'])).stdout.trim().split('\n').map(Number);
    assert.ok(ticks.length > 1 && ticks.every((at) => at < from || at > to));
    await fleet.stop('i-0f1', 'kill');
    await fleet.release('i-0f1');
  });

  it('keep their volume while they are stopped', async () => {
    await fleet.stop('i-0a2', 'clean');
    await assert.rejects(fleet.exec('i-0a2', ['true']), { code: 'MachineState' });
    await fleet.start('i-0a2');
    assert.equal(await succeed(MANAGER, `blkid -o value -s TYPE ${DEVICE}`), 'ext4');
  });

  it('can reboot themselves while a command runs', async () => {
    const bootId = await bootIdOf('i-0b');
    const command = fleet.exec('i-0b', ['sleep', '600']);
    await succeed(WORKER, '(sleep 0.2; systemctl reboot) >/dev/null 2>&1 &');
    const deadline = performance.now() + 30_000;
    while ([bootId, undefined].includes(await bootIdOf('i-0b'))) {
      assert.ok(performance.now() < deadline, 'i-0b did not come back within 30 s');
      await sleep(100);
    }
    assert.notEqual((await command).code, 0);
    assert.equal(await succeed(WORKER, 'cat /var/tmp/user-data-ran'), 'once');
  });

  it('leave nothing on the host', async () => {
    await fleet.destroy();
    assert.deepEqual(await tracesOf(name, join(directory, 'state')), []);
    say('destroyed');
  });

  it('can be removed after the lab was killed', async () => {
    const crashed = `${name}-crash`;
    const state = join(directory, 'crash');
    const lab = spawn(
      process.execPath,
      [join(import.meta.dirname, 'crashing-lab.ts'), crashed, state, DEFAULT_CACHE_DIRECTORY],
      { stdio: ['ignore', 'pipe', 'inherit'] },
    );
    const [line] = await Promise.race([once(lab.stdout, 'data'), once(lab, 'exit')]);
    assert.equal(String(line), 'ready\n');
    lab.kill('SIGKILL');
    await once(lab, 'exit');
    assert.notDeepEqual(await tracesOf(crashed, state), []);
    await destroyLeftovers(crashed, state);
    assert.deepEqual(await tracesOf(crashed, state), []);
  });
});
