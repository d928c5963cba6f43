/** A token bucket as AWS describes it: refilled every second, never above its size. Times are monotonic milliseconds. */
export class TokenBucket {
  readonly #size: number;
  readonly #refill: number;
  /** Negative while callers wait for tokens. */
  #tokens: number;
  #refilledAt: number | undefined;

  constructor(size: number, refill: number) {
    this.#size = size;
    this.#refill = refill;
    this.#tokens = size;
  }

  /** Milliseconds until the bucket has this many tokens, or is full if its size is smaller. */
  waitFor(count: number, now: number): number {
    this.#fill(now);
    const missing = this.#need(count) - this.#tokens;
    if (missing <= 0 || this.#refilledAt === undefined) return 0;
    return this.#refilledAt + Math.ceil(missing / this.#refill) * 1000 - now;
  }

  take(count: number): void {
    this.#tokens -= this.#need(count);
  }

  drain(now: number): void {
    this.#fill(now);
    this.#tokens = Math.min(this.#tokens, 0);
  }

  #need(count: number): number {
    return Math.min(count, this.#size);
  }

  /** Counts whole seconds since the first call. AWS's seconds start at another time, but as many have passed. */
  #fill(now: number): void {
    if (this.#refilledAt === undefined || this.#tokens >= this.#size) {
      this.#refilledAt = now;
      return;
    }
    const seconds = Math.floor((now - this.#refilledAt) / 1000);
    this.#refilledAt += seconds * 1000;
    this.#tokens = Math.min(this.#size, this.#tokens + seconds * this.#refill);
  }
}
