import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import type { Message } from './messages.ts';

/** The test files that have passed at one state of the tree. A file on disk keeps them for the next run. */
export class PassedFiles {
  readonly #path: string;
  readonly #state: string;
  readonly #files: Set<string>;

  constructor(path: string, state: string) {
    const [stored, ...files] = existsSync(path) ? readFileSync(path, 'utf8').split('\n') : [];
    this.#path = path;
    this.#state = state;
    this.#files = new Set(stored === state ? files : []);
  }

  has(file: string): boolean {
    return this.#files.has(file);
  }

  /** Returns the listener for the messages of a batch with these files. */
  follow(files: readonly string[]): (message: Message) => void {
    const failed = new Set<string>();
    let ended = 0;
    return (message) => {
      if (message.kind === 'file ended') ended += 1;
      else if (message.kind !== 'failed') return;
      else if (ended === files.length) for (const file of files) failed.add(file);
      // A helper may define the test, and then the file that runs is to blame.
      else failed.add(files.includes(message.file) ? message.file : (files[ended] ?? ''));
      for (const file of files.slice(0, ended)) this.#files[failed.has(file) ? 'delete' : 'add'](file);
      this.#save();
    };
  }

  /** Lets the next run have all files again. */
  forget(): void {
    rmSync(this.#path, { force: true });
  }

  #save(): void {
    mkdirSync(dirname(this.#path), { recursive: true });
    writeFileSync(`${this.#path}.new`, [this.#state, ...this.#files].join('\n'));
    renameSync(`${this.#path}.new`, this.#path);
  }
}
