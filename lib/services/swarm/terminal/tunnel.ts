import type { Socket } from 'node:net';
import { printableLine } from '../../../base/text/printable.ts';
import { OperateError } from '../../../operate/errors.ts';
import type { Operator } from '../../../operate/operator.ts';
import { SendCredit } from './credit.ts';
import type { Frame } from './frames.ts';
import { type MachineTerminal, openTerminal } from './open-terminal.ts';
import { accepted, askManager } from './requests.ts';
import { refusal } from './streams.ts';

/** Each has a window of its own, so this also limits the memory on both ends. */
const MOST_CONNECTIONS = 256;
/** The bytes at the start of a frame that name its connection. */
const NAME = 4;

interface Passing {
  readonly socket: Socket;
  readonly credit: SendCredit;
  refused(reason: string): void;
}

/** Passes TCP connections to one container, all through one session. `templates/README.md` describes the frames. */
export class Tunnel {
  /** Resolves with the reason when the task has ended or the session is lost. All its connections are closed then. */
  readonly ended: Promise<string>;
  readonly #terminal: MachineTerminal;
  readonly #open = new Map<number, Passing>();
  #count = 0;
  #hasEnded = false;

  /** @param terminal its machine has accepted the request `forward` */
  constructor(terminal: MachineTerminal) {
    this.#terminal = terminal;
    this.ended = this.#listen();
  }

  /**
   * Connects a socket with a port of the container.
   * @param socket must allow half-open connections, and have a listener for errors
   * @param refused called if no connection comes about
   */
  pass(socket: Socket, port: number, refused: (reason: string) => void): void {
    if (socket.destroyed) return;
    if (this.#hasEnded || this.#open.size >= MOST_CONNECTIONS) {
      refused(this.#hasEnded ? 'its task has ended' : `${MOST_CONNECTIONS} connections are open. Close some`);
      socket.resetAndDestroy();
      return;
    }
    const id = ++this.#count;
    const credit = new SendCredit();
    this.#open.set(id, { socket, credit, refused });
    this.#send('B', id, String(port));
    socket.once('close', () => {
      credit.end();
      const isComplete = socket.readableEnded && socket.writableFinished;
      if (!isComplete && this.#open.delete(id)) this.#send('K', id);
    });
    void this.#passInput(id, socket, credit);
  }

  close(): void {
    this.#terminal.close();
  }

  async #passInput(id: number, socket: Socket, credit: SendCredit): Promise<void> {
    try {
      for await (const chunk of credit.pace(socket.iterator({ destroyOnReturn: false }))) this.#send('I', id, chunk);
    } catch {
      // The listener for `close` tells the machine.
      return;
    }
    this.#send('E', id);
    if (socket.closed) this.#open.delete(id);
    else socket.once('close', () => this.#open.delete(id));
  }

  #send(kind: string, id: number, content: Buffer | string = ''): void {
    const name = Buffer.alloc(NAME);
    name.writeUInt32BE(id);
    // If the session has ended, `receive` says so.
    this.#terminal.send(kind, Buffer.concat([name, Buffer.from(content)])).catch(() => {});
  }

  async #listen(): Promise<string> {
    try {
      for (;;) {
        const frame = await this.#terminal.receive();
        if (frame.kind === 'F') return printableLine(refusal(frame.content).message);
        this.#hear(frame);
      }
    } catch (error) {
      if (!(error instanceof OperateError)) throw error;
      return `the connection to ${this.#terminal.instanceId} is lost`;
    } finally {
      this.#hasEnded = true;
      this.close();
      // Only a reset tells a program that it has not got everything.
      for (const { socket } of this.#open.values()) {
        if (socket.writableEnded) socket.destroySoon();
        else socket.resetAndDestroy();
      }
    }
  }

  #hear({ kind, content }: Frame): void {
    const id = content.length < NAME ? 0 : content.readUInt32BE();
    const passing = this.#open.get(id);
    if (passing === undefined) return;
    const { socket, credit, refused } = passing;
    const data = content.subarray(NAME);
    if (kind === 'O') socket.write(data, () => this.#send('C', id, String(data.length)));
    if (kind === 'C') credit.give(Number(data.toString()));
    if (kind === 'E') socket.end();
    if (kind !== 'K') return;
    this.#open.delete(id);
    if (data.length > 0) refused(printableLine(data.toString()));
    socket.write('', () => socket.destroyed || socket.resetAndDestroy());
  }
}

/**
 * Opens a tunnel to a running task of a service.
 * @param task its number, its machine, or the start of its id; empty: the first one
 * @throws OperateError, AWS's errors
 */
export async function openTunnel(
  operator: Operator,
  target: { readonly service: string; readonly task: string },
): Promise<Tunnel> {
  const { manager, place } = await askManager(operator, { action: 'forward', ...target });
  if (place.machine === undefined) return new Tunnel(manager);
  manager.close();
  return await openTunnelOn(operator, place.machine, place.container);
}

/** Opens a tunnel to a container whose machine is known. */
export async function openTunnelOn(
  operator: Pick<Operator, 'aws' | 'cluster'>,
  machine: string,
  container: string | undefined,
): Promise<Tunnel> {
  const terminal = await openTerminal(operator, machine);
  try {
    await terminal.send('R', { action: 'forward', container });
    await accepted(terminal);
    return new Tunnel(terminal);
  } catch (error) {
    terminal.close();
    throw error;
  }
}
