import { debuglog } from 'node:util';
import { printableLine } from '../../base/text/printable.ts';
import { EXIT } from '../exit-codes.ts';

const debug = debuglog('everswarm');

/**
 * Prints an unexpected error. It uses only the error's `stack`, because `run-command.ts` hides secrets only in that
 * property.
 */
export function reportBug(error: unknown): void {
  const stack = (error instanceof Error && error.stack) || String(error);
  const [what = ''] = stack.split(/\n\s+at /);
  process.stderr.write(
    `error: unexpected ${printableLine(what.replaceAll(/\s+/g, ' ')).slice(0, 500)}\n` +
      '  This is probably a bug in Everswarm. A change may be unfinished: run the command again. ' +
      'For a bug report, set NODE_DEBUG=everswarm.\n',
  );
  debug('%s', stack);
  process.exitCode = EXIT.failed;
}

/** Keeps Node.js from printing stack traces. An unhandled rejection must not end a change halfway. */
export function reportStrayErrors(): void {
  process.on('unhandledRejection', (error) => {
    // The SDK handles the failure of a role's source profile only after the user has typed the MFA code.
    if (!(error instanceof Error && error.name === 'CredentialsProviderError')) reportBug(error);
  });
  // Without a listener, Node.js warns when the SDK does handle that failure.
  process.on('rejectionHandled', () => {});
  process.on('uncaughtException', (error) => {
    reportBug(error);
    process.exit();
  });
}
