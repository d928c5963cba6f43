import { createHash } from 'node:crypto';
import { certificateFile } from './certificates.ts';
import { format, wildcards, word } from './text.ts';
import { activeTargets, type BalancerAction, type BalancerPlan, groupsOf, type TargetGroupPlan } from './traffic.ts';

type Listener = BalancerPlan['listeners'][number];

export interface Surroundings {
  /** Holds the file `health`, the certificates and the sockets of the listeners. */
  readonly directory: string;
  /** The network namespace in which clients connect, as a path below `/run/netns`. */
  readonly outside: string;
  /** The balancer's address there. */
  readonly addressOf: (balancerArn: string) => string;
}

/** HAProxy's configuration for these balancers. Numbers without a setting are the defaults of AWS's balancers. */
export function configurationOf(balancers: readonly BalancerPlan[], around: Surroundings): string {
  const frontends = balancers.flatMap(({ arn, listeners }) =>
    listeners.map((listener) => frontend(around.addressOf(arn), listener, around)),
  );
  return `
global
  server-state-file ${word(`${around.directory}/health`)}
  nbthread 1
  fd-hard-limit 10000
  # AWS's balancers have WebSockets over HTTP/1.1 only.
  h2-workaround-bogus-websocket-clients

defaults
  mode http
  load-server-state-from-file global
  option allbackups
  # Closing an idle connection could fail the client's next request. So old workers close it after one more answer.
  option idle-close-on-response
  retries 0
  http-reuse always
  timeout connect 10s
  timeout client 60s
  timeout server 60s
  timeout tunnel 60s
${[...frontends, ...[...groupsOf(balancers).values()].map(backend)].join('')}`;
}

export function backendName(groupArn: string): string {
  return `group-${createHash('sha256').update(groupArn).digest('hex').slice(0, 16)}`;
}

/**
 * Old workers don't know the newest rules and targets. So they pass requests on to the new worker, which listens on a
 * socket of its own for them.
 */
function frontend(address: string, listener: Listener, { directory, outside }: Surroundings): string {
  const { port, tls, further = [], rules, otherwise } = listener;
  const protocol = tls === undefined ? 'http' : 'https';
  const files = new Set(tls && [tls, ...further].map((one) => `crt ${word(certificateFile(directory, one))}`));
  const secure = tls && ` ssl ${[...files].join(' ')} alpn h2,http/1.1`;
  const name = `${address}:${port}`;
  const successor = `unix@${word(`${directory}/${name}`)}`;
  // Rule 0 is the one of an old worker.
  const all = [...rules, { hosts: [], paths: [], action: otherwise }].map((rule, index) => ({
    ...rule,
    id: index + 1,
  }));
  const choices = all.map((rule) => `set-var(txn.rule) int(${rule.id}) if ${condition(rule)}`);
  const answers = all.map(
    ({ action, id }) => `${answer(action, { protocol, port })} if { var(txn.rule) -m int ${id} }`,
  );
  return `
frontend ${name}
  bind ${name} namespace ${word(outside)}${secure ?? ''}
  bind ${successor} mode 600 accept-proxy
  http-request set-var(txn.rule) int(0) if { stopping }
  http-request add-header X-Forwarded-For %[src] if !{ var(txn.rule) -m found }
  http-request set-header X-Forwarded-Proto ${protocol}
  http-request set-header X-Forwarded-Port ${port}
  http-response set-var(txn.answered) bool(true)
  http-after-response set-header Server awselb/2.0 if !{ var(txn.answered) -m found }
  http-request set-var(txn.start) date(0,ms)
  http-request set-var(txn.host) req.hdr(host),host_only,lower
  http-request set-var(txn.question) str(?) if { query -m len gt 0 }
${choices.map((choice) => `  http-request ${choice}`).join('\n')}
${answers.map((line) => `  ${line}`).join('\n')}
  use_backend successor-${name} if { var(txn.rule) -m int 0 }

backend successor-${name}
  server successor ${successor} send-proxy-v2
`;
}

