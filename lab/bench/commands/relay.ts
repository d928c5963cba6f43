import { createServer, type IncomingMessage, request, type ServerResponse } from 'node:http';
import { buffer } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { z } from 'zod';
import { closeServer, listening } from '../../region/listening.ts';
import type { RoundTrip } from './timeline.ts';

const SENT = z.object({
  DocumentName: z.string(),
  InstanceIds: z.array(z.string()),
  Parameters: z.record(z.string(), z.array(z.string())).default({}),
});
const COMMAND_ID = /"CommandId":"([^"]+)"/;

/**
 * Stands between one run of the command line and a lab, and records the round trips.
 * @param delay the milliseconds that are added to each call
 */
export async function startRelay(labEndpoint: string, delay: number) {
  const began = performance.now();
  const elapsed = () => performance.now() - began;
  const trips: RoundTrip[] = [];
  const commands = new Map<string | undefined, RoundTrip>();

  function record(call: RoundTrip, body: string, answer: string): void {
    const polled = commands.get(COMMAND_ID.exec(body)?.[1]);
    const sentId = call.name === 'SendCommand' ? COMMAND_ID.exec(answer)?.[1] : undefined;
    if (polled !== undefined) polled.end = call.end;
    else if (sentId === undefined) trips.push(call);
    else {
      const command = { ...call, ...describeCommand(body) };
      commands.set(sentId, command);
      trips.push(command);
    }
  }

  async function forward(message: IncomingMessage, response: ServerResponse): Promise<void> {
    const start = elapsed();
    const { method, headers, url: path } = message;
    const [body] = await Promise.all([buffer(message), sleep(delay / 2)]);
    const answer = await new Promise<IncomingMessage>((resolve, reject) => {
      request(labEndpoint, { method, headers, path }, resolve).on('error', reject).end(body);
    });
    const [content] = await Promise.all([buffer(answer), sleep(delay / 2)]);
    const operation =
      headers['x-amz-target']?.toString().split('.').at(-1) ?? new URLSearchParams(`${body}`).get('Action');
    record({ kind: 'call', name: operation ?? `${method} ${path}`, start, end: elapsed() }, `${body}`, `${content}`);
    response.writeHead(answer.statusCode ?? 502, answer.headers).end(content);
  }

  const server = createServer((message, response) => forward(message, response).catch(() => response.destroy()));
  await listening(server, { host: '127.0.0.1', port: 0 });
  const { port } = z.object({ port: z.number() }).parse(server.address());
  return { endpoint: `http://127.0.0.1:${port}`, trips, elapsed, [Symbol.asyncDispose]: () => closeServer(server) };
}

function describeCommand(body: string): Pick<RoundTrip, 'kind' | 'name'> {
  const {
    DocumentName,
    InstanceIds,
    Parameters: { step = [], number = [] },
  } = SENT.parse(JSON.parse(body));
  const name = [DocumentName.split('-').slice(2, -1).join('-'), ...step, ...number, 'on', ...InstanceIds].join(' ');
  return { kind: step.includes('close') ? 'close' : 'command', name };
}
