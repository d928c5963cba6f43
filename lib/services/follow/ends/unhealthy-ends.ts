/**
 * A server exits with 0 when Docker stops it for its health check, so Swarm can't tell it from finished work. Only the
 * task's machine knows the difference.
 */

import { MINUTE } from '../../../base/time.ts';
import { askMachineAboutTask, TASKS_AT_ONCE } from '../../model/ask-machine.ts';
import type { DeployContext } from '../../model/tools.ts';
import type { ServiceState, TaskState } from '../../swarm/stack-state.ts';
import { listFailedTasks, type ProgressContext } from '../progress.ts';
import { seemsLost } from './lost-tasks.ts';

type Moment = Pick<ProgressContext, 'since' | 'now'>;
type Tools = Pick<DeployContext, 'clock' | 'person' | 'containers'>;

/** For this long after its end, a task of an earlier command is checked too, so that a repeated command also fails. */
const RECENT_MS = 15 * MINUTE;

/** Asks machines once about each ended task that Swarm may misjudge. Other tasks cost no request. */
export class UnhealthyEnds {
  readonly #tools: Tools;
  /** Whether Docker has stopped a task for its health check, by the task's ID. */
  readonly #verdicts = new Map<string, boolean>();

  constructor(tools: Tools) {
    this.#tools = tools;
  }

  /** Finds a task that fails the release, because Docker has stopped the task for its health check. */
  async find(service: ServiceState, moment: Moment): Promise<TaskState | undefined> {
    // Jobs and migrations are judged by their exit codes.
    if (service.mode === 'job' || service.runsOnce) return undefined;
    const suspects = [...listFinishedTasks(service, moment), ...listFailedReplacements(service, moment)];
    const unasked = suspects.filter(({ id }) => !this.#verdicts.has(id)).slice(0, TASKS_AT_ONCE);
    await Promise.all(unasked.map((task) => this.#ask(service, task)));
    return suspects.find(({ id }) => this.#verdicts.get(id));
  }

  /** A finished task counts as running, so this subtracts the finished tasks that `find` has shown to be unhealthy. */
  correctCount(service: ServiceState, moment: Moment): ServiceState {
    const stopped = listFinishedTasks(service, moment).filter(({ id }) => this.#verdicts.get(id));
    if (stopped.length === 0) return service;
    // The stopped tasks of a server with a port have not been counted in the first place.
    const live = service.tasks.filter(({ wanted, state }) => wanted && state === 'running');
    return { ...service, running: Math.max(live.length, service.running - stopped.length) };
  }

  async #ask({ name, check, endsByItself }: ServiceState, task: TaskState): Promise<void> {
    const facts = await askMachineAboutTask(this.#tools, task);
    this.#verdicts.set(task.id, facts?.wasUnhealthy === true);
    const countsAsFinished = endsByItself && task.state === 'complete';
    if (facts !== undefined || check === undefined || !countsAsFinished) return;
    // `restart` would refuse, because it needs the same answer to tell a server from finished work.
    const text =
      `a task of ${name} has exited with 0, but its machine can't be asked whether Docker has stopped the task for ` +
      `its health check. If ${name} is a server, set its deploy.restart_policy.condition to any, and deploy.`;
    this.#tools.person.tell({ kind: 'text', lead: 'warning: ', text });
  }
}

/** Lists the tasks that have exited with 0, and that Swarm doesn't restart. */
function listFinishedTasks(service: ServiceState, { since, now }: Moment): readonly TaskState[] {
  const { tasks, mode, desired, endsByItself } = service;
  const live = tasks.filter(({ wanted, state }) => wanted && state !== 'complete');
  // After scaling down, Swarm still lists the ended tasks of replicas that the service no longer needs.
  const hasAllReplicas = mode === 'replicated' && live.length >= desired;
  if (!endsByItself || hasAllReplicas) return [];
  const isNewestOfReplica = (task: TaskState) => tasks.find(({ slot }) => slot === task.slot) === task;
  return tasks
    .filter((task) => task.state === 'complete' && !task.isOutdated && isNewestOfReplica(task))
    .filter(({ changedAt }) => changedAt >= Math.min(since, now - RECENT_MS));
}

/** Lists the failed tasks that took over from an update's lost task. Swarm's update watches only its own tasks. */
function listFailedReplacements(service: ServiceState, { since }: Moment): readonly TaskState[] {
  if ((service.update?.startedAt ?? -Infinity) < since) return [];
  const current = service.tasks.filter(({ createdAt, isOutdated }) => createdAt >= since && !isOutdated);
  const failed = listFailedTasks(service, since).filter((task) => current.includes(task) && !seemsLost(task));
  return failed.filter((task) => {
    const previous = current.find(({ slot, createdAt }) => slot === task.slot && createdAt < task.createdAt);
    return previous !== undefined && !failed.includes(previous);
  });
}
