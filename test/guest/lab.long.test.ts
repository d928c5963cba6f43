import assert from 'node:assert/strict';
import { cp, mkdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { ensureImage } from '../../lab/machines/image/image.ts';
import { DEFAULT_DOCKER } from '../../lab/machines/image/recipe.ts';
import { DEFAULT_CACHE_DIRECTORY } from '../../lab/machines/real/fleet.ts';
import { run } from '../../lab/machines/real/run.ts';
import { Guest, unfitForGuests } from './guest.ts';
import { renderUserData } from './manager.ts';
import { GUEST } from './names.ts';

const SOURCES = ['package.json', 'lab', 'lib/base', 'scripts/setup', 'test/guest', 'test/lab/machines'];

/** The guest has no internet, so it gets this computer's Node.js and machine image. */
async function packLab(folder: string): Promise<void> {
  const image = await ensureImage(DEFAULT_CACHE_DIRECTORY, DEFAULT_DOCKER, () => {});
  const trees = image.treesOf(['docker']).map((tree) => (tree.endsWith('/upper') ? dirname(tree) : tree));
  await mkdir(join(folder, 'cache'), { recursive: true });
  await run('cp', ['--archive', ...trees, join(folder, 'cache')]);
  for (const path of SOURCES)
    await cp(join(import.meta.dirname, '../..', path), join(folder, path), { recursive: true });
  await cp(process.execPath, join(folder, 'node'));
  await writeFile(join(folder, 'user-data'), renderUserData());
}

const skip = process.arch === 'x64' ? await unfitForGuests() : 'the guest needs the programs of an x86 computer';

describe("the lab on a computer with Debian's own kernel", { skip }, () => {
  const guest = new Guest();
  const onMachine = async (script: string) => (await guest.request('7002', script)).trim();
  const repeat = (command: string) => `for _ in {1..40}; do ${command} && exit; sleep 2; done; journalctl -n 40`;
  before(async () => {
    const folder = join(guest.directory, 'lab');
    await packLab(folder);
    await guest.start('amd64', folder);
    await guest.run('ip netns add neighbour; mkdir -p /mnt; mount /dev/vdb /mnt');
  });
  after(() => guest[Symbol.asyncDispose]());

  it('says which modules it loads, and starts a machine', async () => {
    await guest.run(
      'systemd-run -q -u lab -p StandardOutput=file:/run/lab.log /mnt/node /mnt/test/guest/lab-in-guest.ts',
    );
    await guest.until('grep -q "has started" /run/lab.log || ! systemctl -q is-active lab');
    assert.match(await guest.run('cat /run/lab.log'), /module ip_vs.*module br_netfilter.*has started/s);
    assert.equal(await onMachine(repeat('grep -sE "^(done|failed)" /run/everswarm/boot')), 'done');
  });

  it('serves a published port', async () => {
    const created =
      await onMachine(`docker swarm init --advertise-addr ${GUEST.address}; systemctl start everswarm-lab-busybox
      docker service create -d --no-resolve-image -p 8080:80 $(docker images -q --no-trunc busybox) httpd -f -h /etc`);
    const page = await onMachine(repeat(`busybox timeout 2 wget -qO- ${GUEST.address}:8080/passwd`));
    assert.match(page, /^root:/, `${created}\n${page}`);
  });

  it("keeps a machine's request for a kill away from the computer", async () => {
    assert.equal(await onMachine('echo f > /proc/sysrq-trigger'), '');
    assert.doesNotMatch(await guest.run('dmesg'), /Manual OOM/);
  });

  it("leaves the computer's own bridges and forwarding as they were, and removes itself", async () => {
    const settings = 'cat /proc/sys/net/ipv4/ip_forward /proc/sys/net/bridge/bridge-nf-call-{arp,ip,ip6}tables';
    assert.equal(await guest.run(`${settings}; ip netns exec neighbour ${settings}`), Array(8).fill(0).join('\n'));
    await onMachine('');
    assert.equal(await guest.run('ls /run/netns; losetup'), 'neighbour');
  });
});
