import { JOB_LABELS } from '../../../lib/base/names.ts';

export const MINUTE = 60_000;

/** 02:30 in Berlin, around the days of 2026 on which it comes never and twice. On the first of them, it is 03:00. */
const NIGHTS = new Set(
  ['03-28T01:30', '03-29T01:00', '03-30T00:30', '10-24T00:30', '10-25T00:30', '10-26T01:30'].map((time) =>
    Date.parse(`2026-${time}Z`),
  ),
);

/** Schedules with their due times. No library reads them here, so that the rules can find its bugs. */
const SCHEDULES = {
  '* * * * *': () => true,
  '*/2 * * * *': (time) => (time / MINUTE) % 2 === 0,
  '1-59/2 * * * *': (time) => (time / MINUTE) % 2 === 1,
  '*/5 * * * *': (time) => (time / MINUTE) % 5 === 0,
  '0 * * * *': (time) => (time / MINUTE) % 60 === 0,
  // 03:00 UTC in winter, when the maintenance window opens.
  '0 4 * * *': (time) => (time / MINUTE) % (24 * 60) === 3 * 60,
  '30 2 * * *': (time) => NIGHTS.has(time),
  '61 * * * *': () => false,
} satisfies Readonly<Record<string, (time: number) => boolean>>;

export type Expression = keyof typeof SCHEDULES;

export const WRONG: Expression = '61 * * * *';

export function isDue(expression: string, time: number): boolean {
  return time % MINUTE === 0 && (new Map(Object.entries(SCHEDULES)).get(expression)?.(time) ?? false);
}

/** The whole minutes between two times. */
export function minutesBetween(from: number, until: number): readonly number[] {
  const first = Math.ceil(from / MINUTE);
  return Array.from({ length: Math.max(0, Math.floor(until / MINUTE) - first + 1) }, (_, at) => (first + at) * MINUTE);
}

/** @param limit in milliseconds */
export function jobLabels(expression: Expression, limit = 60 * MINUTE): Readonly<Record<string, string>> {
  return {
    [JOB_LABELS.schedule]: expression,
    [JOB_LABELS.timezone]: 'Europe/Berlin',
    [JOB_LABELS.timeout]: `${Math.round(limit / 1000)}s`,
  };
}

export function limitOf(labels: Readonly<Record<string, string>>): number {
  return Number.parseInt(labels[JOB_LABELS.timeout] ?? '', 10) * 1000;
}

/** Such as `12:05`, in UTC. */
export function clockTime(time: number): string {
  return new Date(time).toISOString().slice(11, 16);
}
