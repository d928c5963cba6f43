import { setTimeout as sleep } from 'node:timers/promises';
import { SECOND } from '../../../base/time.ts';
import { type ChannelMessage, decodeMessage, encodeMessage, MESSAGE } from './message.ts';
import { PacedQueue } from './paced-queue.ts';

/** A message that is not acknowledged after this time is sent again. */
const RESEND_MS = SECOND;
/** The maximum number of sent messages that may wait for their acknowledgement. */
const WINDOW = 200;
/** The most received messages to keep while an earlier one is missing or the reader is slow. Others must be resent. */
const MAX_KEPT = 2_000;

interface Sent {
  readonly bytes: Buffer;
  readonly firstAt: number;
  at: number;
}

/**
 * One end of a data channel: numbers its messages, repeats lost ones, and delivers those of the other end once and in
 * order. The connection below it may break and be replaced.
 * Source: `src/datachannel/streaming.go` of https://github.com/aws/session-manager-plugin
 */
export class ReliableStream {
  readonly #type: string;
  readonly #transmit: (bytes: Buffer) => void;
  readonly #deliver: (message: ChannelMessage) => void;
  readonly #sent = new Map<number, Sent>();
  /**
   * The sequence numbers of the messages that wait to be transmitted, for the first time or again. The queue limits how
   * fast they are sent.
   */
  readonly #queue = new PacedQueue<number>((sequence) => this.#transmitNow(sequence));
  readonly #kept = new Map<number, ChannelMessage>();
  readonly #end = new AbortController();
  #next = 0;
  #expected = 0;
  #isPaused = false;
  #heardAt = performance.now();
  #room = Promise.withResolvers<void>();

  /**
   * @param type the type of the messages that this end sends
   * @param transmit may lose the bytes, e.g. while there is no connection
   */
  constructor(type: string, transmit: (bytes: Buffer) => void, deliver: (message: ChannelMessage) => void) {
    this.#type = type;
    this.#transmit = transmit;
    this.#deliver = deliver;
    void this.#resend();
  }

  /**
   * Queues a message for sending. Resolves as soon as few enough messages are unacknowledged that the caller may send
   * the next one.
   */
  async send(payloadType: number, payload: Buffer): Promise<void> {
    if (this.#end.signal.aborted) return;
    const sequence = this.#next;
    this.#next += 1;
    const bytes = encodeMessage({ type: this.#type, sequence, payloadType, payload }, Date.now());
    const now = performance.now();
    this.#sent.set(sequence, { bytes, firstAt: now, at: now });
    this.#queue.add(sequence);
    while (this.#sent.size >= WINDOW && !this.#end.signal.aborted) await this.#room.promise;
  }

  /** Handles bytes from the connection. @returns the message if it belongs to no stream, such as `channel_closed` */
  receive(bytes: Buffer): ChannelMessage | undefined {
    const message = decodeMessage(bytes);
    if (message === undefined) return undefined;
    this.#heardAt = performance.now();
    switch (message.type) {
      case MESSAGE.input:
      case MESSAGE.output:
        this.#accept(message);
        return undefined;
      case MESSAGE.acknowledge:
        this.#handleAcknowledgement(parseAcknowledgedSequence(message.payload));
        return undefined;
      default:
        return message;
    }
  }

  /** Sends everything again that may be lost, e.g. on a new connection. */
  repeat(): void {
    for (const sequence of this.#sent.keys()) this.#queue.add(sequence);
  }

  /** Delivers nothing until `resume`, because the reader is slow. */
  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    this.#isPaused = false;
    this.#deliverKept();
  }

  /**
   * For how many milliseconds nothing has arrived while a sent message is unacknowledged. 0 if there is no such
   * message.
   */
  get silentMs(): number {
    const [oldest] = this.#sent.values();
    return oldest === undefined ? 0 : performance.now() - Math.max(oldest.firstAt, this.#heardAt);
  }

  /** Sends nothing from now on. What has arrived can still be delivered. */
  close(): void {
    this.#end.abort();
    this.#queue.clear();
    this.#room.resolve();
  }

  #accept(message: ChannelMessage): void {
    if (message.sequence >= this.#expected) {
      if (this.#kept.size >= MAX_KEPT && message.sequence !== this.#expected) return;
      this.#kept.set(message.sequence, message);
    }
    this.#acknowledge(message);
    this.#deliverKept();
  }

  #deliverKept(): void {
    while (!this.#isPaused) {
      const next = this.#kept.get(this.#expected);
      if (next === undefined) return;
      this.#kept.delete(this.#expected);
      this.#expected += 1;
      this.#deliver(next);
    }
  }

  #acknowledge({ type, id, sequence }: ChannelMessage): void {
    const content = {
      AcknowledgedMessageType: type,
      AcknowledgedMessageId: id,
      AcknowledgedMessageSequenceNumber: sequence,
      IsSequentialMessage: true,
    };
    const payload = Buffer.from(JSON.stringify(content));
    this.#transmit(encodeMessage({ type: MESSAGE.acknowledge, sequence: 0, payloadType: 0, payload }, Date.now()));
  }

  #handleAcknowledgement(sequence: number): void {
    const known = this.#sent.get(sequence);
    if (known === undefined) return;
    this.#sent.delete(sequence);
    this.#queue.delete(sequence);
    // Resend the unacknowledged messages that were transmitted before the one that has just been acknowledged. The
    // connection keeps messages in order, so they must have been lost.
    for (const [earlier, sent] of this.#sent) {
      if (earlier > sequence) break;
      if (sent.at < known.at) this.#queue.add(earlier);
    }
    this.#room.resolve();
    this.#room = Promise.withResolvers();
  }

  #transmitNow(sequence: number): void {
    const sent = this.#sent.get(sequence);
    if (sent === undefined) return;
    sent.at = performance.now();
    this.#transmit(sent.bytes);
  }

  async #resend(): Promise<void> {
    const { signal } = this.#end;
    while (!signal.aborted) {
      await sleep(RESEND_MS / 4, undefined, { signal, ref: false }).catch(() => {});
      const [oldest] = this.#sent;
      if (oldest === undefined || signal.aborted) continue;
      const [sequence, { at }] = oldest;
      if (performance.now() - at >= RESEND_MS) this.#queue.add(sequence);
    }
  }
}

/** The number that an acknowledgement names; -1 if it names none. */
function parseAcknowledgedSequence(payload: Buffer): number {
  try {
    const { AcknowledgedMessageSequenceNumber: sequence } = Object(JSON.parse(payload.toString()));
    return Number(sequence ?? -1);
  } catch {
    return -1;
  }
}
