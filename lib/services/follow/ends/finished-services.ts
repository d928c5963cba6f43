/**
 * Compose leaves a service without `restart` alone when it exits with 0, but Swarm repeats it after five seconds. So the
 * first release of such a service watches for that exit, and scales the service to 0 in time. The policy `on-failure`
 * would need no watching, but would leave a worker down that exits with 0 on a later day.
 */

import { SECOND, type Timestamp } from '../../../base/time.ts';
import type { StartOrder } from '../../compose/results.ts';
import { nameOf } from '../../docker/service-spec.ts';
import { askMachineAboutTask } from '../../model/ask-machine.ts';
import { listWrittenServiceChanges, type StackPlan } from '../../model/stack-plan.ts';
import type { DeployContext } from '../../model/tools.ts';
import { readState, writeService } from '../../swarm/manager.ts';
import { isTransientSessionError } from '../../swarm/session.ts';
import { describeFinishedService, markAsFinished } from '../../swarm/specs/condition.ts';
import type { ServiceState } from '../../swarm/stack-state.ts';

type Tools = Pick<DeployContext, 'clock' | 'person' | 'containers' | 'session'>;

/** How long a release waits for a new service that is likely to end. The service may be a server after all. */
const LIKELY_END_MS = 30 * SECOND;

export class FinishedServices {
  readonly #tools: Tools;
  readonly #stack: string;
  /** The new services that may still end, by their full names. */
  readonly #watched = new Map<string, { readonly name: string; readonly isLikely: boolean }>();

  constructor(tools: Tools, plan: StackPlan, mayEnd: StartOrder['mayEnd']) {
    this.#tools = tools;
    this.#stack = plan.stack;
    for (const { name, verb } of listWrittenServiceChanges(plan)) {
      const chance = verb === 'add' ? mayEnd?.get(name) : undefined;
      if (chance !== undefined) this.#watched.set(`${plan.stack}_${name}`, { name, isLikely: chance === 'likely' });
    }
  }

  /** Whether the release should wait a little longer, because this service runs, but is likely to end. */
  isAwaited({ name, tasks }: ServiceState, now: Timestamp): boolean {
    if (this.#watched.get(name)?.isLikely !== true) return false;
    return tasks.some(({ state, changedAt }) => state === 'running' && now - changedAt < LIKELY_END_MS);
  }

  /** Scales each watched service to 0 whose task has finished. @returns whether the stack must be read again */
  async stop(services: readonly ServiceState[]): Promise<boolean> {
    const finished = [];
    for (const service of services) if (await this.#hasFinished(service)) finished.push(service.name);
    if (finished.length === 0) return false;

    const { session, person } = this.#tools;
    try {
      // The services are read again, because Docker updates a service only with its spec and its version number.
      for (const stored of (await readState(session, this.#stack)).services) {
        const watched = this.#watched.get(nameOf(stored));
        if (watched === undefined || !finished.includes(nameOf(stored))) continue;
        await writeService(session, stored, markAsFinished(stored.Spec));
        this.#watched.delete(nameOf(stored));
        person.tell({ kind: 'text', lead: 'note: ', text: describeFinishedService(watched.name) });
      }
      return true;
    } catch (error) {
      // The next reading of the stack leads to another try.
      if (isTransientSessionError(error)) return false;
      throw error;
    }
  }

  async #hasFinished({ name, tasks, check }: ServiceState): Promise<boolean> {
    if (!this.#watched.has(name)) return false;
    // If Swarm has started the service again already, that run isn't cut off in the middle of its work.
    const last = tasks.find(({ state }) => ['starting', 'running', 'complete', 'failed'].includes(state));
    if (last?.state !== 'complete' || last.wasInterrupted) return false;
    // A server also exits with 0 when Docker stops it for its health check. Its machine is asked only if the task
    // has lived long enough for that, because the answer takes a part of Swarm's five seconds.
    const mayBeUnhealthy = check !== undefined && last.changedAt - last.createdAt >= check.interval;
    if (!mayBeUnhealthy || (await askMachineAboutTask(this.#tools, last))?.wasUnhealthy !== true) return true;
    this.#watched.delete(name);
    return false;
  }
}
