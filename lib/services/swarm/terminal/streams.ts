import * as z from 'zod';
import { errorMessage } from '../../../aws/errors.ts';
import { OperateError } from '../../../operate/errors.ts';
import { SendCredit } from './credit.ts';
import type { Frame } from './frames.ts';
import type { MachineTerminal } from './open-terminal.ts';

/** The user's side of a command in a container: a terminal, or pipes. */
export interface OperatorStreams {
  /** The user's input, or `undefined` if the command gets none. */
  readonly input: AsyncIterable<Buffer> | undefined;
  /** True if input and output are a terminal. The command then gets a terminal too, which merges its two outputs. */
  readonly isTerminal: boolean;
  size(): TerminalSize;
  /** Calls the listener when the terminal's size changes. Returns a function that removes the listener. */
  onResize(listener: () => void): () => void;
  /** Calls the listener for each Ctrl-C that is not sent as input. Returns a function that removes the listener. */
  onInterrupt(listener: (signal: EndingSignal) => void): () => void;
  /** Resolves when the bytes are written. */
  write(to: 'output' | 'errors', bytes: Buffer): Promise<void>;
  /** Called when a command in a new task has got its container, so that it may be running. */
  noteContainer?(): void;
}

/**
 * The signal that ends a command: first `INT`, then `KILL`, because a container's first process ignores `INT` unless
 * its program handles it. `HUP` means that the user is gone.
 */
export type EndingSignal = 'INT' | 'KILL' | 'HUP';

export interface TerminalSize {
  readonly rows: number;
  readonly columns: number;
}

const EXIT = z.object({ code: z.number() });
const REFUSED = z.object({
  refused: z.string(),
  elsewhere: z.boolean().default(false),
  lacksShell: z.boolean().default(false),
});

/**
 * The error for a one-off task that should get piped input, but whose image has no shell to pass it on. The command has
 * not begun.
 */
export class NoShellError extends OperateError {
  constructor(reason: string) {
    const remedy = 'Send the input with `everswarm exec`. To run the command without input, add `< /dev/null`.';
    super('EngineRefused', `the command did not run, because it can't get your input: ${reason}`, remedy);
  }
}

/** Passes the streams of a command that has started. Resolves with its exit code. @throws OperateError */
export async function passStreams(terminal: MachineTerminal, streams: OperatorStreams): Promise<number> {
  const credit = new SendCredit();
  // A failed send is ignored, because `receive` reports the end of the session after its last frame.
  const sendFrame = (kind: string, content: string | object): void => void terminal.send(kind, content).catch(() => {});
  const stopResizing = streams.onResize(() => sendFrame('W', streams.size()));
  let givenUp: OperateError | undefined;
  const giveUp = (why: string): void => {
    givenUp ??= new OperateError('SessionLost', `${why}, so the command ends, too`, 'Run it again.');
    // The machine ends the command when the session closes.
    terminal.close();
  };
  const stopInterrupts = streams.onInterrupt((signal) => {
    if (signal === 'HUP') giveUp('this program was ended');
    else sendFrame('S', signal);
  });
  if (streams.input !== undefined) {
    passInput(terminal, streams.input, credit).catch((error) => giveUp(`can't read the input: ${errorMessage(error)}`));
  }
  const handleFrame = async ({ kind, content }: Frame): Promise<number | undefined> => {
    if (kind === 'O' || kind === 'X') {
      await streams.write(kind === 'O' ? 'output' : 'errors', content);
      sendFrame('C', String(content.length));
    }
    if (kind === 'C') credit.give(Number(content.toString()));
    if (kind === 'F') throw parseTerminalRefusal(content);
    return kind === 'Z' ? EXIT.parse(JSON.parse(content.toString())).code : undefined;
  };
  try {
    for (;;) {
      const frame = await terminal.receive().catch((error: unknown) => {
        throw givenUp ?? error;
      });
      if (givenUp !== undefined) throw givenUp;
      const exitCode = await handleFrame(frame);
      if (exitCode !== undefined) return exitCode;
    }
  } finally {
    stopResizing();
    stopInterrupts();
    credit.end();
  }
}

/** Turns a machine's refusal into an error, whose code is `NoWorkingManager` if another manager may accept. */
export function parseTerminalRefusal(content: Buffer): OperateError {
  const { refused, elsewhere, lacksShell } = REFUSED.parse(JSON.parse(content.toString()));
  if (lacksShell) return new NoShellError(refused);
  if (elsewhere) return new OperateError('NoWorkingManager', refused, 'See `everswarm status`.');
  return new OperateError('EngineRefused', refused, 'See `everswarm ps --all`.');
}

/** Sends the user's input to the command, until the input or the session ends. @throws the input's error */
async function passInput(terminal: MachineTerminal, input: AsyncIterable<Buffer>, credit: SendCredit): Promise<void> {
  const isSent = (kind: string, content?: Buffer) =>
    terminal.send(kind, content).then(
      () => true,
      () => false,
    );
  for await (const chunk of credit.pace(input)) if (!(await isSent('I', chunk))) return;
  await isSent('E');
}
