import { type IncomingMessage, request } from 'node:http';
import { text } from 'node:stream/consumers';
import { ClaimError } from '../progress.ts';

const TIMEOUT_MS = 30_000;
/** A visitor who waits longer than this takes the site for down. */
const VISIT_TIMEOUT_MS = 3_000;

/** Uses the demo's app through its URL, and remembers the entries that the app has confirmed. */
export class Site {
  readonly url: string;
  readonly #written: string[] = [];

  constructor(url: string) {
    this.url = url;
  }

  get written(): readonly string[] {
    return this.#written;
  }

  async write(entry: string): Promise<void> {
    await this.#send(TIMEOUT_MS, new URLSearchParams({ text: entry }).toString());
    this.#written.push(entry);
  }

  /** Reads the page, which must have every entry written so far. @returns those entries @throws ClaimError */
  async readBack(): Promise<readonly string[]> {
    const page = await this.#send(TIMEOUT_MS);
    const listed = [...page.matchAll(/<li>(.*?)<\/li>/g)].map(([, entry = '']) => entry);
    const lost = this.#written.filter((entry) => !listed.includes(entry));
    if (lost.length > 0) throw new ClaimError('the app has lost entries', lost.join(', '));
    return listed.filter((entry) => this.#written.includes(entry));
  }

  answers(): Promise<boolean> {
    return this.#send(VISIT_TIMEOUT_MS).then(
      () => true,
      () => false,
    );
  }

  async #send(timeoutMs: number, form?: string): Promise<string> {
    const method = form === undefined ? 'GET' : 'POST';
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      // Each request gets its own connection, like a new visitor.
      const options = { method, agent: false, signal: AbortSignal.timeout(timeoutMs) };
      request(this.url, options, resolve).on('error', reject).end(form);
    });
    const body = await text(response);
    const { statusCode = 500 } = response;
    if (statusCode >= 400) throw new ClaimError(`${method} ${this.url}`, `status ${statusCode}`);
    return body;
  }
}
