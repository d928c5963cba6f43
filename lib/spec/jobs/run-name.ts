import { textHash } from '../../base/text/text-hash.ts';
import type { Timestamp } from '../../base/time.ts';

/**
 * Each run of a cron job is a Swarm service, named after the job and its scheduled time. This is the maximum length of
 * the job's part of that name: Swarm allows 63 characters, and the time takes 13.
 */
const MAX_STEM_LENGTH = 50;
const HASH_DIGITS = 8;

/**
 * The prefix of the names of all runs of a job, including the last hyphen. A long job name is cut, and ends with its
 * hash. Only cut names have the maximum length, so they can't collide with a short name.
 */
export function runPrefix(job: string): string {
  if (job.length < MAX_STEM_LENGTH) return `${job}-`;
  return `${job.slice(0, MAX_STEM_LENGTH - HASH_DIGITS - 1)}-${textHash(job).slice(0, HASH_DIGITS)}-`;
}

/**
 * The name of the Swarm service for one run of a cron job. It ends with the scheduled minute in UTC:
 * `shop_report-202612260230`.
 */
export function runName(job: string, due: Timestamp): string {
  return `${runPrefix(job)}${new Date(due).toISOString().slice(0, 16).replace(/\D/g, '')}`;
}

/**
 * Reads the scheduled time from the service name of a cron job's run. Returns `undefined` if the name doesn't belong to
 * a run of this job.
 */
export function parseRunDueTime(job: string, name: string): Timestamp | undefined {
  const due = Date.parse(name.slice(-12).replace(/^(\d{4})(\d\d)(\d\d)(\d\d)(\d\d)$/, '$1-$2-$3T$4:$5Z'));
  return !Number.isNaN(due) && runName(job, due) === name ? due : undefined;
}
