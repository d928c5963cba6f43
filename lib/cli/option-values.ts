import type { Milliseconds } from '../base/time.ts';
import type { WaitOptions } from '../services/model/options.ts';
import { CliError } from './cli-error.ts';
import { EXIT } from './exit-codes.ts';
import { parseTypedDuration } from './terminal/times.ts';

/** Parses the value of `--limit`. @throws CliError `usage` if it is not from 1 to `max` */
export function parseLimit(text: string, max: number): number {
  const number = /^\d{1,6}$/.test(text) ? Number(text) : 0;
  if (number >= 1 && number <= max) return number;
  throw new CliError(EXIT.usage, `--limit is ${text}`, `Use a whole number from 1 to ${max}.`);
}

/** Parses the value of `--timeout`. @throws CliError `usage` */
export function parseTimeout(text: string): Milliseconds {
  const limit = parseTypedDuration(text);
  if (limit !== undefined) return limit;
  throw new CliError(EXIT.usage, `--timeout is ${text}`, 'Use a time such as 90s, 30m or 2h.');
}

/**
 * Converts `--no-wait` and `--timeout` into the settings for how long `deploy` and similar commands wait for a stack's
 * services.
 * @param defaultTimeout the timeout if the user has not passed `--timeout`, such as `10m`
 */
export function parseWaitOptions(wait: boolean, timeout: string | undefined, defaultTimeout: string): WaitOptions {
  return { waits: wait, timeout: parseTimeout(timeout ?? defaultTimeout), isStrict: timeout !== undefined };
}
