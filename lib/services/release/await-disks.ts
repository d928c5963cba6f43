import { type Clock, sleepUntilAborted } from '../../base/clock.ts';
import type { FindRoom, WaitingService } from '../follow/room.ts';

const POLL_MS = 2_000;

/**
 * Says what a one-off task's first disks wait for, until `signal` ends it.
 * @returns the reason, if they won't come without a person. Then the task has not begun.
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
  let told: string | undefined;
  while (!signal.aborted) {
    const room = (await findRoom([task]))(task.name);
    // Once a disk exists, the task may run. A hold about it must not end a migration.
    if (room?.lacksDisk === true && !signal.aborted) {
      if (room.isFinal) return room.why;
      if (room.why !== told) tell(room.why);
      told = room.why;
    }
    await sleepUntilAborted(clock, POLL_MS, signal);
  }
  return undefined;
}
