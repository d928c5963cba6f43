import { writeSync } from 'node:fs';
import { inspect } from 'node:util';

/** What the process of a batch tells the runner. */
export type Message =
  | { readonly kind: 'began'; readonly name: string }
  | { readonly kind: 'ended'; readonly outcome: 'pass' | 'skipped' }
  | { readonly kind: 'skipped'; readonly name: string; readonly reason: string }
  | { readonly kind: 'file ended' }
  | Failure
  | Cost;

export interface Failure {
  readonly kind: 'failed';
  /** From the root of the repository. */
  readonly file: string;
  /** `undefined` if no single test is to blame. */
  readonly name: string | undefined;
  readonly error: string;
}

/** A part of the time that a file takes, with the programs that it starts. */
export interface Cost {
  readonly kind: 'cost';
  readonly file: string;
  readonly seconds: number;
  readonly cpuSeconds: number;
  /** The part of `cpuSeconds` that real machines have used. */
  readonly machineSeconds: number;
}

/** The file descriptor for messages. Each one is a line of JSON. */
export const CHANNEL = 3;

/** Tells the process of a batch whether its report lists every test: `true` or `false`. */
export const VERBOSE_VARIABLE = 'EVERSWARM_TEST_VERBOSE';

/** The name of the tests that the runner adds between the files. No report shows them. */
export const OWN_TEST = 'a step of the test runner';

/** Writes at once, so the runner knows the name of a test that never yields. */
export function tell(message: Message): void {
  writeSync(CHANNEL, `${JSON.stringify(message)}\n`);
}

/** If a clean-up fails after another error, `inspect` shows neither of the two. */
export function describeError(error: unknown): string {
  if (!(error instanceof SuppressedError)) return inspect(error);
  return `${describeError(error.suppressed)}\nThen the clean-up failed: ${describeError(error.error)}`;
}
