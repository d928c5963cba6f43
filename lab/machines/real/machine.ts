import { rm } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import type { LaunchRequest, StopMode } from '../fleet.ts';
import type { Image } from '../image/image.ts';
import type { DockerRelease } from '../image/recipe.ts';
import { type CgroupLayout, createCgroups, freezeProcesses, innerMounts, removeCgroups } from './cgroups.ts';
import { enterCommand } from './enter-command.ts';
import { launchMachine, type Running, writeRootDisk } from './launch.ts';
import { limitMemory } from './memory.ts';
import { machineDirectory, machineNamespace } from './names.ts';
import { createMachineNetwork, disconnectMachine, removeNamespace, setLink } from './network.ts';
import { CUT_OFF, dropUnflushedWrites } from './power-cut.ts';
import { signal } from './processes.ts';
import { attempt, CommandError, type CommandResult, run } from './run.ts';
import { SerialConsole } from './serial-console.ts';
import { onTerminal, RealTerminal } from './terminal.ts';
import type { AttachedDevice } from './volumes.ts';

/** What all machines of a lab share. */
export interface LabContext {
  readonly name: string;
  readonly stateDirectory: string;
  readonly image: Image;
  /** Returns the image with another Docker, for an AMI that has it. The first call may have to build that image. */
  readonly loadImage: (docker: DockerRelease) => Promise<Image>;
  readonly cgroups: CgroupLayout;
  /** How long a machine may take to shut down cleanly. */
  readonly cleanStopMilliseconds: number;
  /** Closes a dead machine's connections to the link-local services. */
  readonly hangUp: (address: string) => void;
}

/** The machine is not in the state that the call needs. */
export class MachineStateError extends Error {
  readonly code = 'MachineState';
  constructor(instanceId: string, found: string, remedy: string) {
    super(`${instanceId} is ${found}. ${remedy}`);
    this.name = 'MachineStateError';
  }
}

/** SIGRTMIN+4 makes systemd power off when it is process 1 (systemd(1)). SIGRTMIN is 34 with glibc. */
const POWER_OFF_SIGNAL = 34 + 4;
const KILL_LIMIT_MILLISECONDS = 15_000;

function endsWithin(running: Running, milliseconds: number): Promise<boolean> {
  return Promise.race([running.ended.then(() => true), sleep(milliseconds, false, { ref: false })]);
}

/**
 * One real machine: a systemd in its own namespaces, on a root disk that outlives each boot. Calls run one after the
 * other, in the order in which they came.
 */
export class Machine {
  readonly console = new SerialConsole();
  readonly #site: LabContext;
  readonly #order: LaunchRequest;
  /** Returns the volumes that the machine has when it boots. */
  readonly #devices: () => readonly AttachedDevice[];
  #running: Running | undefined;
  #interruptShutdown: (() => void) | undefined;
  /** Set while the machine is frozen. Disposing of it lets the processes continue. */
  #frozen: AsyncDisposable | undefined;
  #endMemoryUpdates: (() => void) | undefined;
  #silentSince: number | undefined;
  #queue: Promise<unknown> = Promise.resolve();

  constructor(site: LabContext, order: LaunchRequest, devices: () => readonly AttachedDevice[]) {
    this.#site = site;
    this.#order = order;
    this.#devices = devices;
  }

  get isRunning(): boolean {
    return this.#running !== undefined;
  }

  get isReachable(): boolean {
    return this.isRunning && this.#silentSince === undefined;
  }

  get silentSince(): number | undefined {
    return this.#silentSince;
  }

