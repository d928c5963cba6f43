import { randomText } from '../../sim/random.ts';
import type { LaunchRequest } from '../fleet.ts';
import type { Host } from '../host.ts';
import { type AgentLink, keepConnecting, startAgent } from './agent-start.ts';
import { AgentWorkers } from './agent-workers.ts';
import { type BootConfig, readBootConfig } from './boot-config.ts';
import { type Disk, rootDisk } from './disk.ts';
import { createEngine, type Engine } from './swarm/engine.ts';
import { killEngine, startEngine, stopEngine } from './swarm/lifecycle.ts';
import { setAside } from './swarm/mounts.ts';
import type { World } from './swarm/world.ts';

/** One simulated machine. `powerOn` resets everything that a power cut loses. */
export interface Machine {
  readonly launchRequest: LaunchRequest;
  readonly root: Disk;
  readonly attached: Map<string, Disk>;
  /** The links to the disks of services, by volume, with the size of the file system. They are on the root disk. */
  readonly links: Map<string, { readonly diskId: string; readonly sizeGiB: number }>;
  /** The copies of local volumes that began in this boot, by the id of their disk. */
  readonly copies: Map<string, { readonly data: number; isDone: boolean }>;
  power: 'on' | 'off';
  /** Increases with each start. Work that began in an earlier life stops. */
  life: number;
  bootId: string;
  poweredAt: number;
  boot: { state: 'running' | 'done' } | { state: 'failed'; reason: string };
  /** What the boot script is doing. `undefined`: it has not started in this boot. */
  bootStep: string | undefined;
  /** The output of the serial console. */
  console: string;
  /** What the boot script of this boot does. */
  bootConfig: BootConfig;
  mounted: boolean;
  /** Highest fence seen since power-on. */
  fence: number;
  /** Ids of the commands that started under this fence. */
  readonly startedCommands: Set<string>;
  /** The runs of jobs that it has tried to start. These notes are on the root disk. */
  readonly triedRuns: Set<string>;
  /** When it gave up each run whose start got no answer. These notes are on the root disk too. */
  readonly abandonedRuns: Map<string, number>;
  /** The key that seals the next join token. A join uses it up. */
  oneTimeKey: string | undefined;
  /** A command that changes something is running. */
  locked: boolean;
  /** The document `disks` is running. */
  isDiskLocked: boolean;
  /** When `engine-restart` last ran in this boot. */
  restartedAt: number | undefined;
  /** The counters of its containers when the controller last asked in this boot. */
  keptUsage: UsageReading | undefined;
  engine: Engine | undefined;
  /** `asleep`: its first contact has failed. */
  agent: 'off' | 'asleep' | 'on' | 'cut';
  disconnectAgent: () => void;
  /** Run the agent's commands since the last start. */
  workers: AgentWorkers;
  /** Fault: the machine has power, but nothing runs on it until a reboot. */
  isFrozen: boolean;
  /** Fault: it reaches neither the other machines nor Systems Manager. */
  isCutOff: boolean;
  /** Since when it has been frozen, cut off or without power, in milliseconds since the epoch. */
  silentSince: number | undefined;
  /** Fault: why the next run of the boot script will fail. */
  failNextBoot: string | undefined;
  /** Fault: the services of its flavors fail, until the next boot or forever. */
  brokenServices: 'until-reboot' | 'forever' | undefined;
  /** Fault: it works, but is so busy that this part of a probe takes too long. */
  slow?: 'info' | 'nodes' | 'script' | undefined;
  clockSkew: number;
  /** Faults: how its tasks reach those on other machines. Times are milliseconds since the epoch. */
  tasksNetwork: { lostEntries: number; readonly namesWrongFrom: number; readonly namesWrongUntil: number };
  /** The file `engine-labels` on the root disk. It overrides the labels in the user data. */
  labelOverrides: Readonly<Record<string, string>> | undefined;
  /**
   * Node lists that were too long for one probe report, by snapshot name, oldest first. Each holds its compressed
   * pages.
   */
  readonly nodeLists: Map<string, readonly ListPage[]>;
}

export interface UsageReading {
  /** On the monotonic clock. */
  readonly at: number;
  /** By container. */
  readonly tasks: ReadonlyMap<string, TaskCounter>;
}

export interface TaskCounter {
  readonly at: number;
  readonly service: string;
  readonly slot: number;
  /** As `Meter.counter`. */
  readonly counter: number;
}

export interface ListPage {
  readonly packed: string;
  readonly count: number;
}

function healthyNetwork(): Machine['tasksNetwork'] {
  return { lostEntries: 0, namesWrongFrom: 0, namesWrongUntil: 0 };
}

