import { once } from 'node:events';
import { createServer, type Server, type Socket } from 'node:net';
import { CliError } from '../cli-error.ts';
import { EXIT } from '../exit-codes.ts';

/** A port on this computer, and the one in a container that it leads to. */
export interface PortPair {
  /** The port on this computer, or 0 for any free port. */
  readonly local: number;
  readonly remote: number;
}

const MAX_PORT = 65_535;

/** Reads `5432`, `15432:5432` or `:5432`, also as a Compose file writes it: `127.0.0.1:5432:5432`. @throws CliError */
export function readPortPair(text: string): PortPair {
  const [, local, remote = ''] = /^(?:(?:127\.0\.0\.1:|localhost:)?(\d{0,5}):)?(\d{1,5})(?:\/tcp)?$/.exec(text) ?? [];
  const pair = { local: Number(local ?? remote), remote: Number(remote) };
  if (pair.remote >= 1 && pair.remote <= MAX_PORT && pair.local <= MAX_PORT) return pair;
  const remedy = `Name a TCP port from 1 to ${MAX_PORT}: 5432, or 15432:5432 for another one on this computer.`;
  throw new CliError(EXIT.usage, `"${text}" is not a port`, remedy);
}

export interface ListeningPort extends PortPair, Disposable {}

/**
 * Opens a TCP port on the loopback addresses 127.0.0.1 and ::1, so that only programs on this computer can connect.
 * @throws CliError if the port is in use, or the user may not open it
 */
export async function listenOnLoopback(pair: PortPair, accept: (socket: Socket) => void): Promise<ListeningPort> {
  const servers: Server[] = [];
  const close = (): void => {
    for (const server of servers) server.close();
  };
  const listen = async (host: string, port: number): Promise<number> => {
    const server = createServer({ allowHalfOpen: true, noDelay: true }, accept);
    await once(server.listen({ host, port }), 'listening');
    servers.push(server);
    const address = server.address();
    return typeof address === 'object' && address !== null ? address.port : port;
  };
  try {
    const local = await listen('127.0.0.1', pair.local);
    // The port is also opened on ::1, because many clients try that address first for `localhost`, and must not reach
    // another program there.
    await listen('::1', local).catch((error: unknown) => {
      if (codeOf(error) === 'EADDRINUSE') throw error;
    });
    return { ...pair, local, [Symbol.dispose]: close };
  } catch (error) {
    close();
    const why = REFUSALS[codeOf(error) ?? ''];
    if (why === undefined) throw error;
    const remedy = `Choose another port here, as in ${suggestOtherPort(pair.local)}:${pair.remote}, or any free one: :${pair.remote}`;
    throw new CliError(EXIT.usage, `port ${pair.local} of this computer ${why}`, remedy);
  }
}

const REFUSALS: Readonly<Record<string, string>> = {
  EADDRINUSE: 'is in use',
  EACCES: "needs rights that you don't have",
};

function codeOf(error: unknown): string | undefined {
  return error instanceof Error && 'code' in error ? String(error.code) : undefined;
}

function suggestOtherPort(port: number): number {
  return port + (port < 50_000 ? 10_000 : -10_000);
}
