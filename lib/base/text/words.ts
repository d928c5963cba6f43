/** Formats numbers and times for people, in the command line and in the console. */

const NUMBERS = ['none', 'one', 'two', 'three', 'four', 'five', 'six'];

/** `none`, `one`, … `six`, then digits. */
export function inWords(number: number): string {
  return NUMBERS[number] ?? String(number);
}

/** `1 machine`, `3 machines`. */
export function counted(number: number, what: string): string {
  return `${number} ${what}${number === 1 ? '' : 's'}`;
}

/** `45 s`, `12 min`, `3 h`, `5 d`. */
export function age(milliseconds: number): string {
  const seconds = Math.max(0, Math.round(milliseconds / 1000));
  if (seconds < 120) return `${seconds} s`;
  if (seconds < 7_200) return `${Math.floor(seconds / 60)} min`;
  return seconds < 172_800 ? `${Math.floor(seconds / 3_600)} h` : `${Math.floor(seconds / 86_400)} d`;
}

/** E.g. `2027-01-03`, in UTC. @param at milliseconds since the epoch */
export function dateInWords(at: number): string {
  return new Date(at).toISOString().slice(0, 10);
}

/** E.g. `2027-01-03 00:40 UTC`. @param at milliseconds since the epoch */
export function momentInWords(at: number): string {
  return `${dateInWords(at)} ${new Date(at).toISOString().slice(11, 16)} UTC`;
}

/** E.g. `unknown; 2 of 2 ready 3 min ago`. @param milliseconds the age of what was last known */
export function unknownBut(lastKnown: string, milliseconds: number): string {
  return `unknown; ${lastKnown} ${age(milliseconds)} ago`;
}

/** The alarm, the events and the commands all give this advice. It names no outage (Safety 42). */
export const SILENCE_ADVICE =
  'A silent machine may only be slow, so replace none. Check its load, its SSM agent and AWS Health';

/** E.g. `2026-12-22 21:26 UTC`. */
export function utcMinute(at: number): string {
  return `${new Date(at).toISOString().slice(0, 16).replace('T', ' ')} UTC`;
}
