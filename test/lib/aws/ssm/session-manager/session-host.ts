import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { type WebSocket, WebSocketServer } from 'ws';
import { AgentStream } from '../../../../../lab/region/ssm/sessions/agent-stream.ts';
import { channelClosed } from '../../../../../lab/region/ssm/sessions/wire.ts';
import type { ChannelTimeouts } from '../../../../../lib/aws/ssm/session-manager/data-channel.ts';
import { PAYLOAD } from '../../../../../lib/aws/ssm/session-manager/message.ts';
import type { ChannelTicket } from '../../../../../lib/aws/ssm/session-manager/ticket.ts';

/** So that a test needs no minute. */
export const HASTY: ChannelTimeouts = { silent: 400, lost: 1_500, retry: 20 };

export async function until(isTrue: () => boolean): Promise<void> {
  while (!isTrue()) await sleep(5);
}

/** Session Manager and an agent, with one session. */
export class SessionHost implements AsyncDisposable {
  /** What the operator typed. */
  typed = '';
  /** Gets what the operator types. */
  onInput: (bytes: Buffer) => void = () => {};
  /** How many connections were opened. */
  connections = 0;
  /** Neither hears nor says anything, as if a cable were cut. */
  isDeaf = false;
  readonly stream: AgentStream;
  readonly #server: WebSocketServer;
  #client: WebSocket | undefined;

  private constructor(server: WebSocketServer) {
    this.#server = server;
    this.stream = new AgentStream(
      (bytes) => this.#send(bytes),
      ({ payload, payloadType }) => {
        if (payloadType === PAYLOAD.data || payloadType === PAYLOAD.handshakeResponse) this.typed += payload.toString();
        this.onInput(payload);
      },
    );
    server.on('connection', (client) => {
      client.once('message', () => {
        this.connections += 1;
        this.#client = client;
        client.on('message', (data: Buffer) => this.isDeaf || this.stream.receive(data));
      });
    });
  }

  static async create(): Promise<SessionHost> {
    const server = new WebSocketServer({ host: '127.0.0.1', port: 0 });
    await once(server, 'listening');
    return new SessionHost(server);
  }

  get ticket(): ChannelTicket {
    return { streamUrl: `ws://127.0.0.1:${(this.#server.address() as AddressInfo).port}/`, token: 'valid' };
  }

  /** True if no client is connected. */
  get isAlone(): boolean {
    return this.#server.clients.size === 0;
  }

  say(text: string | Buffer, payloadType: number = PAYLOAD.data): void {
    this.stream.send(payloadType, Buffer.from(text));
  }

  /** Breaks the connection, but not the session. */
  breakOff(): void {
    this.#client?.terminate();
  }

  end(reason = ''): void {
    this.#send(channelClosed('ana-1', reason));
  }

  #send(bytes: Buffer): void {
    if (!this.isDeaf) this.#client?.send(bytes);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.stream.close();
    const closed = new Promise((resolve) => this.#server.close(resolve));
    // A client may be connecting just now.
    const ending = setInterval(() => {
      for (const client of this.#server.clients) client.terminate();
    }, 10);
    await closed;
    clearInterval(ending);
  }
}
