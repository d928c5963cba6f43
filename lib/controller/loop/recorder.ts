import { UnwritableItemError } from '../../aws/store/errors.ts';
import { type ClusterStatus, type EventRecord, type Lease, LeaseLostError } from '../../aws/store/store.ts';
import { awaitAtMost } from '../../base/clock.ts';
import { discardEvent } from './events/event-log.ts';
import type { ReconcileDependencies } from './reconcile.ts';
import type { SideWork } from './side-work.ts';

/** A pass waits this many milliseconds for a table that has answered so far. */
const PATIENCE = 1_000;
/** While the log fails, this many events without a notice wait for it. The function's own log has the others. */
const MOST_WAITING = 200;

type Tools = Pick<ReconcileDependencies, 'store' | 'clock' | 'sender' | 'correlationId'>;

/** Keeps the status and the event log beside the passes, so that a repair neither fails nor waits with them. */
export class Recorder {
  readonly #tools: Tools;
  readonly #side: SideWork;
  readonly #lease: Lease;
  #status: ClusterStatus | undefined;
  #stored: ClusterStatus | undefined;
  #storedUnlogged = 0;
  #isRead = false;
  #events: readonly EventRecord[] = [];
  #running: Promise<void> | undefined;
  #hasNews = false;
  #error: unknown;

  constructor(tools: Tools, side: SideWork, lease: Lease) {
    this.#tools = tools;
    this.#side = side;
    this.#lease = lease;
  }

  /** The newest status, even if it is not stored yet. */
  get status(): ClusterStatus | undefined {
    return this.#status;
  }

  /** False until the stored status is read. Until then, a pass can't tell what has changed, and stores none. */
  get isRead(): boolean {
    return this.#isRead;
  }

  /** Why something is not recorded; `undefined`: the last attempt has succeeded. */
  get error(): unknown {
    return this.#error;
  }

  /** The first call also reads the stored status. @throws LeaseLostError */
  async record(events: readonly EventRecord[], status = this.#status): Promise<void> {
    const { correlationId } = this.#tools;
    this.#events = [...this.#events, ...events.map((event) => ({ ...event, ...(correlationId && { correlationId }) }))];
    this.#status = status;
    this.#hasNews = true;
    const isPrompt = this.#running === undefined && this.#error === undefined;
    this.#running ??= this.#run();
    await this.settled(isPrompt ? PATIENCE : 0);
  }

  /** Waits for the writes, for at most this many milliseconds. @throws LeaseLostError */
  async settled(patience: number, signal?: AbortSignal): Promise<void> {
    const { clock } = this.#tools;
    if (this.#running !== undefined && patience > 0) await awaitAtMost(this.#running, { clock, patience, signal });
    if (this.#error instanceof LeaseLostError) throw this.#error;
  }

  async #run(): Promise<void> {
    do {
      this.#hasNews = false;
      this.#error = await this.#write().catch((error: unknown) => error);
    } while (this.#hasNews && !(this.#error instanceof LeaseLostError));
    this.#running = undefined;
  }

  /** @returns the first error */
  async #write(): Promise<unknown> {
    const errors: unknown[] = [];
    const attempt = (work: string, run: () => Promise<void>) =>
      this.#side.attempt(work, () =>
        run().catch((error: unknown) => {
          errors.push(error);
          throw error;
        }),
      );
    if (!this.#isRead) await attempt('reading the status', () => this.#read());
    // The status follows its events. After a crash in between, the next pass finds the same changes.
    const [status, events] = [this.#status, this.#events];
    if (events.length > 0) await attempt('logging events', () => this.#log(events));
    const unlogged = this.#events.filter((event) => event.notice !== undefined && events.includes(event));
    const isStored = status === this.#stored && unlogged.length === this.#storedUnlogged;
    if (!this.#isRead || status === undefined || isStored) return errors[0];
    await attempt('storing the status', async () => {
      await this.#tools.store.putStatus(this.#lease, {
        ...status,
        unlogged: unlogged.length > 0 ? unlogged : undefined,
      });
      this.#stored = status;
      this.#storedUnlogged = unlogged.length;
    });
    return errors[0];
  }

  async #read(): Promise<void> {
    const { store, clock } = this.#tools;
    const stored = await store.status((item) => {
      this.#events = [...this.#events, discardEvent(item, this.#lease.fence, clock.now())];
    });
    const { unlogged = [] } = stored ?? {};
    this.#status = stored;
    this.#stored = stored;
    this.#storedUnlogged = unlogged.length;
    this.#events = [...unlogged, ...this.#events];
    if (stored !== undefined) this.#side.inherit(stored);
    this.#isRead = true;
  }

  async #log(events: readonly EventRecord[]): Promise<void> {
    const { store, sender } = this.#tools;
    let left: readonly EventRecord[] = [];
    try {
      await store.log(events);
    } catch (error) {
      // An event that can never be written must not hold up the others.
      if (error instanceof UnwritableItemError) await Promise.allSettled(events.map((event) => store.log([event])));
      else left = events.filter(({ notice }, index) => notice !== undefined || events.length - index <= MOST_WAITING);
      throw error;
    } finally {
      this.#events = [...left, ...this.#events.slice(events.length)];
    }
    if (events.some(({ notice }) => notice !== undefined)) sender?.start();
  }
}
