// Boots Debian's own kernel in QEMU, without KVM. docs/dev/tests.md says what these tests add to the lab.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { mkdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { vpcNamespace } from '../../lab/machines/real/names.ts';
import { removeNamespace } from '../../lab/machines/real/network.ts';
import { attempt, type CommandResult, run } from '../../lab/machines/real/run.ts';
import { defaultStateDirectory } from '../../lab/state.ts';
import { ensureHostPackages } from '../../scripts/setup/host-packages.mjs';
import { describePackages, findMissingPackages } from '../../scripts/setup/package-list.mjs';
import { unfitHost } from '../lab/machines/unfit-host.ts';
import { type Architecture, ensureGuestImage } from './image.ts';
import { GUEST } from './names.ts';

const MACHINES = {
  amd64: { command: 'qemu-system-x86_64 -cpu Nehalem', console: 'ttyS0' },
  arm64: { command: 'qemu-system-aarch64 -M virt -cpu neoverse-n1', console: 'ttyAMA0' },
};

/** With `-icount`, the guest's clock counts its instructions, so a busy computer causes no timeouts in the guest. */
const HARDWARE = `-accel tcg -icount shift=0,sleep=on -smp 1 -m 2048 -nodefaults -display none -serial stdio
  -netdev tap,id=net,ifname=tap0,script=no,downscript=no -device virtio-net-pci,netdev=net,romfile= -device virtio-rng-pci`;

/** Most of these only save time. With fixed addresses, for example, QEMU translates each library once. */
const KERNEL_OPTIONS =
  'net.ifnames=0 transparent_hugepage=madvise norandmaps quiet loglevel=1 systemd.show_status=0 mitigations=off ' +
  'audit=0 tsc=reliable init_on_alloc=0 cryptomgr.notests';

const NETWORK = 'tuntap add tap0 mode tap\naddress add 10.42.0.1/24 dev tap0\nlink set tap0 up';

/** Installs QEMU, which no other test needs. Returns why guests can't run on this computer, or `false`. For `skip`. */
export async function unfitForGuests(): Promise<string | false> {
  const unfit = await unfitHost();
  if (unfit) return unfit;
  ensureHostPackages(['guests']);
  const missing = findMissingPackages('guests');
  return missing.length > 0 && `guests need ${describePackages(missing)}`;
}

/** A guest with 2 GiB and two EBS volumes. Its router is a network namespace with no way out. */
export class Guest implements AsyncDisposable {
  /** Named like a lab, so that the test runner removes what a failed test leaves. */
  readonly directory = defaultStateDirectory(`guest-${process.pid}`);
  readonly #namespace = vpcNamespace(`guest-${process.pid}`);
  #console = '';
  #hasEnded = false;

  /** @param folder becomes the file system of the first volume, which is blank otherwise */
  async start(architecture: Architecture, folder?: string): Promise<void> {
    const image = await ensureGuestImage(architecture);
    const disks = await this.#createDisks(image, folder);
    await run('ip', ['netns', 'add', this.#namespace]);
    await run('ip', ['-n', this.#namespace, '-batch', '-'], { input: NETWORK });
    const { command, console } = MACHINES[architecture];
    const kernel = ['-kernel', 'kernel', '-initrd', 'initrd', '-append', `console=${console} ${KERNEL_OPTIONS}`];
    const words = [...`${command} ${HARDWARE}`.split(/\s+/), ...kernel, ...disks];
    const qemu = spawn('ip', ['netns', 'exec', this.#namespace, ...words], { cwd: image });
    for (const stream of [qemu.stdout, qemu.stderr]) stream.on('data', (text) => (this.#console += text));
    qemu.on('close', () => (this.#hasEnded = true));
    await this.#awaitBoot();
  }

  async #createDisks(image: string, folder: string | undefined): Promise<string[]> {
    await mkdir(this.directory, { recursive: true });
    const file = (name: string) => join(this.directory, name);
    await run('qemu-img', ['create', '-f', 'qcow2', '-F', 'raw', '-b', join(image, 'disk'), file('root')]);
    await run('truncate', ['--size=6G', file(GUEST.stateVolume), file(GUEST.dataVolume)]);
    if (folder !== undefined) await run('mkfs.ext4', ['-q', '-d', folder, file(GUEST.stateVolume)]);
    return ['root', GUEST.stateVolume, GUEST.dataVolume].flatMap((name) => [
      ...['-drive', `if=none,id=${name},file=${file(name)},format=${name === 'root' ? 'qcow2' : 'raw'},cache=unsafe`],
      ...['-device', `virtio-blk-pci,drive=${name},serial=${name.replace('-', '')}`],
    ]);
  }

  async #awaitBoot(previous?: string): Promise<void> {
    for (let tries = 0; tries < 200 && !this.#hasEnded; tries++) {
      const { code, stdout } = await this.#curl('7001', ['--max-time', '30', '--data-raw', READ_BOOT_ID]);
      if (code === 0 && (previous === undefined || !stdout.includes(previous))) return;
      await sleep(3_000);
    }
    assert.fail(`The guest has not booted:\n${this.#console}`);
  }

  #curl(portAndPath: string, options: readonly string[], input?: string): Promise<CommandResult> {
    const words = ['curl', '-sSf', '--noproxy', '*', ...options, `http://${GUEST.address}:${portAndPath}`];
    return attempt('ip', ['netns', 'exec', this.#namespace, ...words], { input });
  }

  /** Sends a request from outside the guest. */
  async request(portAndPath: string, body?: string): Promise<string> {
    const options = body === undefined ? [] : ['--header', 'Expect:', '--data-binary', '@-'];
    const { code, stdout, stderr } = await this.#curl(portAndPath, options, body);
    assert.equal(code, 0, `${stderr}\n${this.#console}`);
    return stdout;
  }

  /** Runs a script as a child of the agent, as Run Command and `everswarm machine shell` do. */
  async throughAgent(script: string): Promise<CommandResult> {
    return JSON.parse(await this.request('7001', script));
  }

  /** Runs a script that must succeed, beside the agent. */
  async run(script: string): Promise<string> {
    const { code, stdout, stderr }: CommandResult = JSON.parse(await this.request('7000', `set -e\n${script}`));
    assert.equal(code, 0, `${script.slice(0, 500)}\n${stdout}${stderr}`);
    return stdout.trim();
  }

  /** Repeats a command until it succeeds, for about two minutes of the guest's clock. */
  until(command: string): Promise<string> {
    return this.run(`for _ in {1..60}; do { ${command}; } && exit; sleep 2; done; journalctl -n 40; exit 1`);
  }

  async reboot(): Promise<void> {
    await this.#awaitBoot(
      await this.run(`${READ_BOOT_ID}; systemd-run -q sh -c 'sleep 1; systemctl start reboot.target'`),
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await removeNamespace(this.#namespace);
    await rm(this.directory, { recursive: true, force: true });
  }
}

const READ_BOOT_ID = 'cat /proc/sys/kernel/random/boot_id';
