import { PassThrough } from 'node:stream';
import type { Clock } from '../../../lib/base/clock.ts';
import type { Fleet } from '../fleet.ts';
import type { Host } from '../host.ts';
import { NO_DOCKER, takeTask } from './agent.ts';
import { blankDisk, copyDisk, type Disk } from './disk.ts';
import { createFaults, type Faults } from './faults.ts';
import { createMachine, type Machine, powerOff, powerOn, shutDown, unmount } from './machine.ts';
import { run } from './shell/shell.ts';
import { mountsOf } from './swarm/mounts.ts';
import { createSwarmWorld } from './swarm/swarm.ts';
import type { World } from './swarm/world.ts';
import { createSwarmView, type SwarmView } from './swarm-view.ts';
import { MEASURED_TIMINGS, type Timings } from './timings.ts';

/** What a formatted volume counts as, because simulated disks have no bytes. */
const FORMATTED_BYTES = 2 ** 30;

/** Simulated machines with an in-memory Swarm that behaves as measured on real Docker Engines. */
export interface SimulatedFleet extends Fleet {
  readonly kind: 'simulated';
  /** Reads the state of the Swarm and changes it as its users do. */
  readonly swarm: SwarmView;
  /** Breaks machines, volumes and the network. */
  readonly faults: Faults;
  /** By instance id, including stopped machines. */
  readonly machines: ReadonlyMap<string, Machine>;
  readonly volumes: ReadonlyMap<string, Disk>;
  readonly snapshots: ReadonlyMap<string, Disk>;
  /** For tests that call the functions under `swarm/` directly, because no SSM document does what they need. */
  readonly world: World;
}

export interface SimulatedFleetOptions {
  readonly clock: Clock;
  /** Returns 0 ≤ x < 1. The same numbers give the same run. */
  readonly random: () => number;
  /** @default MEASURED, from real Docker Engines */
  readonly timings?: Partial<Timings>;
}

