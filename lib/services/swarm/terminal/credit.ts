/** How many bytes of input may be sent before the other end has acknowledged them. */
const WINDOW = 262_144;
const CHUNK = 16_384;

/** Flow control for a stream: counts how many more bytes this end may send. */
export class SendCredit {
  #left = WINDOW;
  #more = Promise.withResolvers<void>();

  give(bytes: number): void {
    this.#left += bytes;
    this.#more.resolve();
    this.#more = Promise.withResolvers();
  }

  /**
   * Lets all further bytes pass without an acknowledgement. Call it when the other end is gone, so that no sender waits
   * for it forever.
   */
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