export function createMachine(order: LaunchRequest): Machine {
  return {
    launchRequest: order,
    root: rootDisk(),
    attached: new Map(),
    links: new Map(),
    copies: new Map(),
    power: 'off',
    life: 0,
    bootId: '',
    poweredAt: 0,
    boot: { state: 'running' },
    bootStep: undefined,
    console: '',
    bootConfig: readBootConfig(''),
    mounted: false,
    fence: 0,
    startedCommands: new Set(),
    triedRuns: new Set(),
    abandonedRuns: new Map(),
    oneTimeKey: undefined,
    locked: false,
    isDiskLocked: false,
    restartedAt: undefined,
    keptUsage: undefined,
    engine: undefined,
    agent: 'off',
    disconnectAgent: () => {},
    workers: new AgentWorkers(),
    isFrozen: false,
    isCutOff: false,
    silentSince: undefined,
    failNextBoot: undefined,
    brokenServices: undefined,
    clockSkew: 0,
    tasksNetwork: healthyNetwork(),
    labelOverrides: undefined,
    nodeLists: new Map(),
  };
}

/** Starts the machine. Resolves when its init runs; the agent and the boot script start after that. */
export async function powerOn(world: World, host: Host, machine: Machine, link: AgentLink): Promise<void> {
  const { instanceId } = machine.launchRequest;
  const metadata = host.metadata(instanceId);
  if (metadata === undefined) throw new Error(`${instanceId} can't boot: the region has no metadata for it`);
  if (machine.power === 'on') throw new Error(`${instanceId} is already running`);
  machine.life += 1;
  machine.power = 'on';
  machine.isFrozen = false;
  machine.silentSince = undefined;
  machine.bootId = uuid(world);
  machine.poweredAt = world.clock.now();
  machine.bootConfig = readBootConfig(metadata.userData);
  machine.mounted = false;
  machine.fence = 0;
  machine.startedCommands.clear();
  machine.oneTimeKey = undefined;
  machine.locked = false;
  machine.isDiskLocked = false;
  machine.copies.clear();
  machine.restartedAt = undefined;
  machine.keptUsage = undefined;
  machine.nodeLists.clear();
  machine.tasksNetwork = healthyNetwork();
  const { machines: halfDead } = world.startFaults;
  if (halfDead.get(machine.launchRequest.instanceId)?.lasts !== 'forever')
    halfDead.delete(machine.launchRequest.instanceId);
  if (machine.brokenServices === 'until-reboot') machine.brokenServices = undefined;
  machine.boot = { state: 'running' };
  machine.bootStep = undefined;
  machine.console += '[    0.000000] Linux version 6.1.0\n';
  machine.workers = new AgentWorkers();
  const alive = createAliveCheck(machine);
  await world.clock.sleep(world.draw(world.timings.start));
  if (!alive()) return;
  world.timers.after(world.draw(world.timings.agent), () => {
    if (alive() && machine.agent === 'off') startAgent(world, machine, link);
  });
  world.timers.after(world.draw(world.timings.cloudInit), () => {
    if (!alive() || machine.launchRequest.flaw === 'ignores-user-data') return;
    keepConnecting(world, machine, link);
    void runBootScript(world, machine);
  });
}

/** In the format of `/proc/sys/kernel/random/boot_id`. */
function uuid(world: World): string {
  const hex = randomText(world.random, 32, '0123456789abcdef');
  return hex.replace(/^(.{8})(.{4}).(.{3}).(.{3})(.{12})$/, '$1-$2-4$3-8$4-$5');
}

/** @returns a function that says whether the machine has kept running since this call */
export function createAliveCheck(machine: Machine): () => boolean {
  const { life } = machine;
  return () => machine.power === 'on' && machine.life === life;
}

/** What a real machine with the flaw `breaks-docker` reports. */
const DOCKER_FAILURE =
  'the engine does not start: unable to configure the Docker daemon with file /etc/docker/daemon.json: the following ' +
  'directives are specified both as a flag and in the configuration file: log-opts: (...)';