export function createSimulatedFleet(options: SimulatedFleetOptions): SimulatedFleet {
  const { clock, random } = options;
  const world = createSwarmWorld({ clock, random, timings: { ...MEASURED_TIMINGS, ...options.timings } });
  const machines = new Map<string, Machine>();
  const volumes = new Map<string, Disk>();
  const snapshots = new Map<string, Disk>();
  let region: Host | undefined;

  const host = () => {
    if (region === undefined) throw new Error('the fleet has no region. Call plug() first.');
    return region;
  };
  const machine = (instanceId: string) => found(machines, instanceId, 'machine');
  const volume = (volumeId: string) => found(volumes, volumeId, 'volume');
  const connect = (one: Machine) => {
    const { instanceId } = one.launchRequest;
    one.disconnectAgent = host().agent.connect(instanceId, (task) => takeTask(world, host(), one, task));
  };
  const faults = createFaults(world, { machine, volume, connect });
  const switchOn = (one: Machine) => {
    const { instanceId } = one.launchRequest;
    faults.setNetwork(instanceId, 'up');
    return powerOn(world, host(), one, {
      contact: () => host().agent.contact(instanceId),
      connect: () => connect(one),
    });
  };

  return {
    kind: 'simulated',
    machines,
    volumes,
    snapshots,
    world,
    swarm: createSwarmView(world, machine),
    faults,
    plug(to) {
      region = to;
    },
    async prepare(progress) {
      progress('simulated machines: nothing to prepare');
    },
    async boot(order) {
      if (machines.has(order.instanceId)) throw new Error(`machine ${order.instanceId} already exists`);
      const taken = [...machines.values()].find(
        (one) => one.power === 'on' && one.launchRequest.privateIp === order.privateIp,
      );
      if (taken !== undefined) {
        throw new Error(
          `${order.instanceId} can't boot: ${taken.launchRequest.instanceId} already uses ${order.privateIp}`,
        );
      }
      const one = createMachine(order);
      machines.set(order.instanceId, one);
      await switchOn(one);
    },
    start: (instanceId) => switchOn(machine(instanceId)),
    async stop(instanceId, how) {
      const one = machine(instanceId);
      if (how === 'clean') await shutDown(world, one);
      else powerOff(world, one);
    },
    async reboot(instanceId) {
      const one = machine(instanceId);
      if (await shutDown(world, one)) await switchOn(one);
    },
    isReachable: (instanceId) => machine(instanceId).silentSince === undefined,
    silentSince: (instanceId) => machine(instanceId).silentSince,
    async freeze(instanceId) {
      faults.hangMachine(instanceId);
    },
    readConsole: (instanceId) => machine(instanceId).console,
    async setNetwork(instanceId, state) {
      faults.setNetwork(instanceId, state);
    },
    async release(instanceId) {
      const one = machine(instanceId);
      if (one.power === 'on') throw new Error(`machine ${instanceId} is running. Stop it first.`);
      machines.delete(instanceId);
    },
    async createVolume(volumeId, sizeGiB, { snapshotId } = {}) {
      if (volumes.has(volumeId)) throw new Error(`volume ${volumeId} already exists`);
      const data = snapshotId === undefined ? blankDisk(sizeGiB) : copyDisk(found(snapshots, snapshotId, 'snapshot'));
      volumes.set(volumeId, { ...data, sizeGiB });
    },
    async growVolume(volumeId, sizeGiB) {
      Object.assign(volume(volumeId), { sizeGiB, isGrowable: true });
    },
    async createSnapshot(snapshotId, volumeId) {
      const copy = faults.snapshot(volumeId);
      snapshots.set(snapshotId, copy);
      return copy.format === 'blank' ? 0 : FORMATTED_BYTES;
    },
    exportSnapshot: (snapshotId) => found(snapshots, snapshotId, 'snapshot'),
    async importSnapshot(snapshotId, data) {
      if (typeof data === 'string') throw new Error("simulated machines can't read a real snapshot");
      snapshots.set(snapshotId, copyDisk(data));
    },
    async deleteSnapshot(snapshotId) {
      snapshots.delete(snapshotId);
    },
    async deleteVolume(volumeId) {
      const holder = [...machines.values()].find((one) => one.attached.has(volumeId));
      if (holder !== undefined) throw new Error(`volume ${volumeId} is attached to ${holder.launchRequest.instanceId}`);
      volumes.delete(volumeId);
    },
    async attach(instanceId, volumeId) {
      const holder = [...machines.values()].find((one) => one.attached.has(volumeId));
      if (holder !== undefined && holder.launchRequest.instanceId !== instanceId) {
        throw new Error(`volume ${volumeId} is attached to ${holder.launchRequest.instanceId}`);
      }
      machine(instanceId).attached.set(volumeId, volume(volumeId));
      world.settle();
    },
    async detach(instanceId, volumeId, force = false) {
      const one = machine(instanceId);
      if (one.engine?.disk === volume(volumeId)) {
        if (!force) return false;
        unmount(world, one);
      }
      if (!force && mountsOf(one.engine).some(({ disk }) => disk === volume(volumeId))) return false;
      one.attached.delete(volumeId);
      one.copies.delete(volumeId);
      world.settle();
      return true;
    },
    exec: (instanceId, command) => run(world, machine(instanceId), command),
    terminal: () => Object.assign(new PassThrough().end(`${NO_DOCKER}\n`), { resize: () => {} }),
    async destroy() {
      for (const one of machines.values()) powerOff(world, one);
      machines.clear();
      volumes.clear();
      snapshots.clear();
      world.timers.cancelAll();
    },
  };
}

function found<T>(all: ReadonlyMap<string, T>, id: string, what: string): T {
  const one = all.get(id);
  if (one !== undefined) return one;
  throw new Error(`there is no ${what} ${id}, only: ${[...all.keys()].join(', ') || 'none'}`);
}
