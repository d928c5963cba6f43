import {
  answersRequests,
  type DirectiveEffect,
  doesMore,
  isForwardingHeader,
  type ProxyDirective,
  parseDirectives,
  readResponseHeaders,
  routeToUpstream,
} from './directives.ts';
import { withoutComments } from './route.ts';

/** The statements about certificates, logs, buffers and timeouts, which visitors don't miss behind the load balancer. */
const DISPENSABLE = new RegExp(
  `^(${[
    'user|pid|worker_\\w+|events|map|upstream|resolver\\w*|types_hash_\\w+|server_names_hash_\\w+',
    'access_log|error_log|log_format|server_tokens|default_type|charset|sendfile|tcp_\\w+|gzip\\w*|http2',
    'ssl_(certificate\\w*|protocols|ciphers|prefer_server_ciphers|session_\\w+|dhparam|ecdh_curve|stapling\\w*|trusted_certificate)',
    '\\w+_timeout|keepalive_requests|client_max_body_size|client_body_buffer_size',
    'proxy_(http_version|redirect|buffer\\w*|busy_buffers_size|request_buffering|cache_bypass)',
  ].join('|')})$`,
);
/** The files of nginx's image and of certbot that have only dispensable statements, and the folder of mounted sites. */
const KNOWN_INCLUDES = /(^|\/)(mime\.types|options-ssl-nginx\.conf|conf\.d\/\*\.conf)$/;
const HTTPS_REDIRECT = /^30[1278] https:\/\/([^/$]+|\$(?:host|http_host|server_name))\$request_uri$/;

/** The requests that reach a statement, and the addresses of the servers in each `upstream` block. */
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
    return isDispensable(statement, scope) ? [] : doesMore(name);
  });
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
      // The load balancer redirects to HTTPS too, but never to another host.
      const target = HTTPS_REDIRECT.exec(values.join(' '))?.[1];
      const keepsHost = target?.startsWith('$') || target === hosts.join();
      return keepsHost && (location === '' || location === '/');
    }
    default:
      return DISPENSABLE.test(name);
  }
}

function readLocation({ name, values, block }: ProxyDirective, scope: Scope): readonly DirectiveEffect[] {
  // This path only serves the requests with which certbot gets a certificate.
  if (/^\^?\/\\?\.well-known\/acme-challenge/.test(values.at(-1) ?? '')) return [];
  const location = /^(?:\^~ )?(\/\S*)$/.exec(values.join(' '))?.[1];
  const effects = readStatements(block, { ...scope, location: location ?? '' });
  // A location that sends requests nowhere answers with nginx's own files, and so hides its path.
  const isPlain = location !== undefined && (answersRequests(effects) || location === '/');
  return isPlain ? effects : [...effects, ...doesMore(name)];
}

function readProxyPass(url: string, { hosts, location, upstreams }: Scope): readonly DirectiveEffect[] {
  // nginx replaces the location's path with the path of the URL, if the URL has one.
  const [, address = '', path = location] = /^http:\/\/([^/]+)(\/.*)?$/.exec(url) ?? [];
  const route = routeToUpstream(upstreams.get(address) ?? address, { hosts, path: location.replace(/\/$/, '') });
  return route !== undefined && path === location ? route : doesMore('proxy_pass');
}
