import { createHash } from 'node:crypto';

export type LineKind = 'fault' | 'lambda' | 'call' | 'pass' | 'action' | 'state' | 'user' | 'violation';

/** Records what happened in virtual time, one line for each event. Its hash tells whether two runs are equal. */
export class Timeline {
  readonly #now: () => number;
  readonly #keep: boolean;
  readonly #hash = createHash('sha256');
  readonly #lastAt = new Map<LineKind, number>();
  readonly #deeds: { readonly at: number; readonly text: string }[] = [];
  readonly lines: string[] = [];

  /** @param now milliseconds since the world was created. @param keep false: keep only the hash */
  constructor(now: () => number, keep: boolean) {
    this.#now = now;
    this.#keep = keep;
  }

  add(kind: LineKind, text: string): void {
    const line = `${(this.#now() / 1000).toFixed(3).padStart(10)} ${kind.padEnd(9)} ${text}`;
    this.#lastAt.set(kind, this.#now());
    if (kind === 'fault' || kind === 'user') this.#deeds.push({ at: this.#now(), text });
    this.#hash.update(line);
    if (this.#keep) this.lines.push(line);
  }

  /** Milliseconds since the last line of this kind. */
  since(kind: LineKind): number {
    return this.#now() - (this.#lastAt.get(kind) ?? -Infinity);
  }

  /** What faults and people have done in the last milliseconds. */
  listDeeds(within: number): readonly string[] {
    return this.#deeds.filter(({ at }) => this.#now() - at <= within).map(({ text }) => text);
  }

  digest(): string {
    return this.#hash.copy().digest('hex');
  }
}
