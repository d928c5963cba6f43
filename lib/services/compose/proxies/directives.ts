import type { ProxyFeature } from './features.ts';
import { parseProxyPort, type ServedRoute } from './route.ts';

/** One statement of nginx's settings or of a Caddyfile. */
export interface ProxyDirective {
  readonly name: string;
  readonly values: readonly string[];
  /** The statements between the braces that follow. */
  readonly block: readonly ProxyDirective[];
}

/** What a statement in a proxy's settings does: it routes, adds a security header or a feature, or does more. */
export type DirectiveEffect =
  | { readonly kind: 'route'; readonly upstream: string; readonly route: ServedRoute }
  | { readonly kind: 'securityHeader' }
  | { readonly kind: 'feature'; readonly feature: ProxyFeature }
  | { readonly kind: 'more'; readonly directive: string };

/**
 * The maximum nesting of blocks in a proxy's settings. Real settings are never nested this deeply, and without a limit
 * the recursive functions that read the blocks could overflow the stack.
 */
const MAX_DEPTH = 20;

/**
 * Groups the words of a proxy's settings into statements. `;` ends a statement, and braces enclose a block.
 * @returns `undefined` if the braces don't match
 */
export function parseDirectives(tokens: readonly string[]): readonly ProxyDirective[] | undefined {
  const top: ProxyDirective[] = [];
  const open = [top];
  let words: string[] = [];
  for (const token of [...tokens, ';']) {
    if (!['{', '}', ';'].includes(token)) {
      words.push(token.replace(/^(["'])(.*)\1$/s, '$2'));
      continue;
    }
    const [name = '', ...values] = words;
    const block: ProxyDirective[] = [];
    if (words.length > 0 || token === '{') open.at(-1)?.push({ name, values, block });
    words = [];
    if (token === '{') open.push(block);
    if (token === '}') open.pop();
    if (open.length === 0 || open.length > MAX_DEPTH) return undefined;
  }
  return open.length === 1 ? top : undefined;
}

/**
 * Returns the effect of a statement that does more than route requests. Messages show the statement's name, so the name
 * is kept only if it looks like a directive, because any other word may be a secret.
 */
export function doesMore(name: string): readonly DirectiveEffect[] {
  return [{ kind: 'more', directive: /^[a-z_]{1,30}$/.test(name) ? name : 'other settings' }];
}

/** Makes the route to an upstream such as `web:8000`. Returns `undefined` if the upstream has another form. */
export function routeToUpstream(
  upstream: string,
  { hosts, path }: { readonly hosts: readonly string[]; readonly path: string },
): readonly DirectiveEffect[] | undefined {
  const [, host, portText = '80'] = /^(?:http:\/\/)?([\w.-]+)(?::(\d+))?$/.exec(upstream) ?? [];
  const port = parseProxyPort(portText);
  if (host === undefined || port === undefined) return undefined;
  const route = { hosts, paths: path === '' ? [] : [path], port, protocol: 'http', guards: [], rewrites: [] };
  return [{ kind: 'route', upstream: host, route }];
}

const FORWARDING_HEADER =
  /^(host|x-real-ip|x-forwarded-(for|proto|host|port|server|scheme|ssl)|x-scheme|x-nginx-proxy|upgrade|connection)$/i;

/**
 * Whether a statement sets a request header, such as `X-Forwarded-For`, that only passes on a fact about the request.
 * The load balancer does that too, so the service doesn't need the proxy for it.
 */
export function isForwardingHeader([name = '', value = '', ...others]: readonly string[]): boolean {
  const isKnown = FORWARDING_HEADER.test(name);
  return (
    isKnown && others.length === 0 && /^(\$[\w$:]+|\{[\w.>-]+\}|upgrade|keep-alive|https|443|on|true|)$/i.test(value)
  );
}

export function findFirstDirective(effects: readonly DirectiveEffect[]): string | undefined {
  return effects.find((effect) => effect.kind === 'more')?.directive;
}

/** The response headers that harden a site, but that the site works without. In a Caddyfile, `-` removes a header. */
const SECURITY_HEADER = new RegExp(
  `^[-+?>]?(${[
    'strict-transport-security|content-security-policy(-report-only)?|(referrer|permissions|feature)-policy',
    'x-(frame-options|content-type-options|xss-protection|robots-tag|download-options|permitted-cross-domain-policies)',
    'server|x-powered-by|via',
  ].join('|')})$`,
  'i',
);

/**
 * Returns the effect of a statement that sets these response headers. Any header that is not a security header counts
 * as doing more than routing, because the site may need it, as it needs the headers for CORS.
 */
export function readResponseHeaders(directive: string, headers: readonly string[]): readonly DirectiveEffect[] {
  return headers.every((header) => SECURITY_HEADER.test(header)) ? [{ kind: 'securityHeader' }] : doesMore(directive);
}

/** Describes what a proxy's settings add to its routes without restricting access. */
export function listExtras(effects: readonly DirectiveEffect[]): readonly string[] {
  return effects.some(({ kind }) => kind === 'securityHeader') ? ["the proxy's security headers"] : [];
}

/**
 * Whether a block of a proxy's settings may forward or answer the requests for its path. A block that only sets headers
 * does neither, so the requests for its path reach no service.
 */
export function answersRequests(effects: readonly DirectiveEffect[]): boolean {
  return effects.some(({ kind }) => kind === 'route' || kind === 'more');
}

export function addsFeatures(features: readonly ProxyFeature[]): readonly DirectiveEffect[] {
  return features.map((feature) => ({ kind: 'feature', feature }));
}

export function listFeatures(effects: readonly DirectiveEffect[]): readonly ProxyFeature[] {
  return effects.flatMap((effect) => (effect.kind === 'feature' ? [effect.feature] : []));
}
