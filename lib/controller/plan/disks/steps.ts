import { SECOND } from '../../../base/time.ts';
import type { Cluster } from '../../../cluster/cluster.ts';
import { volumeSubject } from '../../../cluster/disks/disks.ts';
import type { DiskObstacle, DiskRecord } from '../../../cluster/disks/records.ts';
import { unansweredHealth } from '../../../cluster/health/silence.ts';
import { LIMITS } from '../../../cluster/limits.ts';
import type { InstanceSeen } from '../../../cluster/seen/observation.ts';
import type { WaitReason } from '../../../cluster/waits/wait-kinds.ts';
import {
  describeWait,
  describeWaitReason,
  readWaitReason,
  toStoredWait,
  waitKey,
} from '../../../cluster/waits/waits.ts';
import type { Draft } from '../draft.ts';
import type { DiskAttempt, DiskStep, ReservationRequest, ReservingMachines } from './actions.ts';

/**
 * The pause before a failed operation on a disk is retried. It is under a minute, so that each scheduled run retries
 * it.
 */
export const RETRY_AFTER = 45 * SECOND;
/**
 * While an operation on a disk only needs time, the pause between two checks is this share of the time it has taken.
 */
export const SHARE_OF_WAIT = 1 / 8;

/**
 * What to do next for a volume. Each volume gets one such step in a plan, so that two actions never write its record.
 */
export type NextDiskStep =
  /**
   * The volume needs no action now: either all is well, or the controller must first ask the machines for their state.
   */
  | { readonly next: 'nothing' }
  /** The volume's machine has not answered. The volume's services may well be running. */
  | { readonly next: 'unknown'; readonly machine: InstanceSeen }
  | { readonly next: 'record'; readonly record: DiskRecord; readonly why: string }
  | { readonly next: 'forget' | 'close-order' }
  /** The volume waits. `remedy` tells a person what to do if the wait takes too long. */
  | { readonly next: 'wait'; readonly what: WaitReason; readonly remedy: string }
  | { readonly next: 'hold'; readonly reason: string }
  | { readonly next: 'act'; readonly what: WaitReason; readonly action: DiskStep }
  | { readonly next: 'link'; readonly what: WaitReason; readonly instanceId: string }
  | ({ readonly next: 'reserve'; readonly what: WaitReason; readonly on: ReservingMachines } & ReservationRequest);

export const NO_DISK_STEP: NextDiskStep = { next: 'nothing' };

export const recordStep = (record: DiskRecord, why: string): NextDiskStep => ({ next: 'record', record, why });
export const waitStep = (what: WaitReason, remedy: string): NextDiskStep => ({ next: 'wait', what, remedy });
export const holdStep = (reason: string): NextDiskStep => ({ next: 'hold', reason });
export const actionStep = (what: WaitReason, action: DiskStep): NextDiskStep => ({ next: 'act', what, action });

/**
 * Returns the stored reason why the operation `step` on the disk last failed. Returns `undefined` if the stored failure
 * belongs to a different operation, because that failure must not delay this one.
 */
function findObstacle({ obstacle, volume }: DiskRecord, step: WaitReason): DiskObstacle | undefined {
  if (obstacle === undefined) return undefined;
  const obstructed = { what: obstacle.step, kind: obstacle.kind, details: obstacle.details, subject: volume };
  return waitKey(obstructed) === waitKey(toStoredWait(step, volume)) ? obstacle : undefined;
}

/** Adds what to do next for each volume to a plan. Operations on the same machines share one SSM command. */
export class DiskSteps {
  readonly #cluster: Cluster;
  readonly #draft: Draft;
  readonly #links = new Map<string, DiskAttempt[]>();
  readonly #reservations: (DiskAttempt & ReservationRequest)[] = [];
  readonly #waits = new Set<string>();
  readonly #silentMachines = new Set<InstanceSeen>();
  #reservers: ReservingMachines = { machines: [] };

  constructor(cluster: Cluster, draft: Draft) {
    this.#cluster = cluster;
    this.#draft = draft;
  }

