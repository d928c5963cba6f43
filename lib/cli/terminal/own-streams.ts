import { EverswarmError } from '../../base/errors.ts';
import { SECOND } from '../../base/time.ts';
import type { EndingSignal, OperatorStreams } from '../../services/swarm/terminal/streams.ts';

/** This process's streams, for a command in a container. Disposing them returns the terminal to its normal mode. */
export type OwnStreams = OperatorStreams & Disposable;

/** The reader of the output has closed it, as `head -1` does. */
export class OutputClosedError extends EverswarmError {
  readonly code = 'OutputClosed';
  constructor(cause: Error) {
    super('the output is closed', { cause });
    this.name = 'OutputClosedError';
  }
}

/** The exit code that shells report for a program that SIGHUP has ended. */
const HUNG_UP = 129;
/**
 * How long the program keeps running after SIGHUP or SIGTERM, so that it can tell the remote command that the user is
 * gone.
 */
const ENDING_MS = 3 * SECOND;
/** The size to assume for a terminal that doesn't report one. */
const USUAL_SIZE = { rows: 24, columns: 80 };

/** Opens this process's streams. @param mayHaveTerminal whether the remote command may get a terminal */
export function ownStreams(mayHaveTerminal: boolean): OwnStreams {
  const { stdin, stdout, stderr } = process;
  const isTerminal = mayHaveTerminal && stdin.isTTY === true && stdout.isTTY === true;
  async function* readKeyboardInput(): AsyncGenerator<Buffer, void> {
    // Switches the terminal to raw mode when the container's command first reads input. From then on, each key goes to
    // that command at once, including Ctrl-C. Until then, Ctrl-C ends this program.
    if (isTerminal) stdin.setRawMode(true);
    yield* stdin;
  }
  return {
    input: readKeyboardInput(),
    isTerminal,
    size: () => ({ rows: stdout.rows || USUAL_SIZE.rows, columns: stdout.columns || USUAL_SIZE.columns }),
    onResize: (listener) => {
      stdout.on('resize', listener);
      return () => stdout.off('resize', listener);
    },
    onInterrupt,
    write: (to, bytes) =>
      new Promise((resolve, reject) => {
        (to === 'output' ? stdout : stderr).write(bytes, (error) =>
          error ? reject(new OutputClosedError(error)) : resolve(),
        );
      }),
    [Symbol.dispose]() {
      if (isTerminal) stdin.setRawMode(false);
      stdin.pause();
      stdin.unref?.();
    },
  };
}

function onInterrupt(listener: (signal: EndingSignal) => void): () => void {
  let isFirst = true;
  const interrupt = (): void => {
    listener(isFirst ? 'INT' : 'KILL');
    isFirst = false;
  };
  // Handles SIGHUP and SIGTERM, which mean that somebody has closed the terminal's window or ended this program.
  const hangUp = (): void => {
    listener('HUP');
    setTimeout(() => process.exit(HUNG_UP), ENDING_MS).unref();
  };
  process.on('SIGINT', interrupt).on('SIGHUP', hangUp).on('SIGTERM', hangUp);
  return () => void process.off('SIGINT', interrupt).off('SIGHUP', hangUp).off('SIGTERM', hangUp);
}
