import type { Clock } from '../../base/clock.ts';
import { SECOND } from '../../base/time.ts';
import { pollUntil } from '../../base/waiting.ts';
import type { FindRoom, WaitingService } from '../follow/room.ts';

const POLL_MS = 2 * SECOND;

/**
 * Tells the person what the new disks of a one-off task wait for, until `signal` aborts.
 * @returns the reason if the disks won't come without a person's help. The task has not begun in that case.
 */
export async function watchFirstDisks(
  task: WaitingService,
  options: {
    readonly findRoom: FindRoom;
    readonly clock: Clock;
    readonly signal: AbortSignal;
    tell(why: string): void;
  },
): Promise<string | undefined> {
  const { findRoom, clock, signal, tell } = options;
  if (signal.aborted) return undefined;
  let lastReason: string | undefined;
  const findFinalReason = async (): Promise<string | undefined> => {
    const room = (await findRoom([task]))(task.name);
    // The task is given up only while one of its volumes has no disk at all, because then it can't have started. Once
    // the disks exist, the task may be running a migration, which must not be ended merely because the controller
    // postpones some other action on a disk.
    if (room?.lacksDisk !== true || signal.aborted) return undefined;
    if (room.isFinal) return room.why;
    if (room.why !== lastReason) tell(room.why);
    lastReason = room.why;
    return undefined;
  };
  return await pollUntil(findFinalReason, { clock, interval: POLL_MS, signal });
}
