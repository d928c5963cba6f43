import { errorCode, errorMessage, isAwsError } from '../../aws/errors.ts';
import { type Clock, sleepUntilAborted } from '../../base/clock.ts';
import { CliError } from '../cli-error.ts';
import type { CommandContext } from '../command-context.ts';
import { EXIT } from '../exit-codes.ts';
import { enterScreen } from './screen.ts';
import { clockTime } from './times.ts';

const SECOND = 1_000;

/** What a command with `--watch` shows. */
export interface WatchedView<Picture> {
  /** Seconds between two readings. */
  readonly pause: number;
  /** Seconds after which the last line says that a reading takes long. */
  readonly patience: number;
  /** What to do without a terminal, as a complete sentence. */
  readonly instead: string;
  read(): Promise<Picture>;
  /** Whether an error of a later reading may pass by itself. @default only AWS's errors may */
  mayPass?(error: unknown): boolean;
  /** @param rows how many lines the screen has room for */
  lines(picture: Picture, rows: number): readonly string[];
}

/** Reads and draws until it is interrupted. @returns the last picture; `undefined` if it never read one */
export async function keepDrawing<Picture extends { readonly at: number }>(
  { terminal, world, format, paint }: CommandContext,
  { pause, patience, instead, read, mayPass, lines }: WatchedView<Picture>,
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
  try {
    while (!signal.aborted) {
      const reading = read();
      // With silent machines, or without a leader, reading takes several seconds.
      for (let waited = 1; !(await endsWithin(reading, SECOND, world.clock, signal)); waited += 1) {
        if (signal.aborted) return picture;
        if (waited < patience && picture !== undefined) continue;
        draw(paint('faint', `waiting for answers for ${waited} s; press Ctrl-C to stop`));
      }
      try {
        picture = await reading;
        draw(paint('faint', `${clockTime(picture.at, picture.at)}, every ${pause} s; press Ctrl-C to stop`));
      } catch (error) {
        // A temporary AWS error must not end the watch. A permanent one, e.g. a missing permission, fails the first read.
        const cause = isAwsError(error) ? `${errorCode(error)}: ${errorMessage(error)}` : errorMessage(error);
        if (picture === undefined || !(isAwsError(error) || mayPass?.(error) === true)) throw error;
        draw(paint('bad', `can't refresh since ${clockTime(picture.at, picture.at)}: ${cause}`));
      }
      await sleepUntilAborted(world.clock, pause * SECOND, signal);
    }
  } finally {
    screen.leave();
  }
  return picture;
}

/** Whether the work ends in time. An interruption ends the waiting early, with `false`. */
async function endsWithin(
  work: Promise<unknown>,
  milliseconds: number,
  clock: Clock,
  signal: AbortSignal,
): Promise<boolean> {
  const over = new AbortController();
  const ended = work.then(
    () => true,
    () => true,
  );
  const late = sleepUntilAborted(clock, milliseconds, AbortSignal.any([signal, over.signal])).then(() => false);
  const first = await Promise.race([ended, late]);
  over.abort();
  return first;
}
