import type { Execution } from '../../../lab/machines/simulated/swarm/executions.ts';
import type { SwarmState } from '../../../lab/machines/simulated/swarm/log.ts';
import type { World as SwarmWorld } from '../../../lab/machines/simulated/swarm/world.ts';
import type { Instance } from '../../../lab/region/ec2/model.ts';
import type { Store } from '../../../lib/aws/store/store.ts';
import type { JobsRecord } from '../../../lib/cluster/jobs/records.ts';
import type { Coverage } from '../coverage.ts';
import type { Restores } from '../restore.ts';
import type { Timeline } from '../timeline.ts';
import type { Truth } from '../truth.ts';
import { isDue, MINUTE, minutesBetween } from './calendar.ts';
import { Ledger, type Run, SKEW, titleOf } from './ledger.ts';
import { NewsRules } from './news-rules.ts';

/** Without faults, a run starts and ends at most this late. The controller wakes each minute. */
const PROMPTLY = 90_000;
/** Without faults, people hear of a run within this time. */
const TOLD_WITHIN = 4 * MINUTE;
/** For so long after a pause has begun, a command from before it may still arrive. */
const LATE_COMMANDS = 4 * MINUTE;
/** The last three, the last failed one, the present one, and those whose start may still come again. */
const MOST_SERVICES = 10;

/** How long after the planned drain of a machine its services may still be paused. */
const PLANNED_PAUSE = 5 * MINUTE;

/** The names under which a campaign counts. */
export const JOB_COUNTS = { runs: 'jobs runs', doubled: 'jobs doubled' } as const;

interface Parts {
  readonly swarm: SwarmWorld;
  readonly truth: Truth;
  readonly timeline: Timeline;
  readonly coverage: Coverage;
  readonly restores: Pick<Restores, 'takenAt'>;
  report(rule: string, what: string): void;
}

/** The rules for jobs on a schedule. They judge by the containers that really ran. */
export class JobRules {
  readonly ledger = new Ledger();
  readonly news: NewsRules;
  /** Since when an operator has paused the controller. */
  pausedAt: number | undefined;
  /** How many commands and writes the controller has made for jobs. */
  calls = 0;
  readonly #parts: Parts;
  readonly #live = new Set<Run>();
  /** The full minutes that may lie in the pause of a planned replacement. */
  readonly #plannedMinutes = new Set<number>();
  #started = 0;
  #recordLostAt: number | undefined;
  #last: SwarmState | undefined;

  constructor(parts: Parts) {
    this.#parts = parts;
    const isMemoryLost = () => this.#isRestored || this.#recordLostAt !== undefined;
    this.news = new NewsRules({ ledger: this.ledger, isMemoryLost, report: parts.report });
  }

