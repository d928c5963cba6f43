import { randomUUID } from 'node:crypto';
import { Duplex } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { WebSocket } from 'ws';
import { SECOND } from '../../../base/time.ts';
import { errorCode, errorMessage, isAwsError, isUnavailable } from '../../errors.ts';
import { connectSocket } from './connect-socket.ts';
import { answerHandshake } from './handshake.ts';
import { type ChannelMessage, MESSAGE, PAYLOAD } from './message.ts';
import { ReliableStream } from './reliable-stream.ts';
import { parseClosingReason, SessionEndedError, SocketFailedError, type SocketFailure } from './session-end.ts';
import type { ChannelTicket } from './ticket.ts';

/** How long a channel waits, in milliseconds. */
export interface ChannelTimeouts {
  /** A connection counts as dead if a sent message is unacknowledged and nothing has arrived for this long. */
  readonly silent: number;
  /** The session counts as lost if nothing has arrived for this long after a connection broke. */
  readonly lost: number;
  /** The pause between two attempts to connect. */
  readonly retry: number;
}

/** With these timeouts and the operator's keep-alive messages, a dead connection ends within a minute. */
const DEFAULT_TIMEOUTS: ChannelTimeouts = { silent: 10 * SECOND, lost: 30 * SECOND, retry: SECOND };
/**
 * After how many failures of one kind in a row a session that has not begun is given up. A session that has begun is
 * always retried until its timeout, because a running command is at stake.
 */
const MAX_ATTEMPTS: Readonly<Record<SocketFailure['kind'], number>> = {
  denied: 1,
  proxy: 1,
  'proxy-sign-in': 1,
  certificate: 1,
  'not-upgraded': 3,
  rejected: 3,
  transient: Infinity,
};
/** The size of a message's payload, which is as much as the SSM agent reads at once. */
const PAYLOAD_BYTES = 1024;
const ENDED: ChannelTicket = { streamUrl: '', token: '' };
/** The version of AWS's Session Manager plugin that we claim to be. An agent may decide by it what to send. */
const CLIENT_VERSION = '1.2.764.0';

/**
 * The stream of a session: what is written reaches the standard input of the session's command, and its output is read.
 * Ends when the command does, and fails with SessionEndedError or AWS's error. Replaces a connection that breaks.
 * @param resume asks AWS for a new ticket
 */
export function openDataChannel(
  ticket: ChannelTicket,
  resume: () => Promise<ChannelTicket>,
  timeouts: ChannelTimeouts = DEFAULT_TIMEOUTS,
): DataChannel {
  return new DataChannel(ticket, resume, timeouts);
}

class DataChannel extends Duplex {
  readonly #resume: () => Promise<ChannelTicket>;
  readonly #timeouts: ChannelTimeouts;
  readonly #stream: ReliableStream;
  readonly #watch: NodeJS.Timeout;
  #socket: WebSocket | undefined;
  /** Stops using the current connection. */
  #abandonConnection: (reason: string) => void = () => {};
  #isOver = false;
  /** True once a message of the session has arrived. */
  #hasBegun = false;
  /**
   * When the connection broke, the latest failure since then, and how often that kind of failure came in a row.
   * `undefined` once a message has arrived over a new connection.
   */
  #broken: { readonly at: number; readonly last: SocketFailure; readonly repeats: number } | undefined;

  constructor(ticket: ChannelTicket, resume: () => Promise<ChannelTicket>, timeouts: ChannelTimeouts) {
    super({ allowHalfOpen: false });
    this.#resume = resume;
    this.#timeouts = timeouts;
    const transmit = (bytes: Buffer) => {
      if (this.#socket?.readyState === WebSocket.OPEN) this.#socket.send(bytes);
    };
    this.#stream = new ReliableStream(MESSAGE.input, transmit, (message) => this.#deliver(message));
    this.#watch = setInterval(() => this.#endIfDead(), timeouts.silent / 10);
    this.#stayConnected(ticket).catch((error: unknown) => this.#fail(error));
  }

  /** Ends a channel whose machine has not answered in time, and blames the connection if that is what fails. */
  timeOut(): void {
    const last = this.#broken?.last;
    if (last === undefined) this.#fail(new SessionEndedError('it does not answer'));
    else if (this.#socket?.readyState !== WebSocket.OPEN) this.#fail(this.#createError(last));
    else this.#fail(new SessionEndedError(`it does not answer, after ${last.reason}`));
  }

  #createError(failure: SocketFailure): SessionEndedError {
    return this.#hasBegun ? new SessionEndedError(failure.reason) : new SocketFailedError(failure);
  }

  override _read(): void {
    this.#stream.resume();
  }

  override _write(chunk: Buffer, _encoding: BufferEncoding, done: (error?: Error) => void): void {
    this.#send(chunk).then(() => done(), done);
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.#disconnect();
    done(error);
  }

  #disconnect(): void {
    this.#isOver = true;
    clearInterval(this.#watch);
    this.#stream.close();
    this.#closeSocket();
  }

  #closeSocket(): void {
    const socket = this.#socket;
    socket?.close();
    // A dead connection never confirms the close, and would keep the program running.
    setTimeout(() => socket?.terminate(), SECOND).unref();
  }

