/** The error of a task whose process has ended with this exit code. */
export function describeExit(code: number): string {
  return `exit code ${code}`;
}

/**
 * Extracts the exit code from a task's error text that `describeExit` has made. Returns `undefined` for any other error
 * text, such as one of Docker's.
 */
export function readExitCode(error: string | undefined): number | undefined {
  const code = Number(/\d+/.exec(error ?? '')?.[0]);
  return error === describeExit(code) ? code : undefined;
}

/** The exit code of a command that Ctrl-C ended, as shells report it. */
export const INTERRUPTED_EXIT_CODE = 130;