  /** Creates the root disk and boots the machine for the first time. If that fails, `release` removes the root disk. */
  create(): Promise<void> {
    return this.#inTurn(async () => {
      await writeRootDisk({ ...this.#order, directory: this.#directory });
      await this.console.open(this.#directory);
      await this.#boot();
    });
  }

  start(): Promise<void> {
    return this.#inTurn(() => this.#boot());
  }

  /** `kill` also ends a clean stop that has not finished. */
  stop(how: StopMode): Promise<void> {
    if (how === 'kill') this.#interruptShutdown?.();
    return this.#inTurn(() => this.#stop(how));
  }

  reboot(): Promise<void> {
    return this.#inTurn(async () => {
      await this.#stop('clean');
      await this.#boot();
    });
  }

  /** Removes the root disk. @throws MachineStateError if the machine runs */
  release(): Promise<void> {
    return this.#inTurn(async () => {
      if (this.#running) throw new MachineStateError(this.#order.instanceId, 'running', 'Stop it first.');
      this.console.close();
      await rm(this.#directory, { recursive: true, force: true });
    });
  }

  /** @throws MachineStateError when it does not run */
  setNetwork(state: 'up' | 'down'): Promise<void> {
    return this.#inTurn(async () => {
      this.#mustRun();
      if (this.#frozen) return;
      await setLink(this.#site.name, this.#order.instanceId, state);
      this.#silentSince = state === 'up' ? undefined : (this.#silentSince ?? Date.now());
    });
  }

  /** @throws MachineStateError when it does not run */
  async freeze(): Promise<void> {
    // The network goes too, because the host's kernel would still answer for the frozen processes.
    await this.setNetwork('down');
    await this.#inTurn(async () => {
      this.#mustRun();
      this.#frozen = await freezeProcesses(this.#site.name, this.#order.instanceId);
    });
    this.#site.hangUp(this.#order.privateIp);
  }

  /** @throws MachineStateError when it does not run */
  showDevice(device: AttachedDevice): Promise<void> {
    const script =
      'mknod -m 660 "/dev/$1" b "$2" "$3" && mkdir -p /dev/disk/by-id && ln -s "../../$1" "/dev/disk/by-id/nvme-Amazon_Elastic_Block_Store_$4"';
    const { name, serial, loop } = device;
    return this.#inside(script, [name, String(loop.major), String(loop.minor), serial]);
  }

  /** @throws MachineStateError when it does not run */
  hideDevice(device: AttachedDevice): Promise<void> {
    const script = 'rm -f "/dev/disk/by-id/nvme-Amazon_Elastic_Block_Store_$2" "/dev/$1"';
    return this.#inside(script, [device.name, device.serial]);
  }

  /** Where the machine has the device mounted. @throws MachineStateError when it does not run */
  async mountPointOf({ loop }: AttachedDevice): Promise<string | undefined> {
    const { stdout } = await this.#enter(['cat', '/proc/self/mountinfo']);
    // Fields: id, parent, major:minor, root, mount point, …
    const mounts = stdout.split('\n').map((line) => line.split(' '));
    return mounts.find(([, , number]) => number === `${loop.major}:${loop.minor}`)?.[4];
  }

  /**
   * Makes every access to a mounted file system fail, and drops what was not written yet, as if its device were gone.
   * @throws MachineStateError when it does not run
   */
  cutOff(mountPoint: string): Promise<void> {
    return this.#inside(`python3 -c '${CUT_OFF}' "$1"`, [mountPoint]);
  }

  /**
   * Runs a command on the host while nothing can write to this file system of the machine.
   * @throws MachineStateError when it does not run
   */
  async whileFrozen(mountPoint: string, command: readonly string[]): Promise<void> {
    // The open directory keeps the file system mounted, even if the machine dies. So it never stays frozen.
    // One that has failed can't be frozen, but takes no writes either.
    const script = `exec 9< "$1" && shift || exit
if ! why=$(LC_ALL=C fsfreeze --freeze /proc/self/fd/9 2>&1); then
  case $why in *'Read-only file system' | *'Input/output error') exec "$@" ;; esac
  echo "$why" >&2
  exit 1
fi
"$@"; code=$?; fsfreeze --unfreeze /proc/self/fd/9 && exit $code`;
    await run('sh', ['-c', script, 'sh', `/proc/${this.#mustRun().init}/root${mountPoint}`, ...command]);
  }

  /** @throws MachineStateError when it does not run, or is frozen */
  async exec(command: readonly string[]): Promise<CommandResult> {
    if (this.#frozen) throw new MachineStateError(this.#order.instanceId, 'frozen', 'Reboot it first.');
    return this.#enter(command);
  }

  async #enter(command: readonly string[]): Promise<CommandResult> {
    const entered = enterCommand(this.#mustRun().init, command);
    return attempt(entered.command, entered.args);
  }

  /** @throws MachineStateError when it does not run */
  terminal(command: string): RealTerminal {
    return new RealTerminal(enterCommand(this.#mustRun().init, onTerminal(command)));
  }

  get #directory(): string {
    return machineDirectory(this.#site.stateDirectory, this.#order.instanceId);
  }

  get #namespace(): string {
    return machineNamespace(this.#site.name, this.#order.instanceId);
  }

  #inTurn<T>(work: () => Promise<T>): Promise<T> {
    const turn = this.#queue.then(work);
    // The caller gets the error. The next call continues from the state that this one left.
    this.#queue = turn.catch(() => undefined);
    return turn;
  }

  #mustRun(): Running {
    if (this.#running === undefined)
      throw new MachineStateError(this.#order.instanceId, 'not running', 'Start it first.');
    return this.#running;
  }

  async #inside(script: string, args: readonly string[]): Promise<void> {
    const { code, stderr } = await this.#enter(['/bin/sh', '-c', script, 'sh', ...args]);
    if (code !== 0) throw new CommandError('sh', ['-c', script, 'sh', ...args], code, stderr);
  }

  async #boot(): Promise<void> {
    if (this.#running) throw new MachineStateError(this.#order.instanceId, 'running', 'Stop it first.');
    const { name, image, cgroups, loadImage } = this.#site;
    const { lacks = [], flaw, docker } = this.#order;
    const { base } = docker === undefined ? image : await loadImage(docker);
    try {
      const [groups] = await Promise.all([
        createCgroups(cgroups, name, this.#order.instanceId),
        createMachineNetwork(name, this.#order),
      ]);
      this.#endMemoryUpdates = limitMemory({ ...this.#order, directory: this.#directory, cgroups: groups });
      const running = await launchMachine({
        ...this.#order,
        directory: this.#directory,
        namespace: this.#namespace,
        trees: image.treesOf(lacks, flaw, base),
        cgroups: groups,
        mounts: innerMounts(cgroups),
        devices: this.#devices(),
      });
      this.#running = running;
      this.#silentSince = undefined;
      void running.ended.then((how) => this.#ended(running, how));
    } catch (error) {
      await this.#clear();
      throw error;
    }
  }

  /**
   * Cleans up after a machine that ended by itself or was killed from outside. Boots it again if someone ran `reboot`
   * inside, as EC2 does.
   */
  #ended(running: Running, how: 'reboot' | 'off'): void {
    if (this.#running !== running) return;
    this.#running = undefined;
    const next = this.#inTurn(async () => {
      if (this.#running) return;
      await this.#clear();
      if (how === 'reboot') await this.#boot();
    });
    next.catch((error) => process.emitWarning(`${this.#order.instanceId}: ${String(error)}`));
  }

  async #stop(how: StopMode): Promise<void> {
    const running = this.#running;
    this.#running = undefined;
    if (running) {
      const isOff = how !== 'kill' && (await this.#shutDown(running, how));
      if (!isOff) await this.#cutPower(running);
    }
    await this.#clear();
  }

  /** Ends the processes while the network is up, so that their connections close. Returns whether they have ended. */
  async #shutDown(running: Running, how: 'clean' | 'quick'): Promise<boolean> {
    if (this.#frozen && how === 'quick') return false;
    if (!this.#frozen) signal(running.init, how === 'quick' ? 'SIGKILL' : POWER_OFF_SIGNAL);
    const interrupted = new Promise<boolean>((resolve) => {
      this.#interruptShutdown = () => resolve(false);
    });
    return Promise.race([endsWithin(running, this.#site.cleanStopMilliseconds), interrupted]);
  }

  async #cutPower(running: Running): Promise<void> {
    // The network goes first. The kernel outlives the machine, and would tell each peer that its connection has closed.
    await disconnectMachine(this.#site.name, this.#order.instanceId);
    await dropUnflushedWrites(running.init);
    signal(running.init, 'SIGKILL');
    // The parent of the machine's first process is frozen too, and must run to end.
    await this.#frozen?.[Symbol.asyncDispose]();
    await endsWithin(running, KILL_LIMIT_MILLISECONDS);
  }

  /** Removes everything that a boot created. The root disk stays. */
  async #clear(): Promise<void> {
    const { name, cgroups } = this.#site;
    this.#frozen = undefined;
    this.#silentSince ??= Date.now();
    this.#endMemoryUpdates?.();
    this.#endMemoryUpdates = undefined;
    await disconnectMachine(name, this.#order.instanceId);
    await removeNamespace(this.#namespace);
    this.#site.hangUp(this.#order.privateIp);
    await removeCgroups(cgroups, name, this.#order.instanceId);
  }
}
