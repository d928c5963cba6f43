import type { Duplex } from 'node:stream';
import type { Host } from './host.ts';
import type { DockerRelease } from './image/recipe.ts';
import type { Disk } from './simulated/disk.ts';

/**
 * The machines behind the lab's EC2, either real (namespaces, systemd, Docker Engine) or simulated. The lab's region
 * calls them through this interface. They ask the region for metadata, the SSM agent's tasks and the AWS API.
 */
export interface Fleet {
  readonly kind: 'real' | 'simulated';
  /** Connects the machines to the region. Call it once, before anything else. */
  plug(host: Host): void;
  /**
   * Prepares the image and the network. Call it once, before the first machine. `progress` gets a line for each slow
   * step.
   */
  prepare(progress: (line: string) => void): Promise<void>;
  /** Launches a machine. Resolves when its init runs (EC2's `running`). @throws Error if it does not start */
  boot(order: LaunchRequest): Promise<void>;
  /** Starts a stopped machine again, with the same order and root disk. */
  start(instanceId: string): Promise<void>;
  /** Resolves when nothing runs. The root disk stays. */
  stop(instanceId: string, how: StopMode): Promise<void>;
  reboot(instanceId: string): Promise<void>;
  /** Whether the machine answers on its network interface. */
  isReachable(instanceId: string): boolean;
  /** Since when the machine has been unreachable, in milliseconds since the epoch, for EC2's instance status check. */
  silentSince(instanceId: string): number | undefined;
  /** What the machine has written to its serial console, in all its boots. */
  readConsole(instanceId: string): string;
  /** Cuts all connections of a running machine, or restores them. Its next boot restores them, too. */
  setNetwork(instanceId: string, state: 'up' | 'down'): Promise<void>;
  /** Imitates a crashed kernel until the next boot: the machine runs nothing, answers nothing, and doesn't shut down. */
  freeze(instanceId: string): Promise<void>;
  /** Removes a stopped machine and its root disk. */
  release(instanceId: string): Promise<void>;
  createVolume(volumeId: string, sizeGiB: number, source?: VolumeSource): Promise<void>;
  /** Enlarges the volume and its device, also while it is mounted. The file system keeps its size. */
  growVolume(volumeId: string, sizeGiB: number): Promise<void>;
  deleteVolume(volumeId: string): Promise<void>;
  /**
   * Copies the volume's data of this moment, also while a machine writes to it.
   * @returns the bytes that were ever written to the volume
   */
  createSnapshot(snapshotId: string, volumeId: string): Promise<number>;
  exportSnapshot(snapshotId: string): SnapshotData;
  /** Makes a snapshot from the data of a fleet of the same kind. */
  importSnapshot(snapshotId: string, data: SnapshotData): Promise<void>;
  deleteSnapshot(snapshotId: string): Promise<void>;
  /** Makes the volume visible in a running machine. */
  attach(instanceId: string, volumeId: string): Promise<void>;
  /**
   * Removes the volume from a machine, running or not. A running machine keeps a volume that it has mounted, unless
   * `force` pulls it out from under its engine.
   * @returns whether the machine has released the volume
   */
  detach(instanceId: string, volumeId: string, force?: boolean): Promise<boolean>;
  /** Runs a command in the machine without SSM, for the lab's own shell and checks. */
  exec(instanceId: string, command: readonly string[]): Promise<{ code: number; stdout: string; stderr: string }>;
  /** Runs a shell command on a terminal in the machine. @default the machines have no terminals */
  readonly terminal?: (instanceId: string, command: string) => Terminal;
  /** Removes all machines, volumes and networks. */
  destroy(): Promise<void>;
}

/**
 * How a machine stops.
 * - `clean`: systemd shuts down. If that takes too long, the power is cut.
 * - `quick`: stands in for a clean stop where time matters. All processes end at once, and their connections close.
 * - `kill`: the power is cut, also during a clean stop. The machine sends no further packet, so no peer is told.
 */
export type StopMode = 'clean' | 'quick' | 'kill';

/** The file of a real snapshot, or the disk of a simulated one. */
export type SnapshotData = string | Disk;

/** A running command with its terminal. Ends with the command. Destroying it kills the command. */
export interface Terminal extends Duplex {
  resize(rows: number, columns: number): void;
}

export interface LaunchRequest {
  readonly instanceId: string;
  readonly privateIp: string;
  readonly macAddress: string;
  /** The VPC's CIDR. All machines in it share one link. */
  readonly vpcCidr: string;
  /** That of its instance type. A real machine can't use more. @default 4,096 */
  readonly memoryMiB?: number;
  /** What the machine's AMI lacks. @default nothing */
  readonly lacks?: readonly Software[];
  /** @default its AMI works */
  readonly flaw?: AmiFlaw | undefined;
  /** The Docker that the machine's AMI has, if the machine is real. @default that of the lab */
  readonly docker?: DockerRelease | undefined;
}

/** What is wrong with a bad AMI. Each has a folder in `image/flaws`. */
export type AmiFlaw =
  | 'drops-vxlan'
  | 'closes-ports'
  | 'breaks-sites'
  | 'refuses-old-api'
  | 'hangs-boot'
  | 'breaks-docker'
  | 'ignores-user-data';

/** What some AMIs have and others don't: Docker, and the SSM agent. */
export type Software = 'docker' | 'agent';

/** What a new volume holds. */
export interface VolumeSource {
  /** The snapshot whose data the volume gets. @default the volume is blank */
  readonly snapshotId?: string | undefined;
  /** A blank volume reads as random bytes if it is encrypted, and else as zeros. @default false */
  readonly encrypted?: boolean;
}
