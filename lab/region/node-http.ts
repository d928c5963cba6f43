import type { IncomingMessage, ServerResponse } from 'node:http';
import type { ServiceRequest, ServiceResponse } from './service.ts';

/** Most requests to AWS are far smaller (Lambda takes 6 MB). Docker sends a whole layer in one request. */
const MOST_BYTES = 256 * 1024 * 1024;

/** @throws Error when the body is larger than any service of the lab accepts */
export async function readRequest(message: IncomingMessage): Promise<ServiceRequest> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of message) {
    const buffer: Buffer = Buffer.isBuffer(chunk) ? chunk : Buffer.from(String(chunk));
    bytes += buffer.byteLength;
    if (bytes > MOST_BYTES) throw new Error(`the request body exceeds ${MOST_BYTES} bytes`);
    chunks.push(buffer);
  }
  const url = new URL(message.url ?? '/', 'http://lab');
  const headers = Object.entries(message.headers).map(([name, value]) => [
    name,
    Array.isArray(value) ? value.join(', ') : (value ?? ''),
  ]);
  const body = Buffer.concat(chunks);
  return {
    method: message.method ?? 'GET',
    path: url.pathname,
    query: Object.fromEntries(url.searchParams),
    headers: Object.fromEntries(headers),
    body: body.toString('utf8'),
    bytes: body,
  };
}

export function writeResponse(target: ServerResponse, response: ServiceResponse): void {
  const body = response.bytes ?? Buffer.from(response.body);
  target.writeHead(response.status, { ...response.headers, 'content-length': body.byteLength });
  target.end(body);
}
