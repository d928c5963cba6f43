import * as z from 'zod';
import type { CommandRunner } from '../../aws/ssm/run-command.ts';
import { SECOND } from '../../base/time.ts';
import { JOB_LIMITS } from '../../cluster/jobs/limits.ts';
import { type JobList, type JobTemplate, type ListedRun, RUN_ENDS, RUN_PHASES } from '../../cluster/seen/job-list.ts';
import type { Sighting } from '../../cluster/seen/observation.ts';
import { parseRunDueTime } from '../../spec/jobs/run-name.ts';
import { askForList, parseListReport } from '../observe/reports/list-report.ts';
import { parseJsonField, ReportError } from '../observe/reports/report-fields.ts';

/** Asks a manager for the jobs and their runs. */
export async function listJobs(runner: CommandRunner, via: string, signal?: AbortSignal): Promise<Sighting<JobList>> {
  return await askForList(runner, { document: 'jobs', via, signal }, parseJobReport);
}

const FORMAT = { version: 'everswarm-jobs 1', name: 'jobs', most: 1_001 };

/** Swarm allows only such service names, so they are safe in a command. */
const name = z.string().regex(/^[a-zA-Z0-9][\w-]{0,62}$/);
const seconds = z.number().int().nonnegative();
const time = seconds.transform((value) => value * SECOND);

const ENTRY = z.union([
  z.object({
    template: name,
    labels: z.record(z.string(), z.string()),
    created: time,
    changed: time,
    idle: z.boolean(),
    notify: z.boolean(),
    stopped: z.boolean().optional(),
  }),
  z.object({
    run: name,
    job: name,
    created: time,
    limit: time,
    grace: seconds,
    cancelled: z.boolean(),
    phase: z.enum(RUN_PHASES),
    node: z
      .string()
      .regex(/^[0-9a-z]{1,64}$/)
      .optional(),
    end: z.enum(RUN_ENDS).optional(),
    ended: time.optional(),
    exit: z.number().int().min(0).max(255).optional(),
  }),
]);

/** Parses the report of the SSM document `jobs`. Returns `undefined` for any other text, or if a run may be missing. */
export function parseJobReport(text: string, instanceId: string): JobList | undefined {
  return parseListReport(text, instanceId, FORMAT, (lines, isTruncated) => {
    const templates: JobTemplate[] = [];
    const runs: ListedRun[] = [];
    for (const entry of lines.map((line) => parseJsonField('job', line, ENTRY))) {
      if ('template' in entry) {
        const { template, labels, created, changed, idle, notify, stopped } = entry;
        templates.push({
          name: template,
          labels,
          createdAt: created,
          changedAt: changed,
          isIdle: idle,
          notifies: notify,
          ...(stopped && { isStopped: true }),
        });
        continue;
      }
      const { run, job, created, limit, grace, cancelled, phase, node, end, ended, exit } = entry;
      const due = parseRunDueTime(job, run);
      // Skip a service whose name is not that of a run, because people may put a run's label on their own service.
      if (due === undefined) continue;
      const times = { due, createdAt: created, limitAt: limit, graceSeconds: grace, endedAt: ended };
      runs.push({ name: run, job, ...times, isCancelled: cancelled, phase, nodeId: node, end, exitCode: exit });
    }
    // The manager's report lists runs before job definitions (templates). So a truncated report that has as many jobs
    // as a cluster may have lacks nothing that matters.
    if (isTruncated && templates.length < JOB_LIMITS.inCluster) throw new ReportError('the list of jobs is cut');
    return { templates, runs };
  });
}
