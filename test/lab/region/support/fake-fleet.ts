import type { Fleet, LaunchRequest, StopMode } from '../../../../lab/machines/fleet.ts';
import type { Host } from '../../../../lab/machines/host.ts';
import { onTerminal, RealTerminal } from '../../../../lab/machines/real/terminal.ts';
import type { Clock } from '../../../../lib/base/clock.ts';

/** A fleet that only records its machines' state. It throws an error for calls that a real fleet could not perform. */
export class FakeFleet implements Fleet {
  readonly kind = 'simulated';
  readonly machines = new Map<string, { order: LaunchRequest; on: boolean; volumes: Set<string> }>();
  readonly volumes = new Set<string>();
  readonly snapshots = new Set<string>();
  /** Volumes that their machines have mounted. */
  readonly mounted = new Set<string>();
  /** Every call, e.g. `boot i-…`. */
  readonly log: string[] = [];
  /** If set, boots fail with this error. */
  bootError: Error | undefined;
  /** Boots wait for this promise. */
  gate: Promise<void> = Promise.resolve();
  /** Machines that shut down only when their power is cut, and since when they hang. */
  readonly hangs = new Map<string, number>();
  readonly #clock: Clock;
  readonly #killed = new Map<string, () => void>();
  host: Host | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  plug(host: Host): void {
    this.host = host;
  }

  readConsole(instanceId: string): string {
    return `console of ${instanceId}\n`;
  }

  async prepare(): Promise<void> {}

  async boot(order: LaunchRequest): Promise<void> {
    await this.gate;
    this.log.push(`boot ${order.instanceId}`);
    if (this.bootError !== undefined) throw this.bootError;
    if (this.machines.has(order.instanceId)) throw new Error(`${order.instanceId} is there already`);
    for (const { order: other, on } of this.machines.values()) {
      if (on && other.privateIp === order.privateIp)
        throw new Error(`${order.privateIp} is taken by ${other.instanceId}`);
    }
    this.machines.set(order.instanceId, { order, on: true, volumes: new Set() });
  }

  async start(instanceId: string): Promise<void> {
    this.log.push(`start ${instanceId}`);
    const machine = this.#find(instanceId);
    if (machine.on) throw new Error(`${instanceId} runs`);
    machine.on = true;
  }

  async stop(instanceId: string, how: StopMode): Promise<void> {
    this.log.push(`stop ${instanceId} ${how}`);
    if (how === 'kill') this.#killed.get(instanceId)?.();
    else if (this.hangs.has(instanceId)) {
      await new Promise<void>((resolve) => {
        this.#killed.set(instanceId, resolve);
      });
    }
    this.#find(instanceId).on = false;
  }

  async reboot(instanceId: string): Promise<void> {
    this.log.push(`reboot ${instanceId}`);
    this.#find(instanceId);
  }

  async setNetwork(instanceId: string, state: 'up' | 'down'): Promise<void> {
    if (!this.#find(instanceId).on) throw new Error(`${instanceId} is off`);
    if (state === 'down') this.hangs.set(instanceId, this.#clock.now());
    else this.hangs.delete(instanceId);
  }

  freeze(instanceId: string): Promise<void> {
    return this.setNetwork(instanceId, 'down');
  }

  silentSince(instanceId: string): number | undefined {
    return this.hangs.get(instanceId);
  }

  isReachable(instanceId: string): boolean {
    return this.#find(instanceId).on && !this.hangs.has(instanceId);
  }

  /** Runs the command on this computer. */
  terminal(_instanceId: string, script: string): RealTerminal {
    const [command = '', ...args] = onTerminal(script);
    return new RealTerminal({ command, args });
  }

  async release(instanceId: string): Promise<void> {
    this.log.push(`release ${instanceId}`);
    const machine = this.#find(instanceId);
    if (machine.on || machine.volumes.size > 0) throw new Error(`${instanceId} runs, or holds volumes`);
    this.machines.delete(instanceId);
  }

  async createVolume(volumeId: string): Promise<void> {
    this.volumes.add(volumeId);
  }

  async growVolume(): Promise<void> {}

  async createSnapshot(snapshotId: string): Promise<number> {
    this.snapshots.add(snapshotId);
    return 0;
  }

  exportSnapshot(snapshotId: string): string {
    return snapshotId;
  }

  async importSnapshot(snapshotId: string): Promise<void> {
    this.snapshots.add(snapshotId);
  }

  async deleteSnapshot(snapshotId: string): Promise<void> {
    if (!this.snapshots.delete(snapshotId)) throw new Error(`there is no ${snapshotId}`);
  }

  async deleteVolume(volumeId: string): Promise<void> {
    if (!this.volumes.delete(volumeId)) throw new Error(`there is no ${volumeId}`);
  }

  async attach(instanceId: string, volumeId: string): Promise<void> {
    this.log.push(`attach ${instanceId} ${volumeId}`);
    const machine = this.#find(instanceId);
    if (!machine.on || !this.volumes.has(volumeId)) throw new Error(`${volumeId} can't be put into ${instanceId}`);
    for (const { order, volumes } of this.machines.values()) {
      if (volumes.has(volumeId)) throw new Error(`${volumeId} is in ${order.instanceId}`);
    }
    machine.volumes.add(volumeId);
  }

  async detach(instanceId: string, volumeId: string, force = false): Promise<boolean> {
    if (this.mounted.has(volumeId) && this.#find(instanceId).on && !force) return false;
    this.log.push(`${force ? 'pull' : 'detach'} ${instanceId} ${volumeId}`);
    if (!this.#find(instanceId).volumes.delete(volumeId)) throw new Error(`${volumeId} is not in ${instanceId}`);
    return true;
  }

  async exec(): Promise<{ code: number; stdout: string; stderr: string }> {
    return { code: 0, stdout: '', stderr: '' };
  }

  async destroy(): Promise<void> {
    this.machines.clear();
  }

  #find(instanceId: string) {
    const machine = this.machines.get(instanceId);
    if (machine === undefined) throw new Error(`there is no machine ${instanceId}`);
    return machine;
  }
}
