/** Decides which unregistered tasks restart, and which need a person. */
import { HOUR, MINUTE, type Timestamp } from '../../base/time.ts';
import type { UnregisteredTask } from '../../cluster/services/unregistered.ts';

/** A task that a manager lists as running. */
export interface RunningTask extends Pick<UnregisteredTask, 'id' | 'service' | 'slot'> {
  readonly nodeId: string;
  /** How many tasks of its service run. */
  readonly running: number;
  /**
   * How the task may restart: its machine may `stop` it, or a manager may `force` its service's update. `wait` means
   * that an update or a release must end first.
   */
  readonly cure: 'stop' | 'force' | 'wait' | 'none';
  /** The task's grace period, in seconds. */
  readonly grace: number;
  /** False if its service has the label `everswarm.notify=false`. */
  readonly isWatched: boolean;
}

export interface MachineTasks {
  readonly instanceId: string;
  readonly taskIds: readonly string[];
}

/**
 * What a task's own machine says about it. `unneeded` is a worker, or a server behind a host port. `old` and `has-data`
 * are unregistered servers that must not restart.
 */
export type TaskRegistration = 'registered' | 'unneeded' | 'starting' | 'unregistered' | 'old' | 'has-data';

export interface RegistrationsSeen {
  readonly running: readonly RunningTask[];
  /** By task ID. A task without a verdict is unknown. */
  readonly verdicts: ReadonlyMap<string, TaskRegistration>;
  /** False while the controller is paused, or has lost its lock. */
  readonly mayAct: boolean;
  readonly now: Timestamp;
}

/** A further election can hit a replica's next task too. But after this many restarts, the cause is another one. */
const MAX_RESTARTS = 3;
/** If a task still gets no requests after this time, people must not rely on the controller any longer. */
const RESTART_TIMEOUT = 10 * MINUTE;
/** The record must fit into one DynamoDB item. */
const MAX_ENTRIES = 600;

const replicaOf = ({ service, slot }: Pick<RunningTask, 'service' | 'slot'>) => `${service}.${slot}`;

/** Returns the entries to store, and the tasks to restart afterwards. */
export function planRegistrations(before: readonly UnregisteredTask[], seen: RegistrationsSeen) {
  const { running, verdicts, now } = seen;
  const judged = running.flatMap((task) => judgeTask(task, before, seen) ?? []);
  const runningIds = new Set(running.map(({ id }) => id));
  const judgedReplicas = new Set(running.filter(({ id }) => verdicts.has(id)).map(replicaOf));
  const awaitingSuccessor = before
    .filter((entry) => !runningIds.has(entry.id) && !judgedReplicas.has(replicaOf(entry)))
    .filter(({ restarted }) => restarted !== undefined && now - restarted.at < HOUR)
    .map((entry): UnregisteredTask => ({ ...entry, state: 'replaced' }));
  return {
    entries: [...judged.map(({ entry }) => entry), ...awaitingSuccessor].slice(0, MAX_ENTRIES),
    restarts: judged.flatMap(({ restart }) => restart ?? []),
  };
}

function judgeTask(
  task: RunningTask,
  before: readonly UnregisteredTask[],
  { verdicts, mayAct, now }: RegistrationsSeen,
): { readonly entry: UnregisteredTask; readonly restart?: RunningTask } | undefined {
  const { id, service, slot, cure } = task;
  const own = before.find((entry) => entry.id === id);
  const verdict = verdicts.get(id);
  if (verdict === undefined) return own && { entry: own };
  if (verdict === 'registered' || verdict === 'unneeded') return undefined;

  // Restarts count for each replica, so that a lying worker can't use up those of other machines (Safety 17).
  const { restarts = 0, restarted } = own ?? before.find((entry) => replicaOf(entry) === replicaOf(task)) ?? {};
  const known = { ...own, id, service, slot, restarts, restarted };
  if (verdict === 'starting') return { entry: { ...known, state: 'starting' } };
  const since = own?.since ?? now;
  if (verdict === 'has-data') return { entry: { ...known, since, state: 'has-data' } };

  // The command for a restart may have been lost. Repeating it is safe, because it names the task.
  const isRetry = restarted?.id === id;
  const mayRestart = verdict === 'unregistered' && cure !== 'none' && (isRetry || restarts < MAX_RESTARTS);
  const state = mayRestart && now - since < RESTART_TIMEOUT ? 'restarting' : 'needs-person';
  const entry = { ...known, since, state } as const;
  if (!mayRestart || !mayAct || cure === 'wait') return { entry };
  return { entry: isRetry ? entry : { ...entry, restarts: restarts + 1, restarted: { id, at: now } }, restart: task };
}
