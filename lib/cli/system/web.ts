import { lookup } from 'node:dns/promises';
import { once } from 'node:events';
import { get, type IncomingMessage } from 'node:http';
import { get as getSecurely } from 'node:https';
import { type PeerCertificate, TLSSocket } from 'node:tls';
import { printableLine } from '../../base/text/printable.ts';
import { SECOND } from '../../base/time.ts';
import { VISIT_HEADERS } from '../../cluster/addresses/sites.ts';
import type { CertificateProblem } from '../../operate/addresses/certificate.ts';
import type { PageAnswer, ServicePage } from '../../services/model/page.ts';

const CONNECT_MS = 3 * SECOND;
/** How long to wait for a response. The first request to a new task can be slow. */
const ANSWER_MS = 10 * SECOND;

/**
 * Requests a service's page from the load balancer, without reading the body.
 * @returns `undefined` if this computer can't reach the load balancer in time
 */
export async function requestPage(
  page: ServicePage,
  answerMs = ANSWER_MS,
): Promise<PageAnswer | CertificateProblem | undefined> {
  const { balancer, host, path, cookie, isSecure = false } = page;
  const headers = { host, ...VISIT_HEADERS, ...(cookie !== undefined && { cookie }) };
  const options = { headers, signal: AbortSignal.timeout(answerMs), agent: false } as const;
  const request = isSecure
    ? getSecurely(`https://${balancer}${path}`, { ...options, servername: host })
    : get(`http://${balancer}${path}`, options);
  let isConnected = false;
  const unreachable = setTimeout(() => request.destroy(new Error('no connection')), CONNECT_MS);
  request.once('socket', (socket) =>
    socket.once(isSecure ? 'secureConnect' : 'connect', () => {
      isConnected = true;
      clearTimeout(unreachable);
    }),
  );
  try {
    const [answer] = await once(request, 'response');
    const { statusCode = 0, headers }: IncomingMessage = answer;
    const { location, 'set-cookie': setCookies } = headers;
    const common = {
      status: statusCode,
      server: headers.server?.toString(),
      ...(location !== undefined && { location }),
      ...(setCookies !== undefined && { setCookies }),
    };
    if (!(request.socket instanceof TLSSocket)) return common;
    const certificateEndsAt = Date.parse(request.socket.getPeerCertificate().valid_to);
    return { ...common, certificateEndsAt };
  } catch (error) {
    if (isConnected && options.signal.aborted) return { status: undefined, server: undefined };
    return findCertificateProblem(error);
  } finally {
    clearTimeout(unreachable);
    request.on('error', () => {});
    request.destroy();
  }
}

/** The IP addresses to which a name leads. @returns none without a record; `undefined` if no DNS server answers */
export async function findHost(host: string): Promise<readonly string[] | undefined> {
  try {
    return (await lookup(host, { all: true })).map(({ address }) => address);
  } catch (error) {
    return error instanceof Error && 'code' in error && error.code === 'ENOTFOUND' ? [] : undefined;
  }
}

const UNTRUSTED: CertificateProblem = {
  refused:
    "this computer doesn't trust who issued the certificate. If that is your company, set NODE_EXTRA_CA_CERTS to the " +
    'file with its root certificate',
  onlyHere: true,
};

/**
 * Explanations for the codes with which Node.js refuses a TLS certificate.
 * Source: https://nodejs.org/api/tls.html#x509-certificate-error-codes
 */
const PROBLEMS: Readonly<Record<string, CertificateProblem>> = {
  CERT_HAS_EXPIRED: { refused: 'the certificate has expired' },
  CERT_NOT_YET_VALID: {
    refused: "the certificate is not valid yet, or this computer's clock is wrong",
    onlyHere: true,
  },
  CERT_REVOKED: { refused: 'the certificate has been revoked' },
  DEPTH_ZERO_SELF_SIGNED_CERT: UNTRUSTED,
  SELF_SIGNED_CERT_IN_CHAIN: UNTRUSTED,
  UNABLE_TO_GET_ISSUER_CERT: UNTRUSTED,
  UNABLE_TO_GET_ISSUER_CERT_LOCALLY: UNTRUSTED,
  UNABLE_TO_VERIFY_LEAF_SIGNATURE: UNTRUSTED,
  CERT_UNTRUSTED: UNTRUSTED,
};

/** Explains a failed connection if the certificate was its cause. Otherwise returns `undefined`. */
function findCertificateProblem(error: unknown): CertificateProblem | undefined {
  if (!(error instanceof Error && 'code' in error)) return undefined;
  if (error.code === 'ERR_TLS_CERT_ALTNAME_INVALID')
    return { refused: `the certificate is only for ${readCertificateNames(error)}` };
  return PROBLEMS[String(error.code)];
}

/** The host names of the certificate that Node.js attaches to a TLS error. */
function readCertificateNames(error: object): string {
  const names = 'cert' in error && (error.cert as PeerCertificate).subjectaltname;
  return names ? printableLine(names.replaceAll('DNS:', '')) : 'other names';
}
