import * as z from 'zod';
import { errorMessage } from '../../../aws/errors.ts';
import { OperateError } from '../../../operate/errors.ts';
import { SendCredit } from './credit.ts';
import type { MachineTerminal } from './open-terminal.ts';

/** The operator's side of a command: a terminal, or pipes. */
export interface OperatorStreams {
  /** `undefined`: the command gets no input. */
  readonly input: AsyncIterable<Buffer> | undefined;
  /** True if both ends are a terminal. The command then gets one, too, and both its outputs are one. */
  readonly isTerminal: boolean;
  size(): TerminalSize;
  /** Calls the listener when the terminal's size changes. Returns a function that ends that. */
  onResize(listener: () => void): () => void;
  /** Calls the listener for each Ctrl-C that is not a key of the command. Returns a function that ends that. */
  onInterrupt(listener: (signal: EndingSignal) => void): () => void;
  /** Resolves when the bytes are written. */
  write(to: 'output' | 'errors', bytes: Buffer): Promise<void>;
}

/**
 * `INT`, then `KILL`, because a container's first process ignores `INT` unless its program handles it. `HUP` if the operator
 * is gone.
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

/** A one-off task can't get piped input, so its command has not begun. */
export class NoShellError extends OperateError {
  constructor(reason: string) {
    const remedy = 'Send the input with `everswarm exec`. To run the command without input, add `< /dev/null`.';
    super('EngineRefused', `the command did not run, because it can't get your input: ${reason}`, remedy);
  }
}

/** Passes the streams of a command that has started. Resolves with its exit code. @throws OperateError */
export async function passStreams(terminal: MachineTerminal, streams: OperatorStreams): Promise<number> {
  const credit = new SendCredit();
  // If the session has ended, `receive` says so after its last frame.
  const tell = (kind: string, content: string | object): void => void terminal.send(kind, content).catch(() => {});
  const stopResizing = streams.onResize(() => tell('W', streams.size()));
  let givenUp: OperateError | undefined;
  const giveUp = (why: string): void => {
    givenUp ??= new OperateError('SessionLost', `${why}, so the command ends, too`, 'Run it again.');
    // The machine then ends the command.
    terminal.close();
  };
  const stopInterrupts = streams.onInterrupt((signal) => {
    if (signal === 'HUP') giveUp('this program was ended');
    else tell('S', signal);
  });
  if (streams.input !== undefined) {
    passInput(terminal, streams.input, credit).catch((error) => giveUp(`can't read the input: ${errorMessage(error)}`));
  }
  try {
    for (;;) {
      const { kind, content } = await terminal.receive().catch((error: unknown) => {
        throw givenUp ?? error;
      });
      if (givenUp !== undefined) throw givenUp;
      if (kind === 'O' || kind === 'X') {
        await streams.write(kind === 'O' ? 'output' : 'errors', content);
        tell('C', String(content.length));
      }
      if (kind === 'C') credit.give(Number(content.toString()));
      if (kind === 'Z') return EXIT.parse(JSON.parse(content.toString())).code;
      if (kind === 'F') throw refusal(content);
    }
  } finally {
    stopResizing();
    stopInterrupts();
    credit.end();
  }
}

/** Has the code `NoWorkingManager` if another manager may accept the request. */
export function refusal(content: Buffer): OperateError {
  const { refused, elsewhere, lacksShell } = REFUSED.parse(JSON.parse(content.toString()));
  if (lacksShell) return new NoShellError(refused);
  if (elsewhere) return new OperateError('NoWorkingManager', refused, 'See `everswarm status`.');
  return new OperateError('EngineRefused', refused, 'See `everswarm services`.');
}

/** Stops when the session has ended. @throws the input's error */
async function passInput(terminal: MachineTerminal, input: AsyncIterable<Buffer>, credit: SendCredit): Promise<void> {
  const isSent = (kind: string, content?: Buffer) =>
    terminal.send(kind, content).then(
      () => true,
      () => false,
    );
  for await (const chunk of credit.pace(input)) if (!(await isSent('I', chunk))) return;
  await isSent('E');
}
