import type { ClusterStatus } from '../../aws/store/status.ts';
import { MINUTE, SECOND } from '../../base/time.ts';
import { volumeSubject } from '../../cluster/disks/disks.ts';
import type { Records } from '../../cluster/records.ts';
import { describeWait } from '../../cluster/waits/waits.ts';
import { isOnlySlow } from '../../operate/disks/disk-orders.ts';
import type { Operator } from '../../operate/operator.ts';
import { pauseWarning } from '../../operate/pause.ts';
import { startPass } from '../../operate/reconcile-now.ts';
import { loadSpecAndRecords } from '../../operate/situation.ts';

/** Why a task is still waiting for the controller to provide its disks. */
export interface DiskWait {
  readonly why: string;
  /** True if the controller can't provide the disk until a person steps in, so that waiting longer doesn't help. */
  readonly isFinal: boolean;
  /** True if the volume has no disk yet, so that no task can run on it. */
  readonly lacksDisk: boolean;
}

/** Looks up what the disks of these volumes wait for. Returns `undefined` if the controller says nothing about them. */
export type DiskWaitLookup = (volumes: readonly string[]) => DiskWait | undefined;

/**
 * For how long a deployment ignores that the controller had already postponed an action on a disk before the deployment
 * began. The controller's next run may resume that action.
 */
const NEXT_RUN_MS = 20 * SECOND;
/** How long Swarm may need to place a task after its disk is ready. */
const PLACING_MS = 2 * MINUTE;

/**
 * Creates a function that finds out what disks wait for. Its first call wakes the controller, because nothing else
 * tells the controller that a service wants a disk.
 */
export function createDiskWaitFinder(operator: Operator): () => Promise<DiskWaitLookup> {
  const { clock, store } = operator;
  let first: { readonly at: number; readonly held: ClusterStatus['held'] } | undefined;
  const lastWaits = new Map<string, { readonly wait: DiskWait; readonly at: number }>();
  /**
   * Returns why a volume's disk is not ready, or else the reason that it had a short while ago. Swarm places a task
   * only some time after its disk is ready, and until then the task must not count as stuck.
   */
  const keepRecentWait = (volume: string, wait: DiskWait | undefined): DiskWait | undefined => {
    if (wait?.isFinal === false) lastWaits.set(volume, { wait, at: clock.monotonic() });
    const last = lastWaits.get(volume);
    return wait ?? (last && clock.monotonic() - last.at < PLACING_MS ? last.wait : undefined);
  };
  return async () => {
    const [status, { records }] = await Promise.all([store.status(), loadSpecAndRecords(operator)]);
    if (first === undefined) {
      first = { at: clock.monotonic(), held: status?.held.filter(({ rule }) => rule === 'disk') ?? [] };
      await startPass(operator);
    }
    const earlierHolds = clock.monotonic() - first.at < NEXT_RUN_MS ? first.held : [];
    const held = (status?.held ?? []).filter(
      ({ subject, reason }) => !earlierHolds.some((one) => one.subject === subject && one.reason === reason),
    );
    const reported = { held, waiting: status?.waiting ?? [] };
    return (volumes) => {
      const waits = volumes.flatMap((volume) => keepRecentWait(volume, findDiskWait(volume, reported, records)) ?? []);
      return waits.find(({ isFinal }) => isFinal) ?? waits[0];
    };
  };
}

function describeDiskWait(volume: string, wait: ClusterStatus['waiting'][number]): string {
  const text = describeWait(wait);
  return text.includes(volume) ? text : `${volume} is ${text}`;
}

export function findDiskWait(
  volume: string,
  { held, waiting }: Pick<ClusterStatus, 'held' | 'waiting'>,
  { disks, pause }: Pick<Records, 'disks' | 'pause'>,
): DiskWait | undefined {
  const subject = volumeSubject(volume);
  const record = disks?.get(volume);
  const lacksDisk = record?.diskId === undefined;
  if (pause !== undefined && lacksDisk) {
    return { why: `the disk of ${volume} can't be created: ${pauseWarning(pause)}`, isFinal: true, lacksDisk };
  }
  const hold = held.find((one) => one.rule === 'disk' && one.subject === subject);
  if (hold !== undefined) {
    // Whether the controller has postponed its work on the disk only because an action failed. It retries the action,
    // which mostly helps, but not if a local volume of the same name blocks the disk.
    const isTransient = record?.obstacle?.reason === hold.reason && (record.obstacle.localOn ?? []).length === 0;
    return { why: `${subject}: ${hold.reason}`, isFinal: !isTransient && !isOnlySlow(hold, waiting), lacksDisk };
  }
  const wait = waiting.find((one) => one.subject === subject);
  if (wait !== undefined) return { why: describeDiskWait(volume, wait), isFinal: false, lacksDisk };
  // Finds a machine that doesn't answer the controller, and for which the disk may be waiting. If the controller has no
  // record of the volume yet, any silent machine counts, because the controller may not even know that a service wants
  // the disk.
  const silent = held.find((one) => one.rule === 'silent' && (record === undefined || one.subject === record.home));
  return silent && { why: `${volume} waits for ${silent.subject} to answer the controller`, isFinal: false, lacksDisk };
}