  async #send(chunk: Buffer): Promise<void> {
    for (let at = 0; at < chunk.length; at += PAYLOAD_BYTES) {
      await this.#stream.send(PAYLOAD.data, chunk.subarray(at, at + PAYLOAD_BYTES));
    }
  }

  #deliver({ payloadType, payload }: ChannelMessage): void {
    if (payloadType === PAYLOAD.handshakeRequest) {
      const { answer, refusal } = answerHandshake(payload, CLIENT_VERSION);
      void this.#stream.send(PAYLOAD.handshakeResponse, Buffer.from(JSON.stringify(answer)));
      if (refusal !== undefined) this.#fail(refusal);
    }
    if (payloadType === PAYLOAD.data && !this.push(payload) && !this.#isOver) this.#stream.pause();
  }

  /** Handles `channel_closed`. That message comes last, so everything that the session sent has arrived. */
  #handleClosed(payload: Buffer): void {
    this.#disconnect();
    this.#stream.resume();
    const reason = parseClosingReason(payload);
    if (reason === '') this.push(null);
    else this.#fail(new SessionEndedError(`Session Manager ended the session: ${reason}`));
  }

  async #stayConnected(first: ChannelTicket): Promise<void> {
    for (let ticket: ChannelTicket | undefined = first; !this.#isOver; ticket = await this.#nextTicket()) {
      if (ticket === undefined) continue;
      if (ticket.token === '') throw this.#explainEnd();
      const last = await this.#useConnection(ticket);
      if (this.#isOver) return;
      this.#closeSocket();
      this.#noteFailure(last);
    }
  }

  /** @throws SocketFailedError if another attempt is pointless */
  #noteFailure(last: SocketFailure): void {
    const repeats = this.#broken?.last.kind === last.kind ? this.#broken.repeats + 1 : 1;
    this.#broken = { at: this.#broken?.at ?? performance.now(), last, repeats };
    if (!this.#hasBegun && repeats >= MAX_ATTEMPTS[last.kind]) throw new SocketFailedError(last);
  }

  /** Explains a session that can't be resumed. If it never began, the cause is the connection that has failed. */
  #explainEnd(): SessionEndedError {
    if (!this.#hasBegun && this.#broken !== undefined) return new SocketFailedError(this.#broken.last);
    return new SessionEndedError('Session Manager ended the session');
  }

  /** Pauses, then asks for a ticket for a new connection. Returns `undefined` if AWS can't answer now. */
  async #nextTicket(): Promise<ChannelTicket | undefined> {
    await sleep(this.#timeouts.retry);
    if (this.#isOver) return undefined;
    try {
      return await this.#resume();
    } catch (error) {
      if (isUnavailable(error)) return undefined;
      if (errorCode(error) === 'DoesNotExistException') return ENDED;
      throw error;
    }
  }

  /** Uses one connection until it ends. @returns why it ended */
  #useConnection(ticket: ChannelTicket): Promise<SocketFailure> {
    const { promise, resolve } = Promise.withResolvers<SocketFailure>();
    const socket = connectSocket(ticket, resolve);
    this.#socket = socket;
    this.#abandonConnection = (reason) => resolve({ kind: 'transient', host: new URL(ticket.streamUrl).host, reason });
    socket.addEventListener('open', () => {
      socket.send(buildOpeningMessage(ticket.token));
      this.#stream.repeat();
    });
    socket.on('message', (data: Buffer) => {
      if (this.#socket !== socket || this.#isOver) return;
      this.#broken = undefined;
      this.#hasBegun = true;
      const message = this.#stream.receive(data);
      if (message?.type === MESSAGE.closed) this.#handleClosed(message.payload);
    });
    return promise;
  }

  #endIfDead(): void {
    const { silent, lost } = this.#timeouts;
    const isWaiting = this.#stream.silentMs > 0 || this.#socket?.readyState !== WebSocket.OPEN;
    if (this.#broken === undefined) {
      // Abandon a connection over which nothing arrives, because the WebSocket itself may need minutes to notice that
      // it is dead.
      if (this.#stream.silentMs >= silent) this.#abandonConnection('the machine no longer answers');
    } else if (isWaiting && performance.now() - this.#broken.at >= lost) {
      this.#fail(this.#createError(this.#broken.last));
    }
  }

  #fail(error: unknown): void {
    if (error instanceof SessionEndedError || isAwsError(error)) this.destroy(error);
    else this.destroy(new SessionEndedError(errorMessage(error)));
  }
}

function buildOpeningMessage(token: string): string {
  return JSON.stringify({
    MessageSchemaVersion: '1.0',
    RequestId: randomUUID(),
    TokenValue: token,
    ClientId: randomUUID(),
    ClientVersion: CLIENT_VERSION,
  });
}
