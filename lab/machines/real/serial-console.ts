import { constants, openSync } from 'node:fs';
import { Socket } from 'node:net';
import { join } from 'node:path';
import { run } from './run.ts';

/** More than EC2 returns of a console. */
const MAX_LENGTH = 100_000;

/**
 * Collects what a real machine writes to `/dev/console`. That is a named pipe, because each program that opened a plain
 * file would overwrite the earlier output.
 */
export class SerialConsole {
  #text = '';
  #pipe: Socket | undefined;

  get text(): string {
    return this.#text;
  }

  /** Creates the pipe in the machine's directory, where `enter.sh` expects it. */
  async open(directory: string): Promise<void> {
    const path = join(directory, 'console');
    await run('mkfifo', ['-m', '600', path]);
    // The pipe is opened for writing too, so that it doesn't end when a program of the machine closes it.
    const fd = openSync(path, constants.O_RDWR | constants.O_NONBLOCK);
    this.#pipe = new Socket({ fd, writable: false }).setEncoding('utf8').unref();
    this.#pipe.on('data', (chunk) => {
      this.#text = `${this.#text}${chunk}`.slice(-MAX_LENGTH);
    });
  }

  close(): void {
    this.#pipe?.destroy();
  }
}
