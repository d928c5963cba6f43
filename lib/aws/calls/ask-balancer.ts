import { get } from 'node:http';
import { get as getSecurely } from 'node:https';
import { SECOND } from '../../base/time.ts';
import { VISIT_HEADERS } from '../../cluster/addresses/sites.ts';

export interface BalancerRequest {
  /** The URL with the load balancer's own DNS name, so that the host needs no DNS record. */
  readonly url: string;
  readonly host: string;
}

/** An answer's status and its header `Server`. `silent`: the load balancer took the request, but no answer came. */
export type BalancerReply = { readonly answer: number | 'silent' | 'unknown'; readonly server?: string | undefined };
export type AskBalancer = (request: BalancerRequest) => Promise<BalancerReply>;

const TIMEOUT = 5 * SECOND;

/** Sends one request through the load balancer. It carries no secret, so any certificate will do. */
export const askBalancer: AskBalancer = ({ url, host }) =>
  new Promise((resolve) => {
    const signal = AbortSignal.timeout(TIMEOUT);
    const headers = { host, ...VISIT_HEADERS };
    const send = url.startsWith('https:') ? getSecurely : get;
    const options = { headers, signal, agent: false, rejectUnauthorized: false };
    const request = send(url, options, (response) => {
      resolve({ answer: response.statusCode ?? 'unknown', server: response.headers.server?.toString() });
      request.destroy();
    });
    let isConnected = false;
    request.once('socket', (socket) =>
      socket.once('connect', () => {
        isConnected = true;
      }),
    );
    request.on('error', () => resolve({ answer: isConnected && signal.aborted ? 'silent' : 'unknown' }));
  });
