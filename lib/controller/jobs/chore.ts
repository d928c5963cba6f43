import type { CommandRunner } from '../../aws/ssm/run-command.ts';
import type { Store } from '../../aws/store/store.ts';
import type { Clock } from '../../base/clock.ts';
import { oldestStrayOf } from '../../cluster/jobs/places.ts';
import type { JobsRecord } from '../../cluster/jobs/records.ts';
import type { Records } from '../../cluster/records.ts';
import type { JobList } from '../../cluster/seen/job-list.ts';
import type { Sighting } from '../../cluster/seen/observation.ts';
import { canonicalJson } from '../../spec/canonical-json.ts';
import type { Chore, ChoreContext } from '../loop/chores.ts';
import { type JobBatch, type JobBatchResult, sendJobBatch } from './act.ts';
import { jobEventOf } from './events.ts';
import { listJobs } from './observe.ts';
import type { JobCommand } from './plan/commands.ts';
import { type JobsPlan, planJobs } from './plan/jobs.ts';

export interface JobChoreOptions {
  readonly store: Pick<Store, 'putRevised'>;
  readonly clock: Clock;
  readonly correlationId?: string | undefined;
  list(via: string, signal: AbortSignal): Promise<Sighting<JobList>>;
  readonly plan: typeof planJobs;
  send(batch: JobBatch): Promise<JobBatchResult>;
  /** New events wait in the table. @default the next pass sends them */
  onEvents?(): void;
}

/** The options with which the chore asks and commands real machines. */
export function jobChoreOptions(
  parts: Omit<JobChoreOptions, 'list' | 'plan' | 'send'> & { readonly runner: CommandRunner },
): JobChoreOptions {
  const { runner, ...others } = parts;
  return {
    ...others,
    list: (via, signal) => listJobs(runner, via, signal),
    plan: planJobs,
    send: (batch) => sendJobBatch(runner, parts.clock, batch),
  };
}

/** Milliseconds after which a short run has ended, so that a second due time can follow it. */
const CATCH_UP_AFTER = 10_000;
/** Milliseconds after which a list decides no due time. Schedules may have changed while Lambda froze the function. */
const LIST_LASTS = 30_000;
/** Runs in one command. The next check takes the rest. */
const MOST_IN_BATCH = 100;

/**
 * Starts the runs of jobs, ends them, and records how they went.
 * Why: docs/decisions/0025-a-run-is-claimed-for-one-manager.md
 */
export class JobChore implements Chore {
  readonly follows = 'clock';
  readonly #options: JobChoreOptions;

  constructor(options: JobChoreOptions) {
    this.#options = options;
  }

  hasRecord({ jobs }: Records): boolean {
    return jobs !== undefined && jobs.jobs.length > 0;
  }

  async run(context: ChoreContext): Promise<void> {
    let round = await this.#round(context.cluster.records.jobs ?? { revision: 0, jobs: [] }, new Map(), context);
    const failures = [...(round?.failures ?? [])];
    if (round !== undefined && (round.isBehind || round.refusals.size > 0)) {
      if (round.isBehind) await this.#options.clock.sleep(CATCH_UP_AFTER, context.signal);
      round = await this.#round(round.record, round.refusals, context);
      failures.push(...(round?.failures ?? []));
    }
    if (failures.length > 0) throw new JobsError('JobCommandFailed', failures.join('; '));
  }

  /** Lists, plans, stores and commands. @returns `undefined` if another controller has written first */
  async #round(before: JobsRecord, refusals: ReadonlyMap<string, string>, context: ChoreContext) {
    const { cluster, via, signal } = context;
    const askedAt = this.#options.clock.monotonic();
    const listed = await this.#options.list(via, signal);
    if (!listed.seen) throw new JobsError('JobsUnknown', listed.reason);
    const mayAct = await context.mayAct();
    if (signal.aborted) return undefined;
    if (this.#options.clock.monotonic() - askedAt > LIST_LASTS)
      throw new JobsError('JobsUnknown', 'the list is too old');
    const [now, isPaused] = [this.#options.clock.now(), cluster.records.pause !== undefined];
    const moment = { now, mayAct, isPaused, via, refusals, oldestStray: oldestStrayOf(cluster) };
    const plan = this.#options.plan(before.jobs, { ...moment, list: listed.value });
    const record = await this.#store(before, plan, now);
    if (record === undefined) return undefined;
    const results = await this.#command(plan.commands, context);
    return {
      record,
      isBehind: plan.isBehind,
      refusals: new Map(results.flatMap((result) => [...result.refusals])),
      failures: results.flatMap(({ failure }) => failure ?? []),
    };
  }

  async #store(before: JobsRecord, { jobs, messages }: JobsPlan, now: number): Promise<JobsRecord | undefined> {
    if (messages.length === 0 && canonicalJson(jobs) === canonicalJson(before.jobs)) return before;
    const { store, correlationId, onEvents } = this.#options;
    const record = { revision: before.revision + 1, jobs };
    const events = messages.map((message) => ({ ...jobEventOf(message, now), correlationId }));
    if (!(await store.putRevised('jobs', record, events))) return undefined;
    if (events.length > 0) onEvents?.();
    return record;
  }

  /** A machine gets one command at a time, so that its agent has a worker left for repairs. Starts come first. */
  async #command(commands: readonly JobCommand[], context: ChoreContext): Promise<readonly JobBatchResult[]> {
    const { cluster, via, signal, mayAct } = context;
    const machineOf = (one: JobCommand) =>
      one.step === 'start' ? one.via : one.step === 'stop' ? cluster.swarm.machines.get(one.nodeId) : via;
    const results: JobBatchResult[] = [];
    const unstopped: JobCommand[] = [];
    const commandOne = async ([instanceId, own]: [string | undefined, readonly JobCommand[]]) => {
      for (const step of ['start', 'stop', 'cancel', 'remove']) {
        const [first, ...others] = own.filter((one) => one.step === step).slice(0, MOST_IN_BATCH);
        if (instanceId === undefined || first === undefined || !(await mayAct())) continue;
        const result = await this.#options.send({ instanceId, commands: [first, ...others], signal });
        results.push(result);
        if (step === 'stop' && result.isReported) unstopped.push(first, ...others);
      }
    };
    await Promise.all([...Map.groupBy(commands, machineOf)].map(commandOne));
    // An engine whose API hangs may still obey the Swarm.
    await commandOne([via, unstopped.map(({ run }) => ({ step: 'cancel', run }))]);
    return results;
  }
}

class JobsError extends Error {
  override readonly name = 'JobsError';
  readonly code: 'JobsUnknown' | 'JobCommandFailed';

  constructor(code: JobsError['code'], message: string) {
    super(message);
    this.code = code;
  }
}
