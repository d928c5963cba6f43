import { setTimeout as sleep } from 'node:timers/promises';
import { OperateError } from '../../../operate/errors.ts';
import { NoShellError, type OperatorStreams } from './streams.ts';

/**
 * How long to wait to see whether the input is empty. An empty input ends at once, and if it takes longer, the command
 * simply gets that end through a pipe.
 */
const END_MS = 100;

/**
 * Runs a one-off task with the user's input. Without a terminal, that needs a shell in the image
 * (`templates/everswarm/terminal/piped.py`). An image without a shell still runs while no input arrives, as in CI.
 * @param start runs the task, and resolves with its exit code
 * @throws OperateError if the input has bytes that the command can't get
 */
export async function withPipedInput(
  streams: OperatorStreams,
  start: (streams: OperatorStreams) => Promise<number>,
  warn: (text: string) => void,
): Promise<number> {
  if (streams.isTerminal || streams.input === undefined) return start(streams);
  const input = new PeekedInput(streams.input);
  const withoutInput = { ...streams, input: undefined };
  await Promise.race([input.known, sleep(END_MS)]);
  if (input.state === 'empty') return start(withoutInput);
  try {
    return await start({ ...streams, input });
  } catch (error) {
    if (!(error instanceof NoShellError) || input.hasContent()) throw error;
  }
  if (input.state === 'silent') warn('the command gets no input, because the image has no /bin/sh');
  const code = await start(withoutInput);
  if (!input.hasContent()) return code;
  const problem = `the command ended with exit code ${code}, but did not get your input: the image has no /bin/sh`;
  throw new OperateError('EngineRefused', problem, 'Send the input with `everswarm exec`.');
}

/** An input whose first bytes are read ahead. */
class PeekedInput implements AsyncIterable<Buffer> {
  #state: 'silent' | 'empty' | 'content' = 'silent';
  /**
   * Resolves as soon as the first bytes or the end of the input have arrived, so that it is known whether the input is
   * empty.
   */
  readonly known: Promise<void>;
  readonly #chunks: AsyncIterator<Buffer>;
  readonly #first: Promise<IteratorResult<Buffer>>;

  constructor(input: AsyncIterable<Buffer>) {
    this.#chunks = input[Symbol.asyncIterator]();
    this.#first = this.#chunks.next();
    this.known = this.#first.then(
      ({ done }) => {
        this.#state = done === true ? 'empty' : 'content';
      },
      (error: unknown) => {
        // An input that can't be read at all (EBADF) counts as empty, because `nohup` leaves the input open only for
        // writing. After any other error, it counts as content, so that whoever reads it reports that error.
        const isClosed = error instanceof Error && 'code' in error && error.code === 'EBADF';
        this.#state = isClosed ? 'empty' : 'content';
      },
    );
  }

  get state() {
    return this.#state;
  }

  hasContent(): boolean {
    return this.#state === 'content';
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Buffer, void> {
    await this.known;
    if (this.#state === 'empty') return;
    for (let next = await this.#first; next.done !== true; next = await this.#chunks.next()) yield next.value;
  }
}
