import { WATCHDOG_STATES, type WatchdogReport } from '../../../cluster/seen/watchdog.ts';

/** Ignores a line that it can't parse, because no repair depends on the watchdog, and none must wait for this line. */
export function parseWatchdogLine(line = ''): { readonly watchdog?: WatchdogReport } {
  const [, word, restarts] = /^(\S+) (\d{1,9})$/.exec(line) ?? [];
  const state = WATCHDOG_STATES.find((known) => known === word);
  return state === undefined ? {} : { watchdog: { state, restarts: Number(restarts) } };
}
