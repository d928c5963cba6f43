import { errorCode, errorMessage, isAwsError } from '../../aws/errors.ts';
import { awaitAtMost, type Clock, sleepUntilAborted } from '../../base/clock.ts';
import { type Milliseconds, SECOND, type Timestamp } from '../../base/time.ts';
import { CliError } from '../cli-error.ts';
import type { CommandContext } from '../command-context.ts';
import { EXIT } from '../exit-codes.ts';
import { enterScreen } from './screen.ts';
import { clockTime } from './times.ts';

/** What a command with `--watch` shows. */
export interface WatchedView<Picture> {
  /** The pause between two refreshes of the screen. */
  readonly pauseSeconds: number;
  /** How long a read may take before the last line says that the command is waiting. */
  readonly slowAfterSeconds: number;
  /** The advice that the user gets if `--watch` has no terminal, as a complete sentence. */
  readonly instead: string;
  read(): Promise<Picture>;
  /** Whether to keep watching after this error, if an earlier read succeeded. @default only after AWS's errors */
  isTransient?(error: unknown): boolean;
  /** Formats the data that `read` has returned. @param rows how many lines the screen has room for */
  lines(picture: Picture, rows: number): readonly string[];
}

/**
 * Runs `--watch`: reads data and redraws the screen until Ctrl-C. @returns the last data; `undefined` if it read none
 */
export async function keepDrawing<Picture extends { readonly at: Timestamp }>(
  { terminal, world, format, paint }: CommandContext,
  { pauseSeconds, slowAfterSeconds, instead, read, isTransient, lines }: WatchedView<Picture>,
): Promise<Picture | undefined> {
  if (terminal.columns === undefined || format !== 'table') {
    throw new CliError(EXIT.usage, '--watch needs a terminal and the table format', instead);
  }
  const signal = world.interruption();
  const screen = enterScreen(terminal);
  let picture: Picture | undefined;
  const draw = (foot: string): void => {
    screen.draw(picture === undefined ? [foot] : [...lines(picture, (terminal.rows ?? 24) - 2), '', foot]);
  };

  /** Waits for the next data, which takes several seconds if machines don't answer. @returns `false` after Ctrl-C */
  async function waitForRead(reading: Promise<Picture>): Promise<boolean> {
    for (let waited = 1; !(await endsWithin(reading, SECOND, world.clock, signal)); waited += 1) {
      if (signal.aborted) return false;
      if (waited < slowAfterSeconds && picture !== undefined) continue;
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
    if (picture === undefined || !(isAwsError(error) || isTransient?.(error) === true)) throw error;
    draw(paint('bad', `can't refresh since ${clockTime(picture.at, picture.at)}: ${cause}`));
  }

  try {
    while (!signal.aborted) {
      const reading = read();
      if (!(await waitForRead(reading))) return picture;
      try {
        picture = await reading;
        draw(paint('faint', `${clockTime(picture.at, picture.at)}, every ${pauseSeconds} s; press Ctrl-C to stop`));
      } catch (error) {
        drawOrThrow(error);
      }
      await sleepUntilAborted(world.clock, pauseSeconds * SECOND, signal);
    }
  } finally {
    screen.leave();
  }
  return picture;
}

/** Whether the work ends in time. An interruption ends the waiting early, with `false`. */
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
