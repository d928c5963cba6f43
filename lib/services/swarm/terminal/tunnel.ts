import type { Socket } from 'node:net';
import { printableLine } from '../../../base/text/printable.ts';
import { OperateError } from '../../../operate/errors.ts';
import type { Operator } from '../../../operate/operator.ts';
import { SendCredit } from './credit.ts';
import type { Frame } from './frames.ts';
import { type MachineTerminal, openTerminal } from './open-terminal.ts';
import { askManager, awaitAcceptance } from './requests.ts';
import { parseTerminalRefusal } from './streams.ts';

/** The most connections in one tunnel. Each has its own send window, so this also limits the memory on both ends. */
const MAX_CONNECTIONS = 256;
/** The number of bytes at the start of a frame that identify its connection. */
const ID_BYTES = 4;

interface TunnelConnection {
  readonly socket: Socket;
  readonly credit: SendCredit;
  refused(reason: string): void;
}

/** Passes TCP connections to one container, all through one session. `templates/README.md` describes the frames. */
export class Tunnel {
  /** Resolves with the reason when the task has ended or the session is lost. All its connections are closed then. */
  readonly ended: Promise<string>;
  readonly #terminal: MachineTerminal;
  readonly #open = new Map<number, TunnelConnection>();
  #count = 0;
  #hasEnded = false;

  /**
   * Starts to pass on what the machine sends for the tunnel's connections.
   * @param terminal a session whose machine has accepted the request `forward`
   */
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
    if (this.#hasEnded || this.#open.size >= MAX_CONNECTIONS) {
      refused(this.#hasEnded ? 'its task has ended' : `${MAX_CONNECTIONS} connections are open. Close some`);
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
      // An error of the local socket needs no handling here, because the socket then closes, and its `close` listener
      // tells the machine.
      return;
    }
    this.#send('E', id);
    if (socket.closed) this.#open.delete(id);
    else socket.once('close', () => this.#open.delete(id));
  }

  #send(kind: string, id: number, content: Buffer | string = ''): void {
    const name = Buffer.alloc(ID_BYTES);
    name.writeUInt32BE(id);
    // A failed send is ignored, because `receive` reports the end of the session.
    this.#terminal.send(kind, Buffer.concat([name, Buffer.from(content)])).catch(() => {});
  }

  async #listen(): Promise<string> {
    try {
      for (;;) {
        const frame = await this.#terminal.receive();
        if (frame.kind === 'F') return printableLine(parseTerminalRefusal(frame.content).message);
        this.#handleFrame(frame);
      }
    } catch (error) {
      if (!(error instanceof OperateError)) throw error;
      return `the connection to ${this.#terminal.instanceId} is lost`;
    } finally {
      this.#hasEnded = true;
      this.close();
      // Unfinished connections are reset, because only a reset tells a program that data is missing.
      for (const { socket } of this.#open.values()) {
        if (socket.writableEnded) socket.destroySoon();
        else socket.resetAndDestroy();
      }
    }
  }

  #handleFrame({ kind, content }: Frame): void {
    const id = content.length < ID_BYTES ? 0 : content.readUInt32BE();
    const connection = this.#open.get(id);
    if (connection === undefined) return;
    const { socket, credit, refused } = connection;
    const data = content.subarray(ID_BYTES);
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
 * @param target its `task` is a task's number, its machine, or the start of its ID; empty for the first task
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
    await awaitAcceptance(terminal);
    return new Tunnel(terminal);
  } catch (error) {
    terminal.close();
    throw error;
  }
}
