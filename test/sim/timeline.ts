import { createHash } from 'node:crypto';

export type LineKind = 'fault' | 'lambda' | 'call' | 'pass' | 'action' | 'state' | 'user' | 'violation';

/** Records what happened in virtual time, one line for each event. Its hash tells whether two runs are equal. */
export class Timeline {
  readonly #now: () => number;
  readonly #keep: boolean;
  readonly #hash = createHash('sha256');
  readonly #lastAt = new Map<LineKind, number>();
  readonly lines: string[] = [];

  /** @param now milliseconds since the world was created. @param keep false: keep only the hash */
  constructor(now: () => number, keep: boolean) {
    this.#now = now;
    this.#keep = keep;
  }

  add(kind: LineKind, text: string): void {
    const line = `${(this.#now() / 1000).toFixed(3).padStart(10)} ${kind.padEnd(9)} ${text}`;
    this.#lastAt.set(kind, this.#now());
    this.#hash.update(line);
    if (this.#keep) this.lines.push(line);
  }

  /** Milliseconds since the last line of this kind. */
  since(kind: LineKind): number {
    return this.#now() - (this.#lastAt.get(kind) ?? -Infinity);
  }

  digest(): string {
    return this.#hash.copy().digest('hex');
  }
}
