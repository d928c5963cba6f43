import { mkdir } from 'node:fs/promises';
import { resolve } from 'node:path';
import type { Fleet, LaunchRequest } from '../fleet.ts';
import { certificateOf } from '../image/certificate.ts';
import { ensureImage } from '../image/image.ts';
import { DEFAULT_DOCKER, type DockerRelease } from '../image/recipe.ts';
import { readLayout } from './cgroups.ts';
import { Gateway } from './gateway.ts';
import { loadModules } from './kernel-modules.ts';
import { destroyLeftovers } from './leftovers.ts';
import { isQuietDuring } from './loops.ts';
import { type LabContext, Machine, MachineStateError } from './machine.ts';
import { checkLabName, snapshotFile } from './names.ts';
import { createVpc, namespacesOf } from './network.ts';
import { checkHost } from './requirements.ts';
import { run } from './run.ts';
import { Volumes } from './volumes.ts';

export { destroyLeftovers } from './leftovers.ts';

/** Where labs keep the machine image. */
export const DEFAULT_CACHE_DIRECTORY = '/var/cache/everswarm-lab';

const UNFROZEN_COPIES = 3;

export interface RealFleetOptions {
  /** The lab's name. All names on the host contain it. */
  readonly name: string;
  /** For root disks and volumes. `destroy` deletes them. */
  readonly stateDirectory: string;
  /** For the machine image. `destroy` keeps it. */
  readonly cacheDirectory: string;
  /** The Unix socket where the region serves the machines: instance metadata, AWS API, agents. */
  readonly gatewaySocket: string;
  /** Which Docker the machines run. @default 'recent' */
  readonly docker?: DockerRelease;
  /** How long a machine may take to shut down cleanly. Then its power is cut. @default 20 s */
  readonly cleanStopMilliseconds?: number;
}

/** A lab with this name runs or has left something on the host. */
export class LeftoversError extends Error {
  readonly code = 'Leftovers';
  constructor(name: string, found: readonly string[]) {
    super(`a lab named "${name}" already exists (${found.join(', ')}). Take it down first, or choose another name.`);
    this.name = 'LeftoversError';
  }
}

/**
 * Makes machines from namespaces and a Debian image. Each has its own systemd, cloud-init and Docker Engine. `plug`
 * does nothing, because they reach the region through `gatewaySocket`.
 * @throws LabNameError
 */
