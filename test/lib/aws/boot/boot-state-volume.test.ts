import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { createCipheriv, createHash } from 'node:crypto';
import { closeSync, existsSync, openSync, readFileSync, readSync, statSync } from 'node:fs';
import { open, rm, symlink, truncate } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { renderBoot } from '../../../../lib/aws/boot/boot.ts';
import type { MachinePaths } from '../../../../lib/aws/boot/machine-paths.ts';
import type { StateVolumeHistory } from '../../../../lib/cluster/launches/launch-record.ts';
import { settingsHash } from '../../../../lib/spec/groups/settings-hash.ts';
import { StubMachine, specWith } from '../machine.ts';

const MIB = 1024 * 1024;
const PLACES = [0, 128 * MIB];
const PLACE = 5 * MIB;
const VOLUME = 'vol-0123456789abcdef0';
const ADDRESSED = { group: 'managers', logicalId: '10.42.0.10', volumeId: VOLUME };

import { findMissingPrivilege } from '../../../../scripts/setup/privileges.mjs';

const canLoop = findMissingPrivilege() === undefined;

describe('the boot script with a volume', { skip: !canLoop && 'needs root and loop devices' }, () => {
  /** A stub machine with a loop device as its volume. The script mounts it in its own mount namespace. */
  async function machine(
    volumeHistory?: StateVolumeHistory,
  ): Promise<{ made: StubMachine; image: string; boot(): Promise<{ code: number; state: string }> } & AsyncDisposable> {
    const made = await StubMachine.create();
    for (const name of ['dockerd', 'aws']) await made.stub(name, 'exit 0');
    for (const name of ['systemctl', 'hostname']) await made.stub(name, 'exit 0');
    const image = join(made.directory, 'volume');
    await (await open(image, 'w')).close();
    // The boot script also checks for data at 128 MiB.
    await truncate(image, 140 * MIB);
    const device = execFileSync('losetup', ['-f', '--show', image], { encoding: 'utf8' }).trim();
    await symlink(device, join(made.paths.devices, `nvme-Amazon_Elastic_Block_Store_${VOLUME.replace('-', '')}`));
    return {
      made,
      image,
      async boot() {
        // A reboot clears the tmpfs.
        await rm(join(made.paths.run, 'prepared'), { force: true });
        await made.put('state/commands', '0');
        const ended = await made.run(script(made.paths, volumeHistory), {}, [
          'unshare',
          '--mount',
          '--propagation',
          'private',
        ]);
        return { code: ended.code, state: await made.read('run/boot') };
      },
      async [Symbol.asyncDispose]() {
        execFileSync('losetup', ['-d', device]);
        await made[Symbol.asyncDispose]();
      },
    };
  }

  function script(paths: MachinePaths, volumeHistory: StateVolumeHistory | undefined): string {
    const initCommands = [`echo line >> ${paths.docker}/kept; cp ${paths.docker}/kept ${paths.run}/kept`];
    return renderBoot(
      { committed: specWith({ initCommands, labels: { disk: 'ssd' } }), ...ADDRESSED, volumeHistory },
      paths,
    );
  }

  it('reserves names on a restored volume before its engine starts, and keeps local volumes', async () => {
    await using it = await machine();
    const { paths } = it.made;
    const boot = async (command: string, reserved: readonly string[] = []) => {
      await rm(join(paths.run, 'prepared'), { force: true });
      await it.made.put('state/commands', '0');
      const committed = specWith({ initCommands: [`cd ${paths.docker} && { ${command}; } > ${paths.run}/seen`] });
      const text = renderBoot({ committed, ...ADDRESSED, reserved }, paths);
      await it.made.run(text, {}, ['unshare', '--mount', '--propagation', 'private']);
      return await it.made.read('run/seen');
    };
    const fill = (name: string) => `mkdir -p volumes/${name}/_data && echo ${name} > volumes/${name}/_data/file`;
    await boot(`${fill('old')} && ${fill('old.before-disk')} && ${fill('other')}`);
    const reserved = (name: string) => `{"MountType":"ext4","MountDevice":"${paths.state}/disks/${name}"}`;
    assert.deepEqual((await boot('grep -r . volumes | sort', ['new', 'old'])).split('\n'), [
      `volumes/new/opts.json:${reserved('new')}`,
      'volumes/old.before-disk-2/_data/file:old',
      'volumes/old.before-disk/_data/file:old.before-disk',
      `volumes/old/opts.json:${reserved('old')}`,
      'volumes/other/_data/file:other',
    ]);
    // By the next boot, a person may have deleted the disk.
    assert.equal(await boot('cat volumes/other/_data/file', ['other']), 'other');
  });

  it('formats a blank volume once', async () => {
    await using it = await machine();
    assert.deepEqual(await it.boot(), { code: 0, state: 'done' });
    assert.deepEqual(await it.boot(), { code: 0, state: 'done' });
    assert.equal(await it.made.read('run/kept'), 'line\nline');
    assert.deepEqual(JSON.parse(await it.made.read('etc/docker/daemon.json')).labels, [
      'disk=ssd',
      `everswarm.settings=${settingsHash({ labels: { disk: 'ssd' } })}`,
      'everswarm.logical-id=10.42.0.10',
    ]);
    assert.equal(await it.made.read('hostname'), 'i-0000000a');
    const calls = await it.made.calls();
    assert.ok(
      calls.indexOf('systemctl stop docker.socket docker.service') < calls.indexOf('systemctl start docker.service'),
    );
  });

  it('formats a new encrypted volume, which reads as random bytes, and keeps its data from then on', async () => {
    await using it = await machine();
    await scramble(it.image);
    assert.deepEqual(await it.boot(), { code: 0, state: 'done' });
    assert.deepEqual(await it.boot(), { code: 0, state: 'done' });
    assert.equal(await it.made.read('run/kept'), 'line\nline');
  });

  it('formats random bytes in which blkid sees an Atari partition table', async () => {
    await using it = await machine();
    await scramble(it.image);
    // The disk's size, one partition that fits into it, and an empty list of bad sectors.
    await write(it.image, 0x1c2, Buffer.from('00041000' + '0147454d' + '00000002' + '00001000', 'hex'));
    await write(it.image, 0x1f6, Buffer.alloc(8));
    assert.match(execFileSync('blkid', ['-p', it.image], { encoding: 'utf8' }), /PTTYPE="atari"/);
    assert.deepEqual(await it.boot(), { code: 0, state: 'done' });
    assert.deepEqual(await it.boot(), { code: 0, state: 'done' });
    assert.equal(await it.made.read('run/kept'), 'line\nline');
  });

  it('formats a used volume that somebody has filled with zeros', async () => {
    await using it = await machine('used');
    assert.deepEqual(await it.boot(), { code: 0, state: 'done' });
  });

  it('never formats random bytes on a volume that this machine has mounted before', async () => {
    await using it = await machine();
    assert.deepEqual(await it.boot(), { code: 0, state: 'done' });
    await scramble(it.image);
    const before = hash(it.image);
    assert.match((await it.boot()).state, /^failed volume .* was in use, but has no file system/);
    assert.equal(hash(it.image), before);
  });

  for (const [what, spoil, complaint, history] of [
    [
      'data without a file system',
      (image: string) => write(image, 1024 * 1024),
      /holds data, but no known file system/,
    ],
    ['data at 128 MiB only', (image: string) => write(image, 128 * 1024 * 1024), /holds data at 128 MiB/],
    [
      'another kind of file system',
      async (image: string) => void execFileSync('mkswap', [image]),
      /holds swap, not ext4/,
    ],
    ['a partition table among random bytes', partitioned, /holds a partition table, not ext4/],
    ['a superblock of zeros', (image: string) => damaged(image, Buffer.alloc(4096)), /holds data, but no known/],
    ['a superblock of random bytes', (image: string) => damaged(image, noise(4096)), /holds data, but no known/],
    ['4 MiB of random bytes over ext4', (image: string) => damaged(image, noise(4 * MIB)), /holds data at 128 MiB/],
    ['random bytes behind zeros', (image: string) => write(image, 128 * MIB, noise(MIB)), /holds data at 128 MiB/],
    ['random bytes that a machine has used', scramble, /was in use, but has no file system/, 'used'],
    ['random bytes from a snapshot', scramble, /comes from a snapshot, but has no file system/, 'snapshot'],
    ['zeros from a snapshot', async () => {}, /comes from a snapshot, but has no file system/, 'snapshot'],
  ] as const) {
    it(`never changes a volume with ${what}`, async () => {
      await using it = await machine(history);
      await spoil(it.image);
      const before = hash(it.image);
      const { code, state } = await it.boot();
      assert.equal(code, 1);
      assert.match(state, /^failed volume vol-/);
      assert.match(state, complaint);
      assert.equal(hash(it.image), before);
    });
  }

  it('formats nothing if the volume cannot be read', async () => {
    await using it = await machine();
    await it.made.stub('dd', 'echo "dd: error reading: Input/output error" >&2; exit 1');
    const before = hash(it.image);
    assert.match((await it.boot()).state, /^failed volume .* can't be read; it was not formatted/);
    assert.equal(hash(it.image), before);
  });

  it('names a failed init command by number, keeps its output for root, and starts no engine', async () => {
    await using it = await machine();
    const initCommands = ['true', 'echo "hunter2 is wrong" >&2; exit 3 # hunter2'];
    const text = renderBoot({ committed: specWith({ initCommands }), ...ADDRESSED }, it.made.paths);
    const ended = await it.made.run(text, {}, ['unshare', '--mount', '--propagation', 'private']);
    assert.equal(ended.code, 1);
    const log = join(it.made.paths.state, 'init-command-2.log');
    const found = `init command 2 of 2 exited with 3; see its output on the machine, in ${log}`;
    assert.equal(await it.made.read('run/boot'), `failed ${found}`);
    assert.doesNotMatch(ended.stdout + ended.stderr, /hunter2/);
    assert.equal(readFileSync(log, 'utf8'), 'hunter2 is wrong\n');
    assert.equal(statSync(log).mode & 0o777, 0o600);
    assert.ok(!existsSync(join(it.made.paths.run, 'prepared')));
    assert.ok(!(await it.made.calls()).includes('systemctl start docker.service'));
  });
});

/** Random bytes that are the same in each run: decrypted zeros, as on EBS. */
function noise(bytes: number): Buffer {
  return createCipheriv('aes-128-ctr', Buffer.alloc(16), Buffer.alloc(16)).update(Buffer.alloc(bytes));
}

/** Makes the image a new encrypted volume, where file systems begin and where ext4 has its first copy. */
async function scramble(image: string): Promise<void> {
  for (const position of PLACES) await write(image, position, noise(PLACE));
}

/** Changes with each write to these places, and with each new block elsewhere. */
function hash(image: string): string {
  const sum = createHash('sha1').update(`${statSync(image).blocks}`);
  const file = openSync(image, 'r');
  const bytes = Buffer.alloc(PLACE);
  for (const position of PLACES) sum.update(bytes.subarray(0, readSync(file, bytes, 0, PLACE, position)));
  closeSync(file);
  return sum.digest('hex');
}

async function partitioned(image: string): Promise<void> {
  await scramble(image);
  const partition = Buffer.from('00000000' + '83000000' + '00080000' + '00100000', 'hex');
  await write(image, 0x1be, Buffer.concat([partition, Buffer.alloc(48), Buffer.from('55aa', 'hex')]));
}

/** Makes the image an encrypted volume with ext4 whose first bytes are lost. */
async function damaged(image: string, start: Buffer): Promise<void> {
  await scramble(image);
  execFileSync('mkfs.ext4', ['-q', '-b', '4096', '-E', 'nodiscard,lazy_itable_init=1,lazy_journal_init=1', image]);
  await write(image, 0, start);
}

async function write(image: string, position: number, bytes: Buffer = Buffer.from('precious')): Promise<void> {
  const file = await open(image, 'r+');
  try {
    await file.write(bytes, 0, bytes.length, position);
    await file.sync();
  } finally {
    await file.close();
  }
}
