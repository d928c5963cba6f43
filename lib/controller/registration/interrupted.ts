/**
 * Decides which tasks start again because a shutdown of their machine has ended them, and which finished
 * services are scaled to 0, so that they never start again.
 * Why: docs/decisions/0118-a-task-that-a-shutdown-has-ended-starts-again.md
 */
import { HOUR, type Timestamp } from '../../base/time.ts';
import type { EndedTaskEntry } from '../../cluster/services/interrupted.ts';
import type { RunningTask } from './plan.ts';

/** The last task of a service with one replica and the policy `on-failure`. The task has exited with 0. */
export interface EndedTask extends Pick<RunningTask, 'id' | 'service' | 'nodeId'> {
  readonly cure: Exclude<RunningTask['cure'], 'stop'>;
  /** When the task's engine has noticed the exit, by the clock of the task's machine. */
  readonly noticedAt: Timestamp;
  /** True if a new leader could take an earlier task of the service for the newest, and replace it. @default false */
  readonly mayRepeat?: boolean | undefined;
}

/**
 * What a task's own machine says about the task's end. Nothing happens to a task that is `unhealthy` or `old`, or
 * that `has-data` in its container.
 */
export type TaskEndVerdict = 'interrupted' | 'finished' | 'unhealthy' | 'old' | 'has-data';

export interface TaskEndsSeen {
  readonly ended: readonly EndedTask[];
  /** By task ID. A task without a verdict is unknown. */
  readonly verdicts: ReadonlyMap<string, TaskEndVerdict>;
  /** False while the controller is paused, or has lost its lock. */
  readonly mayAct: boolean;
  readonly now: Timestamp;
}

/** The machine has the same limit, but a worker may lie (Safety 17). */
const MAX_AGE = HOUR;

/** Lists the tasks that may still restart. Only their machines need to be asked. */
export function listUndecidedTasks(
  before: readonly EndedTaskEntry[],
  { ended, now }: Pick<TaskEndsSeen, 'ended' | 'now'>,
): readonly EndedTask[] {
  const decided = new Set(before.filter(({ isFinal, since }) => isFinal || now - since >= MAX_AGE).map(({ id }) => id));
  return ended.filter(({ id }) => !decided.has(id));
}

/** Returns the entries to store, the tasks to restart afterwards, and those whose services get 0 replicas. */
export function planInterruptedRestarts(before: readonly EndedTaskEntry[], seen: TaskEndsSeen) {
  const { ended, verdicts, mayAct, now } = seen;
  // The command for a restart may have been lost. Repeating it is safe, because it names the task.
  const restarts = listUndecidedTasks(before, seen).filter(
    ({ id, cure }) => mayAct && cure === 'force' && verdicts.get(id) === 'interrupted',
  );
  const entries = ended.map((task): EndedTaskEntry => {
    const { id, service } = task;
    const entry = before.find((one) => one.id === id) ?? { id, service, since: now };
    if (restarts.includes(task)) return { ...entry, restartedAt: entry.restartedAt ?? now };
    // The evidence against a restart can vanish with the machine's containers, so the first such verdict stays.
    const verdict = verdicts.get(id);
    if (verdict === undefined || verdict === 'interrupted' || entry.isFinal) return entry;
    return { ...entry, isFinal: true, ...(verdict === 'finished' && { hasFinished: true }) };
  });
  const finished = ended.filter(({ mayRepeat }, index) => mayAct && mayRepeat && entries[index]?.hasFinished);
  return { entries, restarts, finished };
}
