import { randomBytes } from 'node:crypto';
import { type FileHandle, mkdir, open, rm, stat, truncate } from 'node:fs/promises';
import { dirname } from 'node:path';
import type { VolumeSource } from '../fleet.ts';
import { closeLoops, detachLoops, type LoopDevice, openLoop } from './loops.ts';
import { snapshotFile, volumeFile, volumeSerial } from './names.ts';
import { run } from './run.ts';

/** A volume as a machine sees it. */
export interface AttachedDevice {
  /** Name below `/dev`, as on a Nitro instance. */
  readonly name: string;
  readonly serial: string;
  readonly loop: LoopDevice;
}

/** The volume is not in the state that the call needs. */
export class VolumeStateError extends Error {
  readonly code = 'VolumeState';
  constructor(volumeId: string, found: string, remedy: string) {
    super(`volume ${volumeId} is ${found}. ${remedy}`);
    this.name = 'VolumeStateError';
  }
}

interface Attachment {
  readonly instanceId: string;
  readonly device: AttachedDevice;
}

const MIB = 1024 ** 2;
const GIB = 1024 ** 3;
/** Skips blocks that were never written, and shares the others if the file system can. */
const SPARSE = ['--sparse=always', '--reflink=auto'];

/** The lab's EBS volumes. Each is a sparse file, with a loop device while it is attached. */
export class Volumes {
  readonly #stateDirectory: string;
  readonly #attachments = new Map<string, Attachment>();

  constructor(stateDirectory: string) {
    this.#stateDirectory = stateDirectory;
  }

  /** Creates a volume without a file system, or with the data of a snapshot, as EBS does. */
  async create(volumeId: string, sizeGiB: number, { snapshotId, encrypted = false }: VolumeSource = {}): Promise<void> {
    const file = this.#file(volumeId);
    await mkdir(dirname(file), { recursive: true });
    if (snapshotId !== undefined) await run('cp', [...SPARSE, this.#snapshotFile(snapshotId), file]);
    const handle = await open(file, snapshotId === undefined ? 'wx' : 'r+', 0o600);
    try {
      await handle.truncate(sizeGiB * GIB);
      if (encrypted && snapshotId === undefined) await scramble(handle, sizeGiB * GIB);
    } finally {
      await handle.close();
    }
  }

  /** Enlarges the volume, and its device if it has one. */
  async grow(volumeId: string, sizeGiB: number): Promise<void> {
    await this.#mustExist(volumeId);
    await truncate(this.#file(volumeId), sizeGiB * GIB);
    const loop = this.#attachments.get(volumeId)?.device.loop;
    if (loop !== undefined) await run('losetup', ['--set-capacity', loop.path]);
  }

  /** @throws VolumeStateError when it is attached */
  async delete(volumeId: string): Promise<void> {
    const attachment = this.#attachments.get(volumeId);
    if (attachment !== undefined)
      throw new VolumeStateError(volumeId, `attached to ${attachment.instanceId}`, 'Detach it first.');
    await rm(this.#file(volumeId), { force: true });
  }

  /** @param copy runs the command that copies the volume's data, while nothing writes to the volume */
  async createSnapshot(
    snapshotId: string,
    volumeId: string,
    copy: (command: readonly string[]) => Promise<void>,
  ): Promise<number> {
    await this.#mustExist(volumeId);
    const file = this.#snapshotFile(snapshotId);
    await mkdir(dirname(file), { recursive: true });
    await copy(['cp', ...SPARSE, this.#file(volumeId), file]);
    // stat(2) counts blocks of 512 bytes.
    return (await stat(file)).blocks * 512;
  }

  async importSnapshot(snapshotId: string, source: string): Promise<void> {
    const file = this.#snapshotFile(snapshotId);
    await mkdir(dirname(file), { recursive: true });
    await run('cp', [...SPARSE, source, file]);
  }

  async deleteSnapshot(snapshotId: string): Promise<void> {
    await rm(this.#snapshotFile(snapshotId), { force: true });
  }

  /** The machine that holds the volume, and the device there. */
  attachmentOf(volumeId: string): Attachment | undefined {
    return this.#attachments.get(volumeId);
  }

  /** @throws VolumeStateError when it is attached already or does not exist */
  async attach(instanceId: string, volumeId: string): Promise<AttachedDevice> {
    const attachment = this.#attachments.get(volumeId);
    if (attachment !== undefined)
      throw new VolumeStateError(volumeId, `attached to ${attachment.instanceId}`, 'Detach it first.');
    await this.#mustExist(volumeId);
    // An earlier attachment may have left a device, if its file system was still being unmounted.
    await closeLoops(this.#file(volumeId));
    const device = {
      name: this.#freeName(instanceId),
      serial: volumeSerial(volumeId),
      loop: await openLoop(this.#file(volumeId)),
    };
    this.#attachments.set(volumeId, { instanceId, device });
    return device;
  }

  attachedTo(instanceId: string): AttachedDevice[] {
    return [...this.#attachments.values()].filter((one) => one.instanceId === instanceId).map((one) => one.device);
  }

  volumesOf(instanceId: string): string[] {
    return [...this.#attachments].filter(([, one]) => one.instanceId === instanceId).map(([volumeId]) => volumeId);
  }

  /** @throws VolumeStateError when it is attached to another machine */
  device(instanceId: string, volumeId: string): AttachedDevice | undefined {
    const attachment = this.#attachments.get(volumeId);
    if (attachment !== undefined && attachment.instanceId !== instanceId)
      throw new VolumeStateError(
        volumeId,
        `attached to ${attachment.instanceId}`,
        `It must be attached to ${instanceId}.`,
      );
    return attachment?.device;
  }

  /**
   * Frees the loop device.
   * @param isCutOff true: a machine still has it mounted, but can no longer use it. The kernel frees the device later,
   * and the next `attach` waits for that.
   * @throws HostTimeoutError if a running machine still has the volume mounted
   */
  async detach(volumeId: string, isCutOff = false): Promise<void> {
    if (isCutOff) await detachLoops(this.#file(volumeId));
    else await closeLoops(this.#file(volumeId));
    this.#attachments.delete(volumeId);
  }

  #file(volumeId: string): string {
    return volumeFile(this.#stateDirectory, volumeId);
  }

  #snapshotFile(snapshotId: string): string {
    return snapshotFile(this.#stateDirectory, snapshotId);
  }

  async #mustExist(volumeId: string): Promise<void> {
    try {
      await stat(this.#file(volumeId));
    } catch (error) {
      if (error instanceof Error && 'code' in error && error.code === 'ENOENT')
        throw new VolumeStateError(volumeId, 'missing', 'Create it first.');
      throw error;
    }
  }

  /** `nvme0n1` is the root disk of a Nitro instance. Volumes get the next free names. */
  #freeName(instanceId: string): string {
    const taken = new Set(this.attachedTo(instanceId).map((device) => device.name));
    let index = 1;
    while (taken.has(`nvme${index}n1`)) index += 1;
    return `nvme${index}n1`;
  }
}

/**
 * On an encrypted volume, blocks that were never written read as random bytes (bottlerocket-os/bottlerocket#4855). A
 * file can't afford that everywhere, so it has them where programs look for signatures: at both ends, and where each of
 * ext4's first groups of blocks begins.
 */
async function scramble(handle: FileHandle, bytes: number): Promise<void> {
  const fill = (position: number, length: number) => handle.write(randomBytes(length), 0, length, position);
  await fill(0, 8 * MIB);
  await fill(bytes - MIB, MIB);
  for (let group = 128 * MIB; group < GIB; group += 128 * MIB) await fill(group, MIB / 4);
}
