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
import { COMPRESSION, readLongTimeout } from './features.ts';
import { withoutComments } from './route.ts';

/** The statements about certificates, logs, buffers and timeouts, which are no reason to keep nginx. */
const DISPENSABLE = new RegExp(
  `^(${[
    'user|pid|worker_\\w+|events|map|upstream|resolver\\w*|types_hash_\\w+|server_names_hash_\\w+',
    'access_log|error_log|log_format|server_tokens|default_type|charset|sendfile|tcp_\\w+|gzip\\w*|http2',
    'ssl_(certificate\\w*|protocols|ciphers|prefer_server_ciphers|session_\\w+|dhparam|ecdh_curve|stapling\\w*|trusted_certificate)',
    '\\w+_timeout|keepalive_requests|client_max_body_size|client_body_buffer_size',
    'proxy_(http_version|redirect|buffer\\w*|busy_buffers_size|request_buffering|cache_bypass)',
  ].join('|')})$`,
);
/**
 * Matches the files that an `include` may name without hiding unknown settings. `mime.types` and certbot's
 * `options-ssl-nginx.conf` have only dispensable statements, and the files in `conf.d` are read separately.
 */
const KNOWN_INCLUDES = /(^|\/)(mime\.types|options-ssl-nginx\.conf|conf\.d\/\*\.conf)$/;
const HTTPS_REDIRECT = /^30[1278] https:\/\/([^/$]+|\$(?:host|http_host|server_name))\$request_uri$/;

/**
 * The hosts and the `location` of the requests to which a statement of nginx applies. `upstreams` has the addresses of
 * the servers in each `upstream` block, by the block's name.
 */
interface Scope {
  readonly hosts: readonly string[];
  readonly location: string;
  readonly upstreams: ReadonlyMap<string, string>;
}

/**
 * Reads what nginx's settings do. Each statement that is not known to be dispensable counts as doing more than routing.
 * Source: https://nginx.org/en/docs/http/request_processing.html
 */
export function readNginxSettings(texts: readonly string[]): readonly DirectiveEffect[] {
  const tokens =
    texts
      .map(withoutComments)
      .join('\n')
      .match(/"[^"]*"|'[^']*'|[{};]|(?:\$\{\w+\}|[^\s{};])+/g) ?? [];
  const statements = parseDirectives(tokens)?.flatMap((one) => (one.name === 'http' ? one.block : [one]));
  if (statements === undefined) return doesMore('');
  const upstreams = new Map(
    statements
      .filter(({ name }) => name === 'upstream')
      .map(({ values, block }) => [values.join(), valuesOfAll(block, 'server', 1).join()] as const),
  );
  return readStatements(statements, { hosts: [], location: '', upstreams });
}

function valuesOfAll(statements: readonly ProxyDirective[], wanted: string, count?: number): readonly string[] {
  return statements.flatMap(({ name, values }) => (name === wanted ? values.slice(0, count) : []));
}

function readStatements(statements: readonly ProxyDirective[], scope: Scope): readonly DirectiveEffect[] {
  return statements.flatMap((statement) => {
    const { name, values, block } = statement;
    if (name === 'server') {
      const hosts = valuesOfAll(block, 'server_name').filter((host) => host !== '_' && host !== '');
      return isCertbotRedirect(block) ? [] : readStatements(block, { ...scope, hosts });
    }
    if (name === 'add_header') return readResponseHeaders(name, values.slice(0, 1));
    if (name === 'location') return readLocation(statement, scope);
    if (name === 'proxy_pass') return readProxyPass(values.join(' '), scope);
    return isDispensable(statement, scope) ? readFeature(statement) : doesMore(name);
  });
}

/** Only the timeouts for a service's answer count, because no request fails if an unused connection closes earlier. */
function readFeature({ name, values }: ProxyDirective): readonly DirectiveEffect[] {
  if (name === 'gzip' && values[0]?.toLowerCase() === 'on') return addsFeatures([COMPRESSION]);
  return /^(proxy|fastcgi|uwsgi)_(read|send)_timeout$/.test(name)
    ? addsFeatures(readLongTimeout(values.join(' ')))
    : [];
}

/** Recognises the server that `certbot --nginx` writes, which only redirects its hosts to HTTPS. */
function isCertbotRedirect(server: readonly ProxyDirective[]): boolean {
  const redirectsHost = ({ name, values, block }: ProxyDirective): boolean =>
    name === 'if' &&
    /^\(\$host = \S+\)$/.test(values.join(' ')) &&
    block.every((inner) => inner.name === 'return' && inner.values.join(' ') === '301 https://$host$request_uri');
  const others = server.filter((statement) => !redirectsHost(statement));
  return others.length < server.length && others.every(({ name }) => /^(listen|server_name|return)$/.test(name));
}

function isDispensable({ name, values }: ProxyDirective, { hosts, location }: Scope): boolean {
  switch (name) {
    case 'listen':
      return /^(\[::\]:|0\.0\.0\.0:|\*:)?(80|443)$/.test(values[0] ?? '');
    case 'server_name':
      return values.every((host) => /^(\*\.)?[\w-][\w.-]*$|^$/.test(host));
    case 'include':
      return KNOWN_INCLUDES.test(values.join());
    case 'proxy_set_header':
      return isForwardingHeader(values);
    case 'return': {
      // A redirect to HTTPS is dispensable only if it keeps the host, because the load balancer also redirects to
      // HTTPS, but never to another host.
      const target = HTTPS_REDIRECT.exec(values.join(' '))?.[1];
      const keepsHost = target?.startsWith('$') || target === hosts.join();
      return keepsHost && (location === '' || location === '/');
    }
    default:
      return DISPENSABLE.test(name);
  }
}

function readLocation({ name, values, block }: ProxyDirective, scope: Scope): readonly DirectiveEffect[] {
  // The location for ACME challenges is ignored, because it only lets certbot get a certificate, and the load balancer
  // has its own.
  if (/^\^?\/\\?\.well-known\/acme-challenge/.test(values.at(-1) ?? '')) return [];
  const location = /^(?:\^~ )?(\/\S*)$/.exec(values.join(' '))?.[1];
  const effects = readStatements(block, { ...scope, location: location ?? '' });
  // If a location forwards its requests to no service, nginx answers them from its own files. That counts as more than
  // routing, because without nginx the requests for that path would reach a service.
  const isPlain = location !== undefined && (answersRequests(effects) || location === '/');
  return isPlain ? effects : [...effects, ...doesMore(name)];
}

function readProxyPass(url: string, { hosts, location, upstreams }: Scope): readonly DirectiveEffect[] {
  // If the URL of `proxy_pass` has a path, nginx puts that path in the place of the location's path. The load balancer
  // can't change a path, so the statement is a plain route only if both paths are the same.
  const [, address = '', path = location] = /^http:\/\/([^/]+)(\/.*)?$/.exec(url) ?? [];
  const route = routeToUpstream(upstreams.get(address) ?? address, { hosts, path: location.replace(/\/$/, '') });
  return route !== undefined && path === location ? route : doesMore('proxy_pass');
}
