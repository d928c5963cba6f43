import type { EventRecord } from '../../../lib/aws/store/events.ts';
import type { JobsRecord, RunRecord } from '../../../lib/cluster/jobs/records.ts';
import { SWARM_EVENT } from '../../../lib/cluster/swarm-events.ts';
import { clockTime, MINUTE, WRONG } from './calendar.ts';
import { type Ledger, type Run, SKEW, titleOf } from './ledger.ts';

/** After a message about a job, the next one of its type may wait this long. */
const QUIET = 360 * MINUTE;

interface Parts {
  readonly ledger: Ledger;
  /** True once the Swarm or the table has lost what it knew. */
  isMemoryLost(): boolean;
  report(rule: string, what: string): void;
}

type Verdict = Pick<RunRecord, 'due' | 'outcome' | 'exitCode'> & { readonly job: string };

interface Message {
  readonly type: string;
  readonly job: string;
  readonly outcome: string;
  readonly due: number | undefined;
  readonly count: number;
  readonly at: number;
}

/** People hear of failed and missed runs, once. Neither a message nor the record says what didn't happen. */
export class NewsRules {
  readonly #parts: Parts;
  readonly #messages: Message[] = [];
  readonly #judged = new Set<string>();
  /** The messages from this index on were sent since the table last lost the record. */
  #remembered = 0;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** All messages, oldest first, such as `Job Failed: report timed-out`, or `… skipped ×3`. */
  get messages(): readonly string[] {
    return this.#messages.map(
      ({ type, job, outcome, count }) => `${type}: ${job} ${outcome}${count > 1 ? ` ×${count}` : ''}`,
    );
  }

  recordWasLost(): void {
    this.#remembered = this.#messages.length;
  }

  stored({ jobs }: JobsRecord, events: readonly EventRecord[]): void {
    for (const { name: job, schedule, problem, runs } of jobs) {
      this.#parts.ledger.wasSeen(job, problem === undefined ? schedule?.expression : WRONG);
      for (const run of runs) {
        const key = `${job} ${run.due} ${run.outcome}`;
        if (!this.#judged.has(key)) this.#judge('record-is-true', { job, ...run });
        this.#judged.add(key);
      }
    }
    for (const event of events) this.#heard(event);
  }

  #heard({ at, notice }: EventRecord): void {
    if (notice?.job === undefined) return;
    const { ledger, report } = this.#parts;
    const { name: job, outcome, exitCode } = notice.job;
    const due = notice.job.due === undefined ? undefined : Date.parse(notice.job.due);
    const periods = ledger.periodsOf(job, 0, at);
    const earlier = this.#messages.slice(this.#remembered).filter((one) => one.job === job && one.due === due);
    const wrong = periods.filter(({ expression }) => expression === WRONG).length;
    if (earlier.length >= Math.max(1, due === undefined ? wrong : 0)) {
      report('no-doubled-message', `people hear again that ${job} is ${outcome}, due ${due && clockTime(due)}`);
    }
    this.#messages.push({ type: notice.type, job, outcome, due, count: notice.count ?? 1, at });
    if (periods.every(({ notifies }) => !notifies)) report('no-false-message', `people hear of ${job}, which opts out`);
    if (outcome !== 'invalid') this.#judge('no-false-message', { job, due: due ?? 0, outcome, exitCode });
    else if (wrong === 0) report('no-false-message', `people hear that ${job} is invalid`);
  }

  #judge(rule: string, verdict: Verdict): void {
    const { ledger, report } = this.#parts;
    const { job, due, outcome } = verdict;
    const runs = ledger.runsFor(job, due);
    if (!ledger.wasDue(job, due)) report(rule, `${titleOf(verdict)} is ${outcome}, but was never due`);
    else if (runs.length > 0 ? !runs.some((run) => this.#fits(verdict, run)) : NEED_A_RUN.includes(outcome)) {
      const { execution, service } = runs.at(-1) ?? {};
      const truth = `its task is ${service?.single?.state}, and its exit ${JSON.stringify(execution?.exit)}`;
      report(rule, `${titleOf(verdict)} is ${outcome}, but ${truth}`);
    }
  }

  #fits({ outcome, exitCode }: Verdict, run: Run): boolean {
    const { ledger, isMemoryLost } = this.#parts;
    const { execution, service } = run;
    const hasSucceeded = service.single?.state === 'complete';
    switch (outcome) {
      case 'starting':
        return true;
      case 'running':
        return execution !== undefined || run.isDisturbed;
      case 'succeeded':
        return execution?.exit?.code === 0;
      case 'failed':
        return execution?.exit !== undefined && execution.exit.code !== 0 && execution.exit.code === exitCode;
      case 'timed-out': {
        const endedAt = service.single?.exitCode === undefined ? Infinity : service.single.since;
        return endedAt >= service.createdAt + Math.min(...ledger.limitsOf(run)) - SKEW;
      }
      case 'lost':
        return !hasSucceeded || run.isDisturbed || isMemoryLost();
      case 'skipped':
      case 'missed':
        return execution === undefined || isMemoryLost();
    }
  }

  /** Reports a run of which people should have heard by this time. A job that is gone or quiet by then is excused. */
  expect(type: 'jobFailed' | 'jobMissed', run: Pick<Run, 'job' | 'due'>, by: number): void {
    const { ledger, report } = this.#parts;
    const { job, due } = run;
    const periods = ledger.periodsOf(job, due, by);
    const isRemoved =
      periods.some(({ serviceId }) => serviceId !== periods.at(-1)?.serviceId) || (periods.at(-1)?.until ?? 0) < by;
    if (isRemoved || periods.some(({ notifies }) => !notifies)) return;
    const isTold = this.#messages.some(
      (one) => one.job === job && one.type === SWARM_EVENT[type] && one.at > due - QUIET,
    );
    if (!isTold) report('no-missed-message', `people get no ${SWARM_EVENT[type]} for ${titleOf(run)}`);
  }

  /** Whether people have heard anything of the job since a due time, or shortly before it. */
  isTold({ job, due }: Pick<Run, 'job' | 'due'>): boolean {
    return this.#messages.some((one) => one.job === job && one.at > due - QUIET);
  }
}

const NEED_A_RUN: readonly Verdict['outcome'][] = ['running', 'succeeded', 'failed', 'timed-out'];