/** The first rule that matches is the one that counts. */
function condition({ hosts, paths, headers = [], sources }: Listener['rules'][number]): string {
  const lowercase = hosts.map((host) => host.toLowerCase());
  return [
    '!{ var(txn.rule) -m found }',
    ...(hosts.length === 0 ? [] : [`{ var(txn.host) -m reg ${lowercase.map(wildcards).join(' ')} }`]),
    ...(paths.length === 0 ? [] : [`{ path -m reg ${paths.map(wildcards).join(' ')} }`]),
    ...headers.map(({ name, values }) => `{ req.fhdr(${word(name)}) -i -m reg ${values.map(wildcards).join(' ')} }`),
    ...(sources === undefined ? [] : [`{ src ${sources.map(word).join(' ')} }`]),
  ].join(' ');
}

interface Door {
  readonly protocol: 'http' | 'https';
  readonly port: number;
}

function answer(action: BalancerAction, door: Door): string {
  switch (action.kind) {
    case 'fixed': {
      const { status, contentType, body } = action;
      const content = body === '' ? '' : ` content-type ${word(contentType)} string ${word(body)}`;
      return `http-request return status ${status}${content}`;
    }
    case 'redirect':
      return `http-request redirect code ${action.status} location ${location(action.url, door)}`;
    case 'forward':
      return `use_backend ${backendName(action.group.arn)}`;
  }
}

/** Fills in the parts of the request. Source: `RedirectActionConfig` in the API. */
function location(url: string, { protocol, port }: Door): string {
  const parts = new Map([
    ['#{protocol}', protocol],
    ['#{host}', '%[var(txn.host)]'],
    ['#{port}', String(port)],
    ['#{path}', '%[path,regsub(^/,)]'],
    ['#{query}', '%[query]'],
    // Without a query, there is no question mark either.
    ['?#{query}', '%[var(txn.question)]%[query]'],
  ]);
  const pieces = url.split(/(\?#\{query\}|#\{\w+\})/);
  return pieces.map((piece) => parts.get(piece) ?? format(piece)).join('');
}

/**
 * Each target is there twice. The second one has no health check and gets requests only while all targets are unhealthy.
 * HAProxy answers 503 if it can't connect. AWS's balancers answer 502, or 504 after the time-out.
 */
function backend(group: TargetGroupPlan): string {
  const { path, seconds, timeoutSeconds, healthyAfter, unhealthyAfter, codes } = group.check;
  const tls = group.protocol === 'HTTPS' ? ' ssl verify none' : '';
  const limits = `pool-purge-delay 60s check inter ${seconds}s rise ${healthyAfter} fall ${unhealthyAfter}`;
  const servers = activeTargets(group).flatMap(({ address, port }) => [
    `  server ${address}:${port} ${address}:${port} ${limits}${tls}`,
    `  server spare-${address}:${port} ${address}:${port} backup${tls}`,
  ]);
  const unreachable = '{ status 503 } { srv_name -m found } !{ var(txn.answered) -m found }';
  return `
backend ${backendName(group.arn)}
  balance ${group.algorithm === 'least_outstanding_requests' ? 'leastconn' : 'roundrobin'}
  option httpchk
  http-check send meth GET uri ${word(path)} ver HTTP/1.1 hdr Host %[srv_name] hdr User-Agent ELB-HealthChecker/2.0
  http-check expect status ${word(codes)}
  timeout check ${timeoutSeconds}s
  http-error status 503 content-type text/plain string ${word('The load balancer has no target that accepts connections.\n')}
  http-response del-header Keep-Alive
  http-after-response set-var(txn.waited) date(0,ms),sub(txn.start)
  http-after-response set-status 502 if ${unreachable} { var(txn.waited) -m int lt 10000 }
  http-after-response set-status 504 if ${unreachable} { var(txn.waited) -m int ge 10000 }
${servers.join('\n')}
`;
}
