import type { Clock } from '../../../base/clock.ts';
import { SECOND } from '../../../base/time.ts';
import { retry } from '../../../base/waiting.ts';
import { plainName } from './plain-name.ts';

/** `resolveNs` of `node:dns/promises`: rejects with an error that has a `code`. */
export type ResolveNs = (name: string) => Promise<readonly string[]>;

/** Which name servers public DNS names for a domain. */
export type Delegation =
  | { readonly kind: 'servers'; readonly name: string; readonly servers: readonly string[] }
  /** DNS has no name servers for the zone. */
  | { readonly kind: 'none' }
  /** The domain has name servers in DNS, but they don't answer queries about it. */
  | { readonly kind: 'silent' }
  /** No DNS server answered. */
  | { readonly kind: 'unknown' };

/** A resolver's error codes if the name doesn't exist, or has no records of the requested type. */
export const NO_RECORD_CODES: ReadonlySet<string> = new Set(['ENOTFOUND', 'ENODATA']);
/**
 * A DNS resolver's error codes if a domain's name servers don't answer for that domain. The resolver gives the same
 * codes when it has a problem itself.
 */
const SERVER_FAILURE_CODES: ReadonlySet<string> = new Set(['ESERVFAIL', 'EREFUSED']);
const ATTEMPTS = 3;
const PAUSE = 2 * SECOND;

/**
 * Asks DNS who answers for a domain, from its own name up to that of its zone.
 * @param zone the name of the hosted zone: the domain, or one above it
 */
export async function findNameServers(
  domain: string,
  zone: string,
  { resolveNs, clock }: { readonly resolveNs: ResolveNs; readonly clock: Clock },
): Promise<Delegation> {
  for (let name = domain; ; name = parentOf(name)) {
    const answer = await queryNameServers(name, resolveNs, clock);
    if (typeof answer !== 'string') return { kind: 'servers', name, servers: answer };
    if (SERVER_FAILURE_CODES.has(answer)) {
      // The parent domain is asked too. If the resolver answers for that, the resolver works, and the domain's name
      // servers are at fault.
      const parentAnswer = await queryNameServers(parentOf(zone), resolveNs, clock);
      return { kind: typeof parentAnswer !== 'string' || NO_RECORD_CODES.has(parentAnswer) ? 'silent' : 'unknown' };
    }
    if (!NO_RECORD_CODES.has(answer)) return { kind: 'unknown' };
    if (name === zone) return { kind: 'none' };
  }
}

/** Asks DNS for the name servers of one name, and returns them or the code of the error. */
async function queryNameServers(name: string, resolveNs: ResolveNs, clock: Clock): Promise<readonly string[] | string> {
  const isTransient = (error: unknown) => SERVER_FAILURE_CODES.has(dnsCodeOf(error));
  try {
    const servers = await retry(() => resolveNs(name), { clock, interval: PAUSE, maxAttempts: ATTEMPTS, isTransient });
    return servers.length === 0 ? 'ENODATA' : servers.map(plainName);
  } catch (error) {
    return dnsCodeOf(error);
  }
}

export function dnsCodeOf(error: unknown): string {
  return error instanceof Error && 'code' in error ? String(error.code) : '';
}

function parentOf(name: string): string {
  return name.slice(name.indexOf('.') + 1);
}
