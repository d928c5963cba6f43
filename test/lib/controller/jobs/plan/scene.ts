import type { JobRecord } from '../../../../../lib/cluster/jobs/records.ts';
import type { JobList, JobTemplate, ListedRun } from '../../../../../lib/cluster/seen/job-list.ts';
import type { JobCommand } from '../../../../../lib/controller/jobs/plan/commands.ts';
import { type JobsInput, type JobsPlan, planJobs } from '../../../../../lib/controller/jobs/plan/jobs.ts';
import type { JobMessage } from '../../../../../lib/controller/jobs/plan/when-to-notify.ts';
import { parseRunDueTime } from '../../../../../lib/spec/jobs/run-name.ts';

export const MIDNIGHT = Date.parse('2026-06-01T00:00Z');

/** A time, in minutes after midnight. */
export const at = (minutes: number) => MIDNIGHT + Math.round(minutes * 60_000);

export function template(schedule: string, more: Partial<JobTemplate> = {}): JobTemplate {
  const labels = { 'everswarm.schedule': schedule };
  return { name: 'report', labels, createdAt: at(0), changedAt: at(0), isIdle: true, notifies: true, ...more };
}

/** A Swarm that does what the planner commands, and keeps no promise of its own. Times are minutes after midnight. */
export class Scene {
  templates: JobTemplate[];
  runs: ListedRun[] = [];
  records: readonly JobRecord[] = [];
  /** How long a run takes, and how it ends. */
  minutes = 0.1;
  exitCode = 0;
  readonly started: number[] = [];
  readonly messages: JobMessage[] = [];

  constructor(schedule: string) {
    this.templates = [template(schedule)];
  }

  list(now: number): JobList {
    this.runs = this.runs.map((run) => {
      const endedAt = run.createdAt + this.minutes * 60_000;
      if (run.phase !== 'running' || endedAt > now) return run;
      return {
        ...run,
        phase: 'over',
        end: this.exitCode === 0 ? 'complete' : 'failed',
        endedAt,
        exitCode: this.exitCode,
      };
    });
    return { templates: this.templates, runs: this.runs };
  }

  /** Plans and stores, as a controller that crashes before its commands. */
  plan(minutes: number, more: Partial<JobsInput> = {}): JobsPlan {
    const now = at(minutes);
    const input = { list: this.list(now), now, mayAct: true, isPaused: false, via: 'i-1', refusals: new Map() };
    const plan = planJobs(this.records, { ...input, ...more });
    this.records = plan.jobs;
    this.messages.push(...plan.messages);
    return plan;
  }

  /** Checks at each of these times. @returns the steps of all commands */
  check(...times: readonly number[]): readonly string[] {
    return times.flatMap((minutes) => {
      const { commands } = this.plan(minutes);
      for (const command of commands) this.obey(command, at(minutes));
      return commands.map(({ step }) => step);
    });
  }

  obey(command: JobCommand, now: number): void {
    if (command.step === 'remove') this.runs = this.runs.filter(({ name }) => name !== command.run);
    if (command.step !== 'start') return;
    const { run: name, job, timeoutSeconds } = command;
    const due = parseRunDueTime(job, name) ?? 0;
    this.started.push((due - MIDNIGHT) / 60_000);
    const times = { due, createdAt: now, limitAt: now + timeoutSeconds * 1000, graceSeconds: 10 };
    this.runs.push({ name, job, ...times, isCancelled: false, phase: 'running', nodeId: 'n1' });
  }

  changeRuns(change: Partial<ListedRun>): void {
    this.runs = this.runs.map((run) => ({ ...run, ...change }));
  }

  /** The first job's entries, such as `3 missed ×2`, the oldest first. */
  get history(): readonly string[] {
    return (this.records[0]?.runs ?? [])
      .map(({ due, outcome, count }) => `${(due - MIDNIGHT) / 60_000} ${outcome}${count ? ` ×${count}` : ''}`)
      .reverse();
  }

  get told(): readonly string[] {
    return this.messages.map(({ outcome, count, why }) => `${count} ${outcome}: ${why}`);
  }
}

/** One check in each of these minutes. */
export const each = (from: number, to: number, offset = 0.25) =>
  Array.from({ length: to - from + 1 }, (_, index) => from + index + offset);
