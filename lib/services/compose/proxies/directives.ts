import { parseProxyPort, type ServedRoute } from './route.ts';

/** One statement of nginx's settings or of a Caddyfile. */
export interface ProxyDirective {
  readonly name: string;
  readonly values: readonly string[];
  /** The statements between the braces that follow. */
  readonly block: readonly ProxyDirective[];
}

/** What a statement in a proxy's settings does: it sends requests to another host, or it does more than route. */
export type DirectiveEffect =
  | { readonly kind: 'route'; readonly upstream: string; readonly route: ServedRoute }
  | { readonly kind: 'more'; readonly directive: string };

/** No real settings are nested this deeply, and their readers are recursive. */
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

/** Says that a statement does more than route. Only a plain name is repeated, because anything else may be a secret. */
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

/** Whether a proxy only passes on a fact about the request in this header, as the load balancer does. */
export function isForwardingHeader([name = '', value = '', ...others]: readonly string[]): boolean {
  const isKnown = /^(host|x-real-ip|x-forwarded-(for|proto|host|port)|upgrade|connection)$/i.test(name);
  return isKnown && others.length === 0 && /^(\$[\w$:]+|\{[\w.>-]+\}|upgrade|keep-alive|https|443|)$/i.test(value);
}

export function findFirstDirective(effects: readonly DirectiveEffect[]): string | undefined {
  return effects.find((effect) => effect.kind === 'more')?.directive;
}
