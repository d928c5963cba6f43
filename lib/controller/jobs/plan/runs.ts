import { age } from '../../../base/text/words.ts';
import { JOB_LIMITS } from '../../../cluster/jobs/limits.ts';
import { isOpen, type RunRecord } from '../../../cluster/jobs/records.ts';
import type { ListedRun } from '../../../cluster/seen/job-list.ts';
import { KILLED, NO_MEMORY } from '../../../cluster/services/symptoms.ts';
import { runName } from '../../../spec/jobs/run-name.ts';
import type { JobCommand } from './commands.ts';

/** What the planner knows besides the records. */
export interface JobPlanContext {
  /** Milliseconds since the epoch. */
  readonly now: number;
  /** False: no command can be sent, so the planner claims and stops nothing. */
  readonly mayAct: boolean;
  readonly isPaused: boolean;
  /** The manager that has listed the jobs. It gets the new claims. */
  readonly via: string;
  /** See `oldestStrayOf`. @default every machine has a node */
  readonly oldestStray?: number | undefined;
  /** By the name of a run: why Docker has refused its service. */
  readonly refusals: ReadonlyMap<string, string>;
}

/** A command that begins just before it expires has ended after this time. */
const LONGEST_COMMAND = 60_000;

/** Whether the run may still succeed. On a node that is down, it may until its time limit. */
function lasts({ phase, limitAt }: ListedRun, now: number): boolean {
  return phase !== 'over' && (phase !== 'cut-off' || now < limitAt);
}

/** Whether the last run, which has no exit code, may continue on a machine that the Swarm no longer lists. */
export function mayBeAstray(runs: readonly RunRecord[], { oldestStray = Infinity }: JobPlanContext): boolean {
  const { outcome, exitCode, startedAt = 0 } = runs.find((run) => run.startedAt !== undefined) ?? {};
  return (outcome === 'lost' || outcome === 'timed-out') && exitCode === undefined && oldestStray < startedAt;
}

/**
 * Brings the entries of a job up to date with the Swarm. A run without an entry gets one, for example after a lost table.
 * @returns the newest first
 */
export function followRuns(
  job: string,
  before: readonly RunRecord[],
  listed: readonly ListedRun[],
  moment: JobPlanContext,
): readonly RunRecord[] {
  const followed = before.map((entry) => {
    const run = listed.find(({ due }) => due === entry.due);
    if (run === undefined) return isOpen(entry) ? withoutService(job, entry, moment) : entry;
    return isOpen(entry) || entry.startedAt === undefined ? withService(entry, run, moment) : entry;
  });
  // A restored Swarm can bring back runs that have left the history.
  const oldest = before.length < JOB_LIMITS.history ? 0 : (before.at(-1)?.due ?? 0);
  const unknown = listed.filter(({ due }) => due > oldest && !before.some((entry) => entry.due === due));
  const adopted = unknown.map((run) => withService({ due: run.due, outcome: 'starting' }, run, moment));
  return [...followed, ...adopted].sort((a, b) => b.due - a.due);
}

function withoutService(job: string, entry: RunRecord, { now, refusals }: JobPlanContext): RunRecord {
  const { due, claim, startedAt } = entry;
  if (claim === undefined) return { due, outcome: 'lost', why: 'its service is gone', startedAt };
  const refusal = refusals.get(runName(job, due));
  if (refusal !== undefined) return { due, outcome: 'failed', why: `Docker refused it: ${refusal}` };
  if (now <= claim.at + JOB_LIMITS.start + LONGEST_COMMAND) return entry;
  return { due, outcome: 'missed', why: `no start on manager ${claim.via} was seen` };
}

function withService(entry: RunRecord, run: ListedRun, { now, mayAct }: JobPlanContext): RunRecord {
  const { due, createdAt: startedAt, phase, nodeId, limitAt } = run;
  if (!lasts(run, now)) return { due, startedAt, endedAt: run.endedAt, exitCode: run.exitCode, ...endOf(entry, run) };
  return {
    due,
    startedAt,
    outcome: phase === 'waiting' ? 'starting' : 'running',
    why: phase === 'cut-off' ? 'its machine is down' : nodeId === undefined ? 'it waits for a machine' : undefined,
    place: nodeId === undefined ? undefined : { nodeId, until: limitAt },
    stoppedAt: entry.stoppedAt ?? (mayAct && now >= limitAt ? now : undefined),
  };
}

function endOf(entry: RunRecord, run: ListedRun): Pick<RunRecord, 'outcome' | 'why'> {
  if (entry.stoppedAt !== undefined) {
    const limit = `its time limit of ${age(run.limitAt - run.createdAt)}`;
    const why = entry.outcome === 'starting' ? `it did not start within ${limit}` : `it reached ${limit}`;
    return { outcome: 'timed-out', why };
  }
  switch (run.end) {
    case 'complete':
      return { outcome: 'succeeded' };
    case 'failed':
      if (run.exitCode === KILLED) return { outcome: 'failed', why: `it exited with ${KILLED}: ${NO_MEMORY}` };
      return { outcome: 'failed', why: run.exitCode ? `it exited with ${run.exitCode}` : 'its container failed' };
    case 'rejected':
      return { outcome: 'failed', why: 'its machine rejected it; check its image, mounts and constraints' };
    case 'lost':
      return { outcome: 'lost', why: run.isCancelled ? 'it was scaled to 0' : 'its machine was drained or lost' };
    case undefined:
      return { outcome: 'lost', why: 'its machine was still down at its time limit' };
  }
}

/** Ends the runs that must not continue. */
export function endings(entries: readonly RunRecord[], listed: readonly ListedRun[], now: number): JobCommand[] {
  return listed.flatMap(({ name: run, due, phase, nodeId, graceSeconds, isCancelled }): JobCommand[] => {
    if (phase === 'over' || isCancelled) return [];
    const entry = entries.find((one) => one.due === due);
    // The run has ended for us. Its node is still down, or a restored Swarm doesn't know of the end.
    if (entry === undefined || !isOpen(entry)) return [{ step: 'cancel', run }];
    if (entry.stoppedAt === undefined) return [];
    const isPatient = now < entry.stoppedAt + graceSeconds * 1000 + JOB_LIMITS.stop;
    const canStop = phase === 'running' && nodeId !== undefined && isPatient;
    return [canStop ? { step: 'stop', run, nodeId, graceSeconds } : { step: 'cancel', run }];
  });
}

/**
 * Removes the services of old runs. The newest stays as long as the job, because it tells what has run if the table is lost.
 * @param isWanted false if the job's service is gone
 */
export function removals(entries: readonly RunRecord[], listed: readonly ListedRun[], isWanted: boolean): JobCommand[] {
  const ended = listed
    .filter(({ phase }) => phase === 'over')
    .filter(({ due }) => !entries.some((entry) => entry.due === due && isOpen(entry)))
    .sort((a, b) => b.due - a.due);
  const failed = entries.find(({ outcome }) => outcome === 'failed' || outcome === 'timed-out');
  const old = isWanted ? ended.slice(JOB_LIMITS.kept).filter(({ due }) => due !== failed?.due) : ended;
  return old.map(({ name }) => ({ step: 'remove', run: name }));
}
