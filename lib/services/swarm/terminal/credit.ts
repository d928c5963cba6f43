/** So many bytes of input may be on their way. */
const WINDOW = 262_144;
const CHUNK = 16_384;

/** How much more this end may send. */
export class SendCredit {
  #left = WINDOW;
  #more = Promise.withResolvers<void>();

  give(bytes: number): void {
    this.#left += bytes;
    this.#more.resolve();
    this.#more = Promise.withResolvers();
  }

  /** The other end is gone, so nothing has to wait for it. */
  end(): void {
    this.give(Number.POSITIVE_INFINITY);
  }

  /** Yields the input in chunks, each when the other end has room for it. */
  async *pace(input: AsyncIterable<Buffer>): AsyncGenerator<Buffer, void> {
    for await (const data of input) {
      for (let at = 0; at < data.length; at += CHUNK) {
        const chunk = data.subarray(at, at + CHUNK);
        while (this.#left < chunk.length) await this.#more.promise;
        this.#left -= chunk.length;
        yield chunk;
      }
    }
  }
}