  /** Adds one volume's next step to the plan. @param record `undefined` if the volume has no record yet */
  add(volume: string, record: DiskRecord | undefined, step: NextDiskStep): void {
    const draft = this.#draft;
    const subject = volumeSubject(volume);
    switch (step.next) {
      case 'nothing':
        return;
      case 'unknown':
        this.#silentMachines.add(step.machine);
        return;
      case 'record':
        draft.act({ kind: 'recordDisk', record: { ...step.record, obstacle: undefined }, reason: step.why });
        return;
      case 'forget':
        draft.act({ kind: 'forgetDisk', volume, reason: 'no machine reserves its name' });
        return;
      case 'close-order':
        draft.act({ kind: 'closeDiskOrder', volume, reason: 'the order is carried out' });
        return;
      case 'hold':
        draft.hold('disk', subject, step.reason);
        return;
      case 'wait':
        if (this.#wait(step.what, subject)) {
          const text = `waiting for ${describeWaitReason(step.what, subject)}; ${step.remedy}`;
          draft.holdForWait('disk', { reason: step.what, subject }, text);
        }
        return;
      default:
        if (record !== undefined) this.#attempt(record, step);
    }
  }

  finish(): void {
    for (const machine of this.#silentMachines) this.#reportSilentWorker(machine);
    for (const [instanceId, attempts] of this.#links) {
      this.#draft.act({ kind: 'linkDisks', instanceId, attempts, reason: `the disk is attached to ${instanceId}` });
    }
    if (this.#reservations.length === 0) return;
    const reason = 'a volume with a disk must not be local on any machine';
    this.#draft.act({ kind: 'reserveVolumes', attempts: this.#reservations, ...this.#reservers, reason });
  }

  /** Copies what these volumes waited for in the previous plan into this plan. */
  keepWaits(volumes: readonly string[]): void {
    const subjects = new Set(volumes.map(volumeSubject));
    for (const wait of this.#cluster.lastWaits ?? []) {
      if (!subjects.has(wait.subject) || this.#waits.has(waitKey(wait))) continue;
      const reason = readWaitReason(wait);
      if (reason !== undefined) this.#wait(reason, wait.subject);
    }
  }

  /**
   * Reports a worker that has a disk and doesn't answer. No repair would name it, because it is healthy to the Swarm.
   */
  #reportSilentWorker(machine: InstanceSeen): void {
    const answer = this.#cluster.answerOf(machine.id);
    if (answer?.kind !== 'silent' || !this.#cluster.healthy.has(machine.id)) return;
    this.#draft.hold('silent', machine.logicalId ?? machine.id, unansweredHealth(machine, answer).reason);
  }

  /** Adds a wait to the plan. @returns true if the wait has taken too long */
  #wait(what: WaitReason, subject: string): boolean {
    this.#waits.add(waitKey(toStoredWait(what, subject)));
    this.#draft.wait(what, subject);
    return this.#cluster.now - this.#cluster.waitingSince(what, subject) >= LIMITS.stuck;
  }

  #attempt(record: DiskRecord, step: Extract<NextDiskStep, { readonly next: 'act' | 'link' | 'reserve' }>): void {
    const { what } = step;
    const subject = volumeSubject(record.volume);
    const obstacle = findObstacle(record, what);
    const { now } = this.#cluster;
    const isLate = (obstacle !== undefined && obstacle.isPassing !== true) || this.#wait(what, subject);
    if (obstacle !== undefined) {
      if (isLate) this.#draft.holdForWait('disk', { reason: what, subject }, obstacle.reason);
      const pause = isLate ? RETRY_AFTER : (now - this.#cluster.waitingSince(what, subject)) * SHARE_OF_WAIT;
      if (Math.abs(now - obstacle.at) < pause) return;
    }
    const attempt = { record, step: what, isLate };
    if (step.next === 'act') {
      this.#draft.act({ ...step.action, attempt, reason: describeWait(toStoredWait(what, subject)) });
    } else if (step.next === 'link') {
      this.#links.set(step.instanceId, [...(this.#links.get(step.instanceId) ?? []), attempt]);
    } else {
      this.#reservations.push({ ...attempt, how: step.how, ...(step.waives && { waives: step.waives }) });
      this.#reservers = step.on;
    }
  }
}
