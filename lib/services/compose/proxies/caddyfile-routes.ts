import {
  addsFeatures,
  answersRequests,
  type DirectiveEffect,
  doesMore,
  isForwardingHeader,
  type ProxyDirective,
  parseDirectives,
  readResponseHeaders,
  routeToUpstream,
} from './directives.ts';
import { COMPRESSION, readLongOrDisabledTimeout } from './features.ts';
import { type ProxySettings, splitProxyList, withoutComments } from './route.ts';

/**
 * Caddy's global options that only concern certificates, logs and Caddy itself. Visitors don't miss them if the load
 * balancer replaces Caddy.
 */
const DISPENSABLE_OPTIONS = /^(email|acme_\w+|admin|log|debug|auto_https|grace_period|storage|persist_config)$/;
const DISPENSABLE = /^(log|request_body)$/;
const HTTPS_REDIRECT = /^https:\/\/\{host\}\{uri\}( (permanent|30[1278]))?$/;
const DISPENSABLE_FOR_UPSTREAM = /^(flush_interval|health_\w+|lb_try_\w+|lb_retries)$/;
const DISPENSABLE_FOR_TLS = /^(dns|resolvers|protocols|ca|issuer|propagation_\w+)$/;
/** The settings of Caddy's `transport` that limit the wait for a service's answer. */
const CADDY_TIMEOUT = /^(read|write|response_header)_timeout$/;
const SITE = /^(?:https?:\/\/)?([\w.*-]*)(?::(?:80|443))?$/;

/** The hosts and the path of the requests to which a statement of a Caddyfile applies. */
type Scope = Parameters<typeof routeToUpstream>[1];

/** Replaces `{$NAME}` and `{$NAME:default}`, as Caddy does before it parses a Caddyfile. */
export function fillCaddyVariables(text: string, variables: ProxySettings): string {
  return text.replace(
    /\{\$(\w+)(?::([^{}]*))?\}/g,
    (_, name: string, or = '') => variables.get(name.toLowerCase()) || or,
  );
}

/**
 * Reads what a Caddyfile does. Each statement that is not known to be dispensable counts as doing more than routing.
 * Source: https://caddyserver.com/docs/caddyfile/concepts
 */
export function readCaddyfile(text: string, variables: ProxySettings): readonly DirectiveEffect[] {
  const tokens = fillCaddyVariables(withoutComments(text), variables).match(/"[^"\n]*"|\n|\S+/g) ?? [];
  const statements = parseDirectives(tokens.map((token) => (token === '\n' ? ';' : token)));
  if (statements === undefined) return doesMore('');
  const options = statements.filter(({ name }) => name === '').flatMap(({ block }) => block);
  const named = statements.filter(({ name }) => name !== '');
  const [first, ...others] = named;
  // A Caddyfile with only one site needs no braces. Its first line is then the site's address, and all further
  // statements belong to that site.
  const sites = first?.block.length === 0 ? [{ ...first, block: others }] : named;
  return [...allowOnly(DISPENSABLE_OPTIONS, options), ...sites.flatMap(readSite)];
}

function allowOnly(names: RegExp, statements: readonly ProxyDirective[]): readonly DirectiveEffect[] {
  return statements.flatMap(({ name }) => (names.test(name) ? [] : doesMore(name)));
}

function readSite({ name, values, block }: ProxyDirective): readonly DirectiveEffect[] {
  const addresses = splitProxyList([name, ...values].join(' '));
  const hosts = addresses.flatMap((address) => SITE.exec(address)?.[1] || []);
  const effects = block.flatMap((statement) => readStatement(statement, { hosts, path: '' }));
  const isPlain = name !== 'import' && addresses.every((address) => SITE.test(address));
  return isPlain ? effects : [...effects, ...doesMore(name)];
}

function readStatement({ name, values, block }: ProxyDirective, scope: Scope): readonly DirectiveEffect[] {
  if (DISPENSABLE.test(name) || (name === 'redir' && HTTPS_REDIRECT.test(values.join(' ')))) return [];
  if (name === 'encode') return addsFeatures([COMPRESSION]);
  if (name === 'header') return readResponseHeaders(name, [...values.slice(0, 1), ...block.map((one) => one.name)]);
  if (name === 'tls') return allowOnly(DISPENSABLE_FOR_TLS, block);
  if (name !== 'handle' && name !== 'reverse_proxy') return doesMore(name);
  return readRouting({ name, values, block }, scope);
}

function readRouting({ name, values, block }: ProxyDirective, scope: Scope): readonly DirectiveEffect[] {
  // Only a matcher for a path and all below it, such as `/api/*`, means the same as the label `everswarm.path`.
  const prefix = /^(\/[^*]*|)\*$/.exec(values[0] ?? '')?.[1]?.replace(/\/$/, '');
  const [upstream, ...others] = prefix === undefined ? values : values.slice(1);
  const inner = { ...scope, path: prefix || scope.path };
  if (name === 'handle') {
    const effects = block.flatMap((statement) => readStatement(statement, inner));
    return upstream === undefined && answersRequests(effects) ? effects : [...effects, ...doesMore(name)];
  }
  const settings = block.filter((setting) => setting.name !== 'header_up' || !isForwardingHeader(setting.values));
  const route = others.length === 0 ? routeToUpstream(upstream ?? '', inner) : undefined;
  return [...(route ?? doesMore(name)), ...settings.flatMap(readUpstreamSetting)];
}

function readUpstreamSetting(setting: ProxyDirective): readonly DirectiveEffect[] {
  const { name, values, block } = setting;
  if (name !== 'transport' || values.join() !== 'http') return allowOnly(DISPENSABLE_FOR_UPSTREAM, [setting]);
  return block.flatMap((inner) => {
    if (CADDY_TIMEOUT.test(inner.name)) return addsFeatures(readLongOrDisabledTimeout(inner.values.join()));
    return inner.name === 'dial_timeout' ? [] : doesMore(name);
  });
}
