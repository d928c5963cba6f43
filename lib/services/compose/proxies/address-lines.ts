import { ADDRESS_LABELS } from '../../../base/names.ts';
import { parsePortEntry } from '../ports.ts';
import { fieldAt, itemsOf, type Tree, textsOf } from '../values/tree.ts';
import { isPublicHost, type ProxyRoute, parseProxyPort } from './route.ts';

/** A service that needs a URL, and the requests that a proxy sends to it. */
export interface WantedAddress {
  readonly name: string;
  readonly service: Tree;
  readonly routes: readonly Pick<ProxyRoute, 'hosts' | 'paths' | 'port' | 'protocol' | 'guards' | 'rewrites'>[];
}

const PATH = /^(\/[\w.~@:+-]+)*$/;

/**
 * Writes the lines of a Compose file that give these services URLs. Lines that would drop a password or an IP list are
 * commented out.
 */
export function writeHostLabelLines(wanted: readonly WantedAddress[]): readonly string[] {
  return ['services:', ...wanted.flatMap(writeServiceLines).map((line) => `  ${line}`)];
}

/** The TCP ports in the container that a service publishes. */
export function publishedTargets(service: Tree, modes: readonly string[] = ['ingress', 'host']): readonly number[] {
  const ports = itemsOf(fieldAt(service, 'ports')).flatMap((entry) => parsePortEntry(entry) ?? []);
  return ports.flatMap(({ target, protocol, mode }) => (protocol === 'tcp' && modes.includes(mode) ? [target] : []));
}

/** A route with a single path. The path is empty if the route is for all paths. */
type SinglePathRoute = Omit<WantedAddress['routes'][number], 'paths'> & { readonly path: string };

/**
 * Writes the suggested Compose lines that give one service a URL. Everswarm's labels allow only one port and one path,
 * so it takes the proxy's widest route, and names the others in a comment.
 */
function writeServiceLines(wanted: WantedAddress): readonly string[] {
  const { name, routes } = wanted;
  const singleRoutes = routes.flatMap(({ paths, ...route }) =>
    (paths.length === 0 ? [''] : paths).map((path): SinglePathRoute => ({ ...route, path: path.replace(/\/$/, '') })),
  );
  const main = singleRoutes.find(({ path }) => path === '') ?? singleRoutes[0];
  if (main === undefined) return [];
  if (!/^https?$/.test(main.protocol)) return [`# ${name} speaks no HTTP, so it needs a web server in front.`];
  const hosts = singleRoutes.flatMap((one) => (one.path === main.path && one.port === main.port ? one.hosts : []));
  const isCovered = (one: SinglePathRoute): boolean =>
    one.port === main.port &&
    `${one.path}/`.startsWith(`${main.path}/`) &&
    one.hosts.every((host) => hosts.includes(host));
  const joinUnique = (texts: readonly string[], between = ', ') => [...new Set(texts)].join(between);
  const missed = joinUnique(
    singleRoutes.flatMap((one) => (isCovered(one) ? [] : [JSON.stringify(`${one.hosts[0] ?? ''}${one.path}`)])),
  );
  const pattern = PATH.test(main.path) ? [] : ['the limit to its paths'];
  const guards = joinUnique([...singleRoutes.flatMap((one) => one.guards), ...pattern], ', and ');
  const rewrites = joinUnique(singleRoutes.flatMap((one) => one.rewrites));
  const lines = writeServiceEntry(wanted, { ...main, hosts });
  return [
    ...(guards ? [`# These lines would open ${name} to everybody, without ${guards}:`] : []),
    ...(guards ? lines.map((line) => `# ${line}`) : lines),
    ...(rewrites ? [`  # ${name} then gets the whole path, without ${rewrites}.`] : []),
    ...(missed ? [`  # These labels allow one port and one path, so they leave out ${missed}.`] : []),
  ];
}

function writeServiceEntry(
  { name, service, routes }: WantedAddress,
  { hosts, path, port: declared, protocol }: SinglePathRoute,
): string[] {
  const exposed = textsOf(fieldAt(service, 'expose')).flatMap((one) => parseProxyPort(one.replace('/tcp', '')) ?? []);
  const known = declared ?? [...exposed, ...publishedTargets(service)].toSorted((a, b) => a - b)[0];
  const port = known ?? 80;
  const published = publishedTargets(service, ['ingress']);
  const isForAll = hosts.length === 0 && routes.some(({ paths }) => paths.length > 0);
  const host = isForAll ? '*' : [...new Set(hosts.filter(isPublicHost))].join(', ');
  const labels = [
    `${ADDRESS_LABELS.host}: "${host || makeExampleHost(name, hosts[0])}"`,
    ...(path !== '' && PATH.test(path) ? [`${ADDRESS_LABELS.path}: "${path}"`] : []),
    ...(published.some((one) => one !== port) ? [`${ADDRESS_LABELS.port}: "${port}"`] : []),
    ...(protocol === 'https' ? [`${ADDRESS_LABELS.protocol}: https`] : []),
  ];
  const why = hosts.length > 0 ? '; the present one is not public' : '';
  return [
    `${name}:`,
    ...(published.includes(port) ? [] : [`  ports: ["${port}"]${known ? '' : ' # or the port on which it listens'}`]),
    `  deploy: { labels: { ${labels.join(', ')} } }${host ? '' : ` # write your own host${why}`}`,
  ];
}

/** Makes an example host name. Services that share a local name get the same example. */
function makeExampleHost(service: string, local: string | undefined): string {
  const first = local === undefined ? service : (/^[a-z][\w-]*(?=\.)/i.exec(local)?.[0] ?? 'www');
  return `${first.replaceAll('_', '-')}.example.com`;
}
