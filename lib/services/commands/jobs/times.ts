/** Formats the times of a job in its own time zone. */

import { SECOND, type Timestamp } from '../../../base/time.ts';

function splitIntoDateParts(at: Timestamp, timeZone: string): Partial<Record<Intl.DateTimeFormatPartTypes, string>> {
  const format = new Intl.DateTimeFormat('en-US', {
    timeZone,
    hourCycle: 'h23',
    timeZoneName: 'longOffset',
    weekday: 'short',
    year: 'numeric',
    month: '2-digit',
    day: '2-digit',
    hour: '2-digit',
    minute: '2-digit',
  });
  return Object.fromEntries(format.formatToParts(at).map(({ type, value }) => [type, value]));
}

/** Formats a due time for people, e.g. `Sun 2026-12-27 02:30`. */
export function formatDueTime(at: Timestamp, timezone: string): string {
  const { weekday, year, month, day, hour, minute } = splitIntoDateParts(at, timezone);
  return `${weekday} ${year}-${month}-${day} ${hour}:${minute}`;
}

/** Formats a due time as ISO 8601 with the zone's offset, e.g. `2026-12-27T02:30:00+01:00`. */
export function formatDueTimeAsIso(at: Timestamp, timezone: string): string {
  const { year, month, day, hour, minute, timeZoneName = '' } = splitIntoDateParts(at, timezone);
  return `${year}-${month}-${day}T${hour}:${minute}:00${timeZoneName.replace(/^GMT(\+00:00)?/, '') || 'Z'}`;
}

const UNITS = [
  ['d', 86_400, Number.POSITIVE_INFINITY],
  ['h', 3_600, 24],
  ['min', 60, 60],
  ['s', 1, 60],
] as const;

/** Formats a duration with its two largest units, e.g. `42 s`, `1 min 30 s` or `2 h`. */
export function formatJobDuration(milliseconds: number): string {
  const seconds = Math.max(0, Math.round(milliseconds / SECOND));
  const counts = UNITS.map(([unit, size, limit]) => ({ unit, count: Math.floor(seconds / size) % limit }));
  const first = counts.findIndex(({ count }) => count > 0);
  if (first === -1) return '0 s';
  return counts
    .slice(first, first + 2)
    .flatMap(({ unit, count }) => (count === 0 ? [] : `${count} ${unit}`))
    .join(' ');
}
