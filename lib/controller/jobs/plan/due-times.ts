import { JOB_LIMITS } from '../../../cluster/jobs/limits.ts';
import { isOpen, type JobRecord, type RunRecord } from '../../../cluster/jobs/records.ts';
import type { JobTemplate } from '../../../cluster/seen/job-list.ts';
import { dueTimes, type Schedule } from '../../../spec/jobs/schedule.ts';
import type { JobPlanContext } from './runs.ts';

/** After a long outage, the planner counts this many due times, and then those that it could still make up. */
const MOST_COUNTED = 100;

/** The time after which the schedule's due times are still to be decided. */
export function beginningOf(
  before: JobRecord | undefined,
  template: JobTemplate,
  schedule: Schedule,
  now: number,
): number {
  const { expression, timezone } = before?.schedule ?? {};
  const isKnown = expression === schedule.expression && timezone === schedule.timezone;
  // A new schedule begins with its deployment.
  return Math.max(before?.decidedUntil ?? 0, Math.min(now, isKnown ? template.createdAt : template.changedAt));
}

export interface DecidedDueTimes {
  /** One for each due time that is decided now, the oldest first. The last one may be a claim. */
  readonly entries: readonly RunRecord[];
  /** True if a due time only waits for a run that started late. */
  readonly isBehind: boolean;
}

/**
 * Decides the due times since `after`, in their order.
 * @param job `isBusy`: the Swarm has a run that lasts. `isForgotten`: its due times may have run, so none is made up.
 */
export function decideDueTimes(
  job: {
    readonly schedule: Schedule;
    readonly after: number;
    readonly runs: readonly RunRecord[];
    readonly isBusy: boolean;
    readonly isForgotten: boolean;
  },
  { now, mayAct, isPaused, via }: JobPlanContext,
): DecidedDueTimes {
  const { schedule, after, runs, isBusy, isForgotten } = job;
  const pending = pendingTimes(schedule, after, now);
  const last = runs.find(({ startedAt }) => startedAt !== undefined);
  const isClaimed = runs.some(({ claim }) => claim !== undefined);
  // A run that we have started late may end that much later, without the next one being skipped.
  const allowance = Math.max(0, Math.min(JOB_LIMITS.lateness, (last?.startedAt ?? 0) - (last?.due ?? 0)));
  const busyUntil = isBusy ? now : (last?.endedAt ?? 0);
  const skipped = pending.filter((due) => busyUntil > due + allowance);
  const rest = pending.slice(skipped.length);
  const isLate = now - (rest[0] ?? now) > JOB_LIMITS.lateness;
  const isMadeUp = (due: number) => !isLate || (due === rest.at(-1) && now - due <= JOB_LIMITS.makeUp);
  const missed = rest.filter((due) => isForgotten || !isMadeUp(due));
  const [next, ...later] = rest.slice(missed.length);
  const starts = next !== undefined && mayAct && !isBusy && !runs.some(isOpen);
  const why = isPaused
    ? 'the controller was paused'
    : isClaimed
      ? 'the start of the run before it was not seen'
      : isForgotten
        ? 'the controller had no record of the job'
        : 'the controller or the Swarm was not available';
  return {
    entries: [
      ...skipped.map((due): RunRecord => ({ due, outcome: 'skipped', why: 'the run before it had not ended' })),
      ...missed.map((due): RunRecord => ({ due, outcome: 'missed', why })),
      ...(starts ? [{ due: next, outcome: 'starting', claim: { via, at: now } } as const] : []),
    ],
    isBehind: starts && later.length > 0,
  };
}

function pendingTimes(schedule: Schedule, after: number, now: number): readonly number[] {
  const times: number[] = [];
  const recent = now - JOB_LIMITS.makeUp - 1;
  for (const due of dueTimes(schedule, after)) {
    if (due > now) break;
    times.push(due);
    if (times.length >= MOST_COUNTED && due < recent) return [...times, ...pendingTimes(schedule, recent, now)];
  }
  return times;
}

/** Adds an entry to the history. Due times that are left out for one reason share an entry, so they displace no runs. */
export function withEntry(runs: readonly RunRecord[], entry: RunRecord): readonly RunRecord[] {
  const [newest, ...older] = runs;
  if (isOpen(entry) || newest?.outcome !== entry.outcome || newest.why !== entry.why) return [entry, ...runs];
  return [{ ...entry, count: (newest.count ?? 1) + 1 }, ...older];
}
