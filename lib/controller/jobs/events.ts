import type { EventRecord } from '../../aws/store/events.ts';
import { SERVICE_NOTICE } from '../../aws/store/keys.ts';
import type { Timestamp } from '../../base/time.ts';
import { type JobTrouble, SWARM_EVENT } from '../../cluster/swarm-events.ts';
import type { JobMessage } from './plan/when-to-notify.ts';

const VERBS: Readonly<Record<JobTrouble, string>> = {
  failed: 'failed',
  'timed-out': 'was stopped',
  lost: 'was lost',
  skipped: 'was skipped',
  missed: 'was missed',
  invalid: 'does not run',
};

/** Creates the event `Job Failed` or `Job Missed`. */
export function createJobEvent(message: JobMessage, at: Timestamp): EventRecord {
  const { job, outcome, why, count, exitCode, isOver } = message;
  const hasFailed = outcome === 'failed' || outcome === 'timed-out' || outcome === 'lost';
  const name = hasFailed ? 'job-failed' : 'job-missed';
  const due = message.due === undefined ? undefined : new Date(message.due).toISOString();
  const next = `everswarm ${exitCode === undefined ? 'jobs' : 'logs'} ${job}`;
  const notice = {
    type: hasFailed ? SWARM_EVENT.jobFailed : SWARM_EVENT.jobMissed,
    id: `${SERVICE_NOTICE}${name}/${job}/${at}`,
    job: { name: job, outcome, why, ...(due !== undefined && { due }), ...(exitCode !== undefined && { exitCode }) },
    count,
    next,
  };
  const run = due === undefined ? 'the job' : `the run of ${due.slice(0, 16).replace('T', ' ')} UTC`;
  const clauses = [
    `${run} ${VERBS[outcome]}: ${why}`,
    ...(count > 1 ? [`${count - 1} more ${hasFailed ? 'failed' : 'did not start'} before it`] : []),
    ...(isOver ? ['a later run has succeeded'] : []),
    ...(due === undefined ? [] : [`run \`${next}\``]),
  ];
  return { at, kind: 'service', name, subject: job, reason: clauses.join('; '), fence: undefined, notice };
}
