import { createServer } from 'node:http';
import type { Duplex } from 'node:stream';
import { WebSocketServer } from 'ws';
import { CONSOLE_PATH } from './console/console.ts';
import type { ControlHandler } from './control/control.ts';
import { closeServer, listening } from './region/listening.ts';
import { readRequest, writeResponse } from './region/node-http.ts';
import type { Region } from './region/region.ts';
import type { ServiceRequest, ServiceResponse } from './region/service.ts';
import { createSessionHost } from './region/ssm/sessions/agent-end.ts';
import { SESSIONS_PATH } from './region/ssm/sessions/session.ts';

export interface LabServer {
  /** E.g. `http://127.0.0.1:4566`, for `AWS_ENDPOINT_URL`. */
  readonly url: string;
  close(): Promise<void>;
}

/** Another process uses the port. */
export class PortTakenError extends Error {
  readonly code = 'PortTaken';
  constructor(port: number) {
    super(
      `port ${port} of 127.0.0.1 is in use. Stop the process that uses it, or choose another port (0 picks a free one).`,
    );
    this.name = 'PortTakenError';
  }
}

/** The lab's own HTTP handlers, next to the region's AWS APIs. */
export interface LabHandlers {
  /** Handles paths below `/_lab/`. */
  readonly control: ControlHandler;
  /** Shows the dashboards in a browser, below `/_lab/console`. */
  readonly console: (request: ServiceRequest) => Promise<ServiceResponse>;
}

/**
 * Whether a browser sends the request for another website than the lab's console. Such a site could run commands as root
 * on the machines. Browsers name the site in each request that can change something.
 */
function isFromWebsite({ headers: { origin } }: ServiceRequest): boolean {
  return origin !== undefined && !/^http:\/\/(127\.0\.0\.1|localhost)(:\d+)?$/.test(origin);
}

function refuseUpgrade(socket: Duplex, body: string): void {
  // The client may hang up as soon as it has read the status.
  socket.on('error', () => socket.destroy());
  socket.once('finish', () => socket.destroy());
  socket.end(
    `HTTP/1.1 403 Forbidden\r\nConnection: close\r\nContent-Length: ${Buffer.byteLength(body)}\r\n\r\n${body}`,
  );
}

/**
 * Serves the region's AWS APIs on 127.0.0.1, and the lab's own pages and commands below `/_lab/`.
 *
 * @throws PortTakenError
 */
export async function startLabServer(region: Region, lab: LabHandlers, port: number): Promise<LabServer> {
  const answer = async (request: ServiceRequest): Promise<ServiceResponse> => {
    const { path } = request;
    if (isFromWebsite(request)) return { status: 403, headers: {}, body: 'the lab serves no other websites' };
    if (path === CONSOLE_PATH || path.startsWith(`${CONSOLE_PATH}/`)) return lab.console(request);
    return path.startsWith('/_lab/') ? lab.control(request) : region.handle(request);
  };
  const server = createServer((message, response) => {
    readRequest(message)
      .then(answer)
      .then(
        (result) => writeResponse(response, result),
        (error: unknown) => writeResponse(response, { status: 400, headers: {}, body: String(error) }),
      );
  });
  const { sessions } = region.internals.ssm;
  const connect = createSessionHost(sessions);
  const sockets = new WebSocketServer({ noServer: true });
  server.on('upgrade', (request, socket, head) => {
    const { url = '', headers } = request;
    // Programs name no website. A browser does.
    if (!url.startsWith(SESSIONS_PATH) || headers.origin !== undefined) return socket.destroy();
    const sessionId = url.slice(SESSIONS_PATH.length);
    if (sessions.socketRefusal !== undefined) return refuseUpgrade(socket, sessions.socketRefusal(sessionId));
    return sockets.handleUpgrade(request, socket, head, (client) => connect(sessionId, client));
  });
  try {
    await listening(server, { host: '127.0.0.1', port });
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'EADDRINUSE') throw new PortTakenError(port);
    throw error;
  }
  const address = server.address();
  if (address === null || typeof address === 'string') throw new Error('the front door got no TCP port');
  const url = `http://127.0.0.1:${address.port}`;
  sessions.endpoint = url;
  const close = async () => {
    for (const session of [...sessions.open.values()]) session.end();
    await closeServer(server);
  };
  return { url, close };
}