/** Does what `templates/boot.sh.hbs` does on a real machine. */
export async function runBootScript(world: World, machine: Machine): Promise<void> {
  const order = machine.bootConfig;
  const alive = createAliveCheck(machine);
  machine.boot = { state: 'running' };
  const pause = (span: readonly [number, number]) => world.clock.sleep(world.draw(span));
  const announce = (line: string) => {
    machine.console += `everswarm-boot: ${line}\n`;
  };
  const begin = (step: string) => {
    if (!alive()) return;
    machine.bootStep = step;
    announce(`step ${step}`);
  };
  const fail = (reason: string) => {
    announce(`failed ${reason}`);
    machine.boot = { state: 'failed', reason };
    world.settle();
  };
  begin('starting');
  if (machine.failNextBoot !== undefined) {
    fail(machine.failNextBoot);
    machine.failNextBoot = undefined;
    return;
  }
  if (order.docker === 'install') {
    begin('installing packages');
    await pause(world.timings.installDocker);
  }
  let disk = machine.root;
  if (order.volumeId !== undefined) {
    const { volumeId } = order;
    begin('waiting for the volume');
    const found = await world.until(() => !alive() || machine.attached.has(volumeId), world.timings.volumeWait);
    const volume = machine.attached.get(volumeId);
    if (!alive()) return;
    if (!found || volume === undefined) return fail(`volume ${volumeId} did not appear in time`);
    begin('mounting the volume');
    if (volume.format === 'blank') {
      if (order.expectsData) return fail(`volume ${volumeId} has no file system; it was not formatted`);
      begin('formatting the volume');
      await pause(world.timings.format);
      if (alive()) volume.format = 'ext4';
    }
    await pause(world.timings.mount);
    disk = volume;
  }
  begin("closing the Swarm's ports");
  if (machine.launchRequest.flaw === 'hangs-boot') return;
  begin('starting the engine');
  await pause(world.timings.engineStart);
  if (!alive()) return;
  if (disk !== machine.root && ![...machine.attached.values()].includes(disk)) {
    return fail(`volume ${order.volumeId} was detached during the mount`);
  }
  machine.mounted = disk !== machine.root;
  // The boot script grows the file system.
  if (disk.isGrowable === true) disk.isGrowable = false;
  if (machine.launchRequest.flaw === 'breaks-docker') return fail(DOCKER_FAILURE);
  const { instanceId, privateIp } = machine.launchRequest;
  const labels = machine.labelOverrides ?? order.labels;
  for (const volume of order.reserved) setAside(disk, volume);
  const linkedDisk = (volume: string) => machine.attached.get(machine.links.get(volume)?.diskId ?? '');
  machine.engine = createEngine({ instanceId, address: privateIp, hostname: instanceId, labels, linkedDisk }, disk);
  machine.engine.clockSkew = machine.clockSkew;
  world.engines.add(machine.engine);
  startEngine(world, machine.engine);
  announce('done');
  machine.boot = { state: 'done' };
  world.settle();
}

/** Cuts the power. */
export function powerOff(world: World, machine: Machine): void {
  if (machine.power === 'off') return;
  machine.power = 'off';
  machine.silentSince ??= world.clock.now();
  machine.disconnectAgent();
  machine.disconnectAgent = () => {};
  machine.agent = 'off';
  if (machine.engine !== undefined) killEngine(world, machine.engine);
  world.engines.remove(machine.launchRequest.instanceId);
  machine.engine = undefined;
  machine.mounted = false;
  world.settle();
}

/** Freezes the kernel: scripts, engine, agent and network stop, but the power stays on. */
export function hang(world: World, machine: Machine): void {
  if (machine.power === 'off') return;
  machine.life += 1;
  machine.isFrozen = true;
  machine.silentSince ??= world.clock.now();
  machine.disconnectAgent();
  machine.disconnectAgent = () => {};
  machine.agent = 'cut';
  if (machine.engine !== undefined) killEngine(world, machine.engine);
  world.engines.remove(machine.launchRequest.instanceId);
  machine.engine = undefined;
  machine.mounted = false;
  world.settle();
}

/** Shuts the machine down cleanly. @returns false if it lost power before the end */
export async function shutDown(world: World, machine: Machine): Promise<boolean> {
  // `life` can't tell a power cut, because it also changes if the machine freezes during its shutdown.
  const { bootId } = machine;
  const hasPower = () => machine.power === 'on' && machine.bootId === bootId;
  machine.disconnectAgent();
  machine.disconnectAgent = () => {};
  machine.agent = 'cut';
  if (machine.engine !== undefined) await stopEngine(world, machine.engine);
  if (machine.isFrozen) await world.until(() => !hasPower(), world.timings.cleanStop);
  if (!hasPower()) return false;
  powerOff(world, machine);
  return true;
}

/** Unmounts the volume. The engine can't run without it: systemd starts it only after the boot script has run again. */
export function unmount(world: World, machine: Machine): void {
  if (!machine.mounted || machine.engine === undefined) return;
  killEngine(world, machine.engine);
  world.engines.remove(machine.launchRequest.instanceId);
  machine.engine = undefined;
  machine.mounted = false;
}
