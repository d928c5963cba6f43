import { errorCode, errorMessage, isAwsError } from '../../aws/errors.ts';
import { awaitAtMost, type Clock, sleepUntilAborted } from '../../base/clock.ts';
import { type Milliseconds, SECOND, type Timestamp } from '../../base/time.ts';
import { CliError } from '../cli-error.ts';
import type { CommandContext } from '../command-context.ts';
import { EXIT } from '../exit-codes.ts';
import { enterScreen } from './screen.ts';
import { clockTime } from './times.ts';

/** What a command with `--watch` shows. */
export interface WatchedView<Data> {
  /** The pause between two refreshes of the screen. */
  readonly pauseSeconds: number;
  /**
   * How many seconds a call of `read` may take before the bottom line of the screen says that the command is waiting
   * for answers.
   */
  readonly slowAfterSeconds: number;
  /** The advice that the user gets if `--watch` has no terminal, as a complete sentence. */
  readonly instead: string;
  read(): Promise<Data>;
  /** Whether to keep watching after this error, if an earlier read succeeded. @default only after AWS's errors */
  isTransient?(error: unknown): boolean;
  /**
   * Formats the result of `read` as the lines of the screen.
   * @param rows how many lines fit on the screen
   */
  lines(data: Data, rows: number): readonly string[];
}

/**
 * Runs `--watch`: reads data and redraws the screen until Ctrl-C. @returns the last data; `undefined` if it read none
 */
export async function keepDrawing<Data extends { readonly at: Timestamp }>(
  { terminal, world, format, paint }: CommandContext,
  { pauseSeconds, slowAfterSeconds, instead, read, isTransient, lines }: WatchedView<Data>,
): Promise<Data | undefined> {
  if (terminal.columns === undefined || format !== 'table') {
    throw new CliError(EXIT.usage, '--watch needs a terminal and the table format', instead);
  }
  const signal = world.interruption();
  const screen = enterScreen(terminal);
  let data: Data | undefined;
  const draw = (footer: string): void => {
    screen.draw(data === undefined ? [footer] : [...lines(data, (terminal.rows ?? 24) - 2), '', footer]);
  };

  /**
   * Waits for a call of `read` to end, and counts the seconds on the screen if it is slow, as it is when machines don't
   * answer.
   * @returns `false` if the user has pressed Ctrl-C before the read ended
   */
  async function waitForRead(pendingRead: Promise<Data>): Promise<boolean> {
    for (let waited = 1; !(await endsWithin(pendingRead, SECOND, world.clock, signal)); waited += 1) {
      if (signal.aborted) return false;
      if (waited < slowAfterSeconds && data !== undefined) continue;
      draw(paint('faint', `waiting for answers for ${waited} s; press Ctrl-C to stop`));
    }
    return true;
  }

  /**
   * Shows a temporary error at the bottom of the screen, so that `--watch` continues. A permanent error, such as a
   * missing permission, already fails the first read, and is thrown.
   */
  function drawOrThrow(error: unknown): void {
    const cause = isAwsError(error) ? `${errorCode(error)}: ${errorMessage(error)}` : errorMessage(error);
    if (data === undefined || !(isAwsError(error) || isTransient?.(error) === true)) throw error;
    draw(paint('bad', `can't refresh since ${clockTime(data.at, data.at)}: ${cause}`));
  }

  try {
    while (!signal.aborted) {
      const pendingRead = read();
      if (!(await waitForRead(pendingRead))) return data;
      try {
        data = await pendingRead;
        draw(paint('faint', `${clockTime(data.at, data.at)}, every ${pauseSeconds} s; press Ctrl-C to stop`));
      } catch (error) {
        drawOrThrow(error);
      }
      await sleepUntilAborted(world.clock, pauseSeconds * SECOND, signal);
    }
  } finally {
    screen.leave();
  }
  return data;
}

/**
 * Waits for a promise for a limited time, and returns whether it has resolved or rejected by then. If the signal
 * aborts, it returns `false` at once.
 */
async function endsWithin(
  work: Promise<unknown>,
  milliseconds: Milliseconds,
  clock: Clock,
  signal: AbortSignal,
): Promise<boolean> {
  const ended = work.then(
    () => true,
    () => true,
  );
  return (await awaitAtMost(ended, { clock, timeout: milliseconds, signal })) ?? false;
}
