/**
 * AWS's plugin and agent sleep a millisecond after each message, and so stay below 1,000 messages a second.
 * Source: `handleKeyboardInput` in https://github.com/aws/session-manager-plugin
 */
const PAUSE_MS = 1.1;
/**
 * If the queue's timer fires late, the queue passes on several items at once to catch up, but for at most this many
 * milliseconds of delay. Timers on Windows tick only every 16 ms.
 */
const MAX_LATE_MS = 16;

/**
 * A queue that hands its items to a callback in their order, and no faster than AWS's Session Manager plugin sends
 * messages. Adding an item that is already in the queue has no effect.
 */
export class PacedQueue<T> {
  readonly #deliver: (item: T) => void;
  readonly #waiting = new Set<T>();
  #nextAt = 0;
  #timer: NodeJS.Timeout | undefined;

  constructor(deliver: (item: T) => void) {
    this.#deliver = deliver;
  }

  add(item: T): void {
    this.#waiting.add(item);
    if (this.#timer !== undefined) return;
    this.#nextAt = Math.max(this.#nextAt, performance.now());
    this.#deliverDueItems();
  }

  delete(item: T): void {
    this.#waiting.delete(item);
  }

  clear(): void {
    this.#waiting.clear();
  }

  #deliverDueItems(): void {
    const now = performance.now();
    this.#nextAt = Math.max(this.#nextAt, now - MAX_LATE_MS);
    this.#timer = undefined;
    for (const item of this.#waiting) {
      if (this.#nextAt > now) {
        this.#timer = setTimeout(() => this.#deliverDueItems(), this.#nextAt - now);
        return;
      }
      this.#waiting.delete(item);
      this.#nextAt += PAUSE_MS;
      this.#deliver(item);
    }
  }
}
