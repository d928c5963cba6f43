import { hash } from 'node:crypto';
import { z } from 'zod';
import type { Clock } from '../../../../lib/base/clock.ts';

const WAIT = z.object({
  milliseconds: z.number(),
  after: z.object({ clock: z.number(), fingerprint: z.string() }).optional(),
  withStarts: z.boolean(),
});
const TASK = z.object({ id: z.string(), state: z.string(), desired: z.string(), error: z.string().nullish() });
const STATE = z.object({
  clock: z.number().default(0),
  services: z.array(
    z.object({ Spec: z.unknown(), UpdateStatus: z.object({ State: z.string().optional() }).nullish() }),
  ),
  tasks: z.array(TASK).default([]),
});
type Task = z.output<typeof TASK>;

/** The tests' Swarms change only once a second. */
const PAUSE_MS = 1_000;
const COMING_STATES = ['new', 'pending', 'assigned', 'accepted', 'preparing', 'ready', 'starting'];

const isWanted = ({ desired }: Task) => ['ready', 'running', 'complete'].includes(desired);
const isComing = (task: Task) => isWanted(task) && COMING_STATES.includes(task.state) && !task.error;

function isVisible(task: Task, withStarts: boolean): boolean {
  if (isComing(task)) return withStarts && task.state === 'starting';
  return isWanted(task) || !['running', 'shutdown'].includes(task.state);
}

interface WatchedManager {
  readonly clock: Pick<Clock, 'sleep'>;
  read(): unknown;
  isOpen(): boolean;
}

/** Stands for `templates/everswarm/session/watch.py`, which `fewer-commands.test.ts` tests. */
export async function watchState(wait: unknown, { clock, read, isOpen }: WatchedManager): Promise<unknown> {
  const { milliseconds, after, withStarts } = WAIT.parse(wait);
  let previous = after;
  let left: number | undefined;
  for (;;) {
    const answer = read();
    const { data: state } = STATE.safeParse(answer);
    if (state === undefined) return answer;
    const tasks = state.tasks.filter((task) => isVisible(task, withStarts)).map(({ desired: _, ...task }) => task);
    const fingerprint = hash('sha256', JSON.stringify([state.services, tasks]));
    if (state.tasks.some(isComing)) previous ??= { clock: state.clock, fingerprint };
    left ??= milliseconds - Math.max(0, state.clock - (previous ?? state).clock);
    if (fingerprint !== previous?.fingerprint || left <= 0 || !isOpen()) return { ...Object(answer), fingerprint };
    await clock.sleep(Math.min(PAUSE_MS, left));
    left -= PAUSE_MS;
  }
}
