import { UnwritableItemError } from '../../aws/store/errors.ts';
import type { EventRecord } from '../../aws/store/events.ts';
import type { ClusterStatus } from '../../aws/store/status.ts';
import { type Lease, LeaseLostError } from '../../aws/store/store.ts';
import { awaitAtMost } from '../../base/clock.ts';
import { type Milliseconds, SECOND } from '../../base/time.ts';
import { createDiscardedItemEvent } from './events/event-log.ts';
import type { ReconcileDependencies } from './reconcile.ts';
import type { SideWork } from './side-work.ts';

/** The repair loop waits this long for its status and events to be written, as long as DynamoDB has been answering. */
const WRITE_TIMEOUT = SECOND;
/**
 * While the event log can't be written, this many events that notify nobody are kept for a retry. Older events are only
 * in the Lambda function's own log.
 */
const MAX_WAITING_EVENTS = 200;

type Tools = Pick<ReconcileDependencies, 'store' | 'clock' | 'sender' | 'correlationId'>;

/** Writes the status and the event log in the background, so that a failing or slow write can't hold up a repair. */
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
  #hasUnwrittenChanges = false;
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

  /**
   * False until the stored status is read. Until then, the controller can't tell what has changed, and stores no
   * status.
   */
  get isRead(): boolean {
    return this.#isRead;
  }

  /** The error of the last attempt to write the status and the events, or `undefined` if that attempt succeeded. */
  get error(): unknown {
    return this.#error;
  }

  /**
   * Queues the events and the status for writing, and waits briefly. The first call also reads the stored status.
   * @throws LeaseLostError
   */
  async record(events: readonly EventRecord[], status = this.#status): Promise<void> {
    const { correlationId } = this.#tools;
    this.#events = [...this.#events, ...events.map((event) => ({ ...event, ...(correlationId && { correlationId }) }))];
    this.#status = status;
    this.#hasUnwrittenChanges = true;
    const isPrompt = this.#running === undefined && this.#error === undefined;
    this.#running ??= this.#run();
    await this.settled(isPrompt ? WRITE_TIMEOUT : 0);
  }

  /** Waits until the queued writes are done, or the timeout is over. @throws LeaseLostError */
  async settled(timeout: Milliseconds, signal?: AbortSignal): Promise<void> {
    const { clock } = this.#tools;
    if (this.#running !== undefined && timeout > 0) await awaitAtMost(this.#running, { clock, timeout, signal });
    if (this.#error instanceof LeaseLostError) throw this.#error;
  }

  async #run(): Promise<void> {
    do {
      this.#hasUnwrittenChanges = false;
      this.#error = await this.#write().catch((error: unknown) => error);
    } while (this.#hasUnwrittenChanges && !(this.#error instanceof LeaseLostError));
    this.#running = undefined;
  }

  /** Tries to write all queued events and the status. Returns the first error, if there was one. */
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
    // Write the events before the status, so that after a crash in between, the controller finds the same changes
    // again.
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
      this.#events = [...this.#events, createDiscardedItemEvent(item, this.#lease.fence, clock.now())];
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
    let toRetry: readonly EventRecord[] = [];
    try {
      await store.log(events);
    } catch (error) {
      // An event that can never be written must not hold up the others.
      if (error instanceof UnwritableItemError) await Promise.allSettled(events.map((event) => store.log([event])));
      else
        toRetry = events.filter(
          ({ notice }, index) => notice !== undefined || events.length - index <= MAX_WAITING_EVENTS,
        );
      throw error;
    } finally {
      this.#events = [...toRetry, ...this.#events.slice(events.length)];
    }
    if (events.some(({ notice }) => notice !== undefined)) sender?.start();
  }
}
