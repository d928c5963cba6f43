import { once } from 'node:events';
import { get } from 'node:http';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { SECOND } from '../../../lib/base/time.ts';
import { repeat } from '../volumes/repeat.ts';
import { SERVERS, type Server, type Visit } from './evidence.ts';

const TIMEOUT = 10 * SECOND;
const PAGES: Readonly<Record<Server, readonly [host: string, path: string]>> = {
  web: ['web.example.com', '/'],
  db: ['web.example.com', '/write'],
  api: ['web.example.com', '/api'],
  slow: ['slow.example.com', '/'],
};

/** Sends one request a second to each server, through the load balancer, and notes the answers. */
export class Visitors implements AsyncDisposable {
  readonly visits: Visit[] = [];
  /** The numbers of the writes that the app has acknowledged. */
  readonly acknowledged = new Set<number>();
  readonly #balancer: string;
  readonly #loop: AsyncDisposable;
  readonly #open = new Set<Promise<void>>();
  #count = 0;

  constructor(balancer: string) {
    if (!balancer.startsWith('127.')) throw new Error(`The lab's load balancer has no local address: "${balancer}".`);
    this.#balancer = balancer;
    this.#loop = repeat(SECOND, async () => {
      for (const server of SERVERS) {
        const visit = this.#visit(server).finally(() => this.#open.delete(visit));
        this.#open.add(visit);
      }
    });
  }

  /** Waits for the requests that have begun, because a request that hangs is not yet among the visits. */
  async finishOpenVisits(): Promise<void> {
    await Promise.all(this.#open);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#loop[Symbol.asyncDispose]();
    await this.finishOpenVisits();
  }

  async #visit(server: Server): Promise<void> {
    // In a fixed order, a round robin would give each kind of request to the same machine every time.
    await sleep(Math.random() * SECOND);
    this.#count += 1;
    const [at, number] = [Date.now(), this.#count];
    const answer = await this.#request(server, number).catch(() => undefined);
    if (server === 'db' && answer !== undefined) this.acknowledged.add(number);
    this.visits.push({ server, at, answer });
  }

  async #request(server: Server, number: number): Promise<string | undefined> {
    const [host, path] = PAGES[server];
    const options = { headers: { host }, agent: false, signal: AbortSignal.timeout(TIMEOUT) };
    // An error after the headers also ends the body, but would end the process without a listener here.
    const request = get(`http://${this.#balancer}${path}?${number}`, options).on('error', () => {});
    const [response] = await once(request, 'response');
    const body = await text(response);
    return response.statusCode === 200 ? body : undefined;
  }
}