export function createRealFleet(options: RealFleetOptions): Fleet {
  checkLabName(options.name);
  const { name, cacheDirectory } = options;
  const stateDirectory = resolve(options.stateDirectory);
  const machines = new Map<string, Machine>();
  const volumes = new Volumes(stateDirectory);
  const gateway = new Gateway(name, resolve(options.gatewaySocket));
  let site: LabContext | undefined;

  function machine(instanceId: string): Machine {
    const found = machines.get(instanceId);
    if (found === undefined)
      throw new MachineStateError(instanceId, 'unknown', 'Use a machine that this lab has booted and not released.');
    return found;
  }

  async function detach(instanceId: string, volumeId: string, force = false): Promise<boolean> {
    const device = volumes.device(instanceId, volumeId);
    if (device === undefined) return true;
    const holder = machines.get(instanceId);
    const mountPoint = holder?.isRunning ? await holder.mountPointOf(device) : undefined;
    if (mountPoint !== undefined && !force) return false;
    if (mountPoint !== undefined) await holder?.cutOff(mountPoint);
    if (holder?.isRunning) await holder.hideDevice(device);
    await volumes.detach(volumeId, mountPoint !== undefined);
    return true;
  }

  /**
   * As on EBS, the copy has one moment of the device, and lacks what the machine has not flushed. Only a disk that is
   * written to all the time must be frozen for that, which flushes it.
   */
  async function copyAtOneMoment(volumeId: string, command: readonly string[]): Promise<void> {
    const copy = () => run('cp', command.slice(1));
    const { instanceId = '', device } = volumes.attachmentOf(volumeId) ?? {};
    for (let count = 0; device && count < UNFROZEN_COPIES; count++) {
      if (await isQuietDuring(device.loop, copy)) return;
    }
    const holder = machines.get(instanceId);
    const mountPoint = device && holder?.isRunning ? await holder.mountPointOf(device) : undefined;
    if (holder === undefined || mountPoint === undefined) await copy();
    else await holder.whileFrozen(mountPoint, command);
  }

  return {
    kind: 'real',
    plug() {},

    async prepare(progress) {
      checkHost();
      const found = await namespacesOf(name);
      if (found.length > 0) throw new LeftoversError(name, found);
      await mkdir(stateDirectory, { recursive: true });
      const image = await ensureImage(cacheDirectory, options.docker ?? DEFAULT_DOCKER, progress);
      await loadModules(progress);
      progress("creating the VPC's network namespace");
      await createVpc(name);
      await gateway.start(certificateOf(image.layer));
      site = {
        name,
        stateDirectory,
        image,
        loadImage: (docker) => ensureImage(cacheDirectory, docker, progress),
        cgroups: await readLayout(),
        cleanStopMilliseconds: options.cleanStopMilliseconds ?? 20_000,
        hangUp: (address) => gateway.hangUp(address),
      };
    },

    async boot(order: LaunchRequest) {
      if (site === undefined)
        throw new MachineStateError(order.instanceId, 'not bootable yet', 'Call `prepare` first.');
      if (machines.has(order.instanceId))
        throw new MachineStateError(order.instanceId, 'already in use', 'Use a new instance id.');
      const made = new Machine(site, order, () => volumes.attachedTo(order.instanceId));
      machines.set(order.instanceId, made);
      try {
        await made.create();
      } catch (error) {
        machines.delete(order.instanceId);
        await made.release();
        throw error;
      }
    },

    start: (instanceId) => machine(instanceId).start(),
    stop: (instanceId, how) => machine(instanceId).stop(how),
    reboot: (instanceId) => machine(instanceId).reboot(),
    isReachable: (instanceId) => machine(instanceId).isReachable,
    silentSince: (instanceId) => machine(instanceId).silentSince,
    readConsole: (instanceId) => machine(instanceId).console.text,
    setNetwork: (instanceId, state) => machine(instanceId).setNetwork(state),
    freeze: (instanceId) => machine(instanceId).freeze(),

    async release(instanceId) {
      await machine(instanceId).release();
      for (const volumeId of volumes.volumesOf(instanceId)) await volumes.detach(volumeId);
      machines.delete(instanceId);
    },

    createVolume: (volumeId, sizeGiB, source) => volumes.create(volumeId, sizeGiB, source),
    growVolume: (volumeId, sizeGiB) => volumes.grow(volumeId, sizeGiB),
    deleteVolume: (volumeId) => volumes.delete(volumeId),

    createSnapshot: (snapshotId, volumeId) =>
      volumes.createSnapshot(snapshotId, volumeId, (command) => copyAtOneMoment(volumeId, command)),
    exportSnapshot: (snapshotId) => snapshotFile(stateDirectory, snapshotId),
    async importSnapshot(snapshotId, data) {
      if (typeof data !== 'string') throw new Error("real machines can't read a simulated snapshot");
      await volumes.importSnapshot(snapshotId, data);
    },
    deleteSnapshot: (snapshotId) => volumes.deleteSnapshot(snapshotId),

    async attach(instanceId, volumeId) {
      const holder = machine(instanceId);
      const device = await volumes.attach(instanceId, volumeId);
      try {
        if (holder.isRunning) await holder.showDevice(device);
      } catch (error) {
        await volumes.detach(volumeId);
        throw error;
      }
    },

    detach,
    exec: (instanceId, command) => machine(instanceId).exec(command),
    terminal: (instanceId, command) => machine(instanceId).terminal(command),

    async destroy() {
      await Promise.all([...machines.values()].map((one) => one.stop('kill')));
      for (const one of machines.values()) one.console.close();
      machines.clear();
      await gateway.stop();
      await destroyLeftovers(name, stateDirectory);
    },
  };
}
