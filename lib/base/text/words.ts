import { type Milliseconds, SECOND, type Timestamp } from '../time.ts';

/** Formats numbers and times for people, in the command line and in the console. */

const NUMBERS = ['none', 'one', 'two', 'three', 'four', 'five', 'six'];

/** Spells out a small number: `none`, `one`, … `six`. Larger numbers stay digits. */
export function spellNumber(number: number): string {
  return NUMBERS[number] ?? String(number);
}

/** Formats a count with its noun in the singular or plural: `1 machine`, `3 machines`. */
export function counted(number: number, what: string): string {
  return `${number} ${what}${number === 1 ? '' : 's'}`;
}

/** Formats a duration roughly, in one unit: `45 s`, `12 min`, `3 h`, `5 d`. */
export function formatAge(milliseconds: Milliseconds): string {
  const seconds = Math.max(0, Math.round(milliseconds / SECOND));
  if (seconds < 120) return `${seconds} s`;
  if (seconds < 7_200) return `${Math.floor(seconds / 60)} min`;
  return seconds < 172_800 ? `${Math.floor(seconds / 3_600)} h` : `${Math.floor(seconds / 86_400)} d`;
}

/** Formats the date of a time in UTC, as in `2027-01-03`. */
export function dateInWords(at: Timestamp): string {
  return new Date(at).toISOString().slice(0, 10);
}

/** Formats a time to the minute, as in `2027-01-03 00:40 UTC`. */
export function momentInWords(at: Timestamp): string {
  return `${dateInWords(at)} ${new Date(at).toISOString().slice(11, 16)} UTC`;
}

/** Says that a state is unknown, and what was known how long ago: `unknown; 2 of 2 ready 3 min ago`. */
export function describeUnknownWithLastKnown(lastKnown: string, milliseconds: Milliseconds): string {
  return `unknown; ${lastKnown} ${formatAge(milliseconds)} ago`;
}

/** The advice about silent machines in the alarm, the events and the commands. It claims no outage (Safety 42). */
export const SILENCE_ADVICE =
  'A silent machine may only be slow, so replace none. Check its load, its SSM agent and AWS Health';