  get #isRestored(): boolean {
    return this.#parts.restores.takenAt !== undefined;
  }

  recordWasLost(): void {
    this.#recordLostAt = this.#parts.swarm.clock.now();
    for (const period of this.ledger.periods) period.isSeen = false;
    this.news.recordWasLost();
  }

  watch(store: Store): Store {
    return {
      ...store,
      putRevised: async (kind, record, events) => {
        const isStored = await store.putRevised(kind, record, events);
        if (!isOfJobs(record)) return isStored;
        this.#count('writes their record');
        if (isStored) this.news.stored(record, events);
        return isStored;
      },
    };
  }

  /** A call is about to take effect. */
  called({ input }: { readonly input: object }): void {
    const document = /-(jobs|job-runs)-[0-9a-f]{12}$/.exec(String(Reflect.get(input, 'DocumentName')))?.[1];
    if (document !== undefined) this.#count(`sends ${document}`);
  }

  #count(what: string): void {
    this.calls += 1;
    if (this.ledger.periods.length === 0) this.#parts.report('no-call-without-jobs', `without jobs, it ${what}`);
  }

  /** Must run after each change in the Swarm. */
  swarmChanged(): void {
    const { truth, swarm } = this.#parts;
    const state = truth.state();
    if (state !== undefined && state !== this.#last) this.ledger.see(state, swarm.clock.now());
    this.#last = state;
    this.#notePlannedPause();
    for (const run of this.#live) if (run.execution?.exit !== undefined) this.#ended(run, run.execution);
    if (swarm.executions.size === this.#started) return;
    for (const execution of [...swarm.executions.values()].slice(this.#started)) this.#began(execution);
    this.#started = swarm.executions.size;
  }

  #notePlannedPause(): void {
    const { truth, swarm } = this.#parts;
    if (this.ledger.periods.length === 0 || !truth.live().some((one) => this.#isBeingReplaced(one))) return;
    const now = swarm.clock.now();
    for (const minute of minutesBetween(now - MINUTE, now + PLANNED_PAUSE)) this.#plannedMinutes.add(minute);
  }

  /** The only manager may be replaced without a drain. */
  #isBeingReplaced(instance: Instance): boolean {
    const { truth } = this.#parts;
    const node = truth.state()?.nodes.get(truth.engine(instance.id)?.disk.swarm?.nodeId ?? '');
    const isOnlyManager = node?.role === 'manager' && truth.managerIds().length === 1;
    return (node?.availability === 'drain' || isOnlyManager) && truth.isOutdated(instance);
  }

  /** One later run makes up for all that fall due during a planned replacement, so those are not missed. */
  #isMadeUp(job: string, due: number): boolean {
    const hasLaterRun = this.ledger.runs.some((run) => run.job === job && run.due > due && run.execution !== undefined);
    return this.#plannedMinutes.has(due) && hasLaterRun;
  }

  #began(execution: Execution): void {
    const { coverage, timeline, report } = this.#parts;
    const run = this.ledger.runOf(execution.service);
    if (run === undefined) return;
    const { job, due, service } = run;
    const title = titleOf(run);
    timeline.add('state', `${title} starts on ${execution.engine.instanceId}`);
    coverage.count(JOB_COUNTS.runs);
    if (this.ledger.runsFor(job, due).some((one) => one.execution !== undefined)) {
      coverage.count(JOB_COUNTS.doubled);
      report('due-time-runs-once', `${title} starts again`);
    }
    if (!this.ledger.wasDue(job, due)) report('runs-only-when-due', `${title} starts, but was never due`);
    if (execution.startedAt < due - SKEW) report('runs-only-when-due', `${title} starts too early`);
    const other = [...this.#live].find((one) => one.job === job);
    if (other !== undefined) report('runs-do-not-overlap', `${title} starts during ${titleOf(other)}`);
    if (service.createdAt > (this.pausedAt ?? Infinity) + LATE_COMMANDS) {
      report('pause-stops-runs', `${title} starts while the controller is paused`);
    }
    run.execution = execution;
    this.#live.add(run);
  }

  #ended(run: Run, { exit, engine }: Execution): void {
    const { timeline, report } = this.#parts;
    this.#live.delete(run);
    timeline.add('state', `${titleOf(run)} ends with ${exit?.code} (${exit?.cause})`);
    if (exit?.cause !== 'stopped' || run.isDisturbed || this.#isRestored || engine.local !== 'active') return;
    const early = run.service.createdAt + Math.min(...this.ledger.limitsOf(run)) - exit.at;
    if (early > SKEW) report('no-run-is-ended-early', `${titleOf(run)} is ended ${early} ms before its time limit`);
  }

  /** Reports what is overdue. @param since the cluster has been whole, without faults and not paused, since this time */
  checkDue(since: number): void {
    const { swarm, report } = this.#parts;
    const now = swarm.clock.now();
    for (const run of this.#live) {
      const limitAt = Math.max(since, run.service.createdAt + Math.max(...this.ledger.limitsOf(run)));
      if (now > limitAt + PROMPTLY) report('time-limit-holds', `${titleOf(run)} lasts beyond its time limit`);
    }
    for (const { job, expression, from, until } of this.ledger.periods) {
      const dues = minutesBetween(Math.max(since, from + SKEW), Math.min(now, until - SKEW) - PROMPTLY);
      for (const due of dues) if (isDue(expression, due)) this.#expectRun(job, due);
    }
    const kept = Map.groupBy(
      this.ledger.runs.filter(({ isRemoved }) => !isRemoved),
      ({ job }) => job,
    );
    for (const [job, { length }] of kept) {
      if (length > MOST_SERVICES) report('old-runs-are-removed', `${job} has ${length} services of runs`);
    }
  }

  /** Only an earlier run that lasts is an excuse. The controller may see its end some seconds late. */
  #expectRun(job: string, due: number): void {
    const own = this.ledger.runs.filter((run) => run.job === job && run.execution !== undefined);
    if (own.some((run) => run.due === due || (run.due < due && (run.execution?.exit?.at ?? Infinity) > due - 5_000)))
      return;
    this.#parts.report('each-due-time-runs', `${titleOf({ job, due })} has not started`);
  }

  /** Reports failed and missed runs of which people have not heard. Call it after some calm minutes. */
  checkTold(): void {
    const { swarm, report } = this.#parts;
    const until = swarm.clock.now() - TOLD_WITHIN;
    // Without its record, the controller can't know what it has missed.
    const since = (this.#recordLostAt ?? -Infinity) + MINUTE;
    for (const run of this.ledger.runs) {
      const { at = Infinity, code } = run.execution?.exit ?? {};
      if (at < until && code !== 0 && run.due > since && !this.#isRestored)
        this.news.expect('jobFailed', run, at + TOLD_WITHIN);
    }
    for (const { job, expression, notifies, knowableFrom, until: end } of this.ledger.periods) {
      // Nor can it know of a schedule that came and went while it could not look.
      if (!notifies || end < Infinity) continue;
      for (const due of minutesBetween(Math.max(knowableFrom, since) + SKEW, until)) {
        if (!isDue(expression, due) || this.ledger.runsFor(job, due).some(({ execution }) => execution)) continue;
        if (!this.news.isTold({ job, due }) && !this.#isMadeUp(job, due))
          report('no-missed-message', `people don't hear that ${titleOf({ job, due })} never started`);
      }
    }
  }
}

function isOfJobs(record: object): record is JobsRecord {
  return 'jobs' in record;
}
