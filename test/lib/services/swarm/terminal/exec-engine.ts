import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type Server } from 'node:http';
import { type Duplex, PassThrough } from 'node:stream';
import { json } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { z } from 'zod';

/** The engine waits so long for the output of a command that has ended, and answers no question about it meanwhile. */
const LAST_OUTPUT_MS = 2_000;

/** A command can write so much ahead. */
const KEPT_BYTES = 1_000_000;
const FRAME_BYTES = 32_768;

const CREATE = z.object({ Cmd: z.tuple([z.string()], z.string()) });

/**
 * The part of Docker's API that runs one command in a container. The command runs on this computer. It drops the
 * output that is still unread two seconds after the command's end. Docker drops only the last part of that.
 * Source: `ProcessEvent` in daemon/monitor.go of https://github.com/moby/moby
 */
export class ExecEngine implements AsyncDisposable {
  readonly #server: Server = createServer(async (request, response) => {
    response.end(JSON.stringify(await this.#answer(request)));
  });
  /** Delays each answer about the command. */
  onQuestion = async (): Promise<void> => {};
  #words: z.infer<typeof CREATE>['Cmd'] = ['false'];
  #command: ChildProcessWithoutNullStreams | undefined;
  readonly #ended = Promise.withResolvers<void>();

  static async listen(socket: string): Promise<ExecEngine> {
    const engine = new ExecEngine();
    engine.#server.on('upgrade', (_request, stream) => void engine.#run(stream));
    await once(engine.#server.listen(socket), 'listening');
    return engine;
  }

  /** Resolves when the command has ended, and the engine reads no more of its output. */
  get ended(): Promise<void> {
    return this.#ended.promise;
  }

  async #answer(request: IncomingMessage): Promise<object> {
    if (request.method === 'POST') {
      this.#words = CREATE.parse(await json(request)).Cmd;
      return { Id: 'one' };
    }
    if (request.url?.startsWith('/containers/')) return { State: { Running: true } };
    await this.onQuestion();
    const { pid = 0, exitCode = null } = this.#command ?? {};
    if (exitCode !== null) await this.ended;
    return { Pid: pid, Running: exitCode === null, ExitCode: exitCode };
  }

  async #run(stream: Duplex): Promise<void> {
    stream.on('error', () => {});
    stream.write('HTTP/1.1 101 UPGRADED\r\n\r\n');
    const [file, ...words] = this.#words;
    const command = spawn(file, words, { detached: true });
    this.#command = command;
    stream.pipe(command.stdin).on('error', () => {});
    const isLate = new AbortController();
    const copying = (async () => {
      for await (const data of command.stdout.pipe(new PassThrough({ highWaterMark: KEPT_BYTES }))) {
        for (let at = 0; at < data.length && !isLate.signal.aborted; at += FRAME_BYTES) {
          await new Promise((resolve) => stream.write(outputFrame(data.subarray(at, at + FRAME_BYTES)), resolve));
        }
      }
    })();
    await once(command, 'exit');
    await Promise.race([copying, lastOutput()]);
    isLate.abort();
    stream.end();
    this.#ended.resolve();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#command?.kill();
    this.#server.close();
  }
}

/** Waits in steps, because this process also runs the lab. Time in which the engine can't write doesn't count. */
async function lastOutput(): Promise<void> {
  for (let waited = 0; waited < LAST_OUTPUT_MS; waited += 50) await sleep(50, undefined, { ref: false });
}

function outputFrame(data: Buffer): Buffer {
  const header = Buffer.from([1, 0, 0, 0, 0, 0, 0, 0]);
  header.writeUInt32BE(data.length, 4);
  return Buffer.concat([header, data]);
}
