import { HOST_LABELS } from '../../../base/names.ts';
import { addressLabelsOf } from '../checks/address-labels.ts';
import { labelPublishes } from '../loopback-ports.ts';
import { readNeeds } from '../order/needs.ts';
import { EVERY_ADDRESS, LOOPBACK, parsePortEntry, splitAddress } from '../ports.ts';
import { findAddressLists, type ProxyAddressList } from '../proxies/address-lists.ts';
import { listProxyMembers } from '../proxies/members.ts';
import type { OwnProxy } from '../proxies/recognise.ts';
import type { ProxyRoute } from '../proxies/route.ts';
import type { ProxyFiles } from '../results.ts';
import { networkKeysOf } from '../swarm/networks.ts';
import { fieldAt, itemsOf, type Tree, type TreeFields, textOf } from '../values/tree.ts';

/**
 * The facts that show whether a service is meant for visitors. They can also be derived for a service that `deploy`
 * would refuse.
 */
export interface ServiceFacts {
  readonly name: string;
  /**
   * The service's entry in the Compose files, as `deploy` reads it. Its file and line are those of the first file that
   * names the service.
   */
  readonly tree: TreeFields;
  readonly image: string;
  readonly isBuilt: boolean;
  /**
   * Whether the service is built from a Dockerfile, and its image seems to have no `VOLUME`: the Dockerfile declares
   * none, and its base image is not a well-known one that stores data, such as `postgres`. @default false
   */
  readonly isBuiltWithoutVolume?: boolean;
  readonly needsAmd64: boolean;
  /** The service's public or private host name. */
  readonly host: string | undefined;
  readonly ports: readonly ComposePort[];
  /** TCP ports in the container that a load balancer can reach. */
  readonly published: readonly number[];
  /**
   * The TCP ports that the files publish only on the loopback. The label `everswarm.host` opens such a port for the
   * load balancer.
   */
  readonly loopback: readonly number[];
  /** The TCP ports in the container that the Compose files mention, but don't publish to other machines. */
  readonly inner: readonly number[];
  /** Whether the service's `ports` have entries that aren't a single TCP port, such as a range or a UDP port. */
  readonly hasOtherPorts: boolean;
  /** Whether the service's networks keep its ports from the internet, whatever its `ports` say. */
  readonly isIsolated: boolean;
  /** The checks of the visitor's IP address that a web server or proxy in the service makes. */
  readonly addressLists: readonly ProxyAddressList[];
  /** What kind of proxy the service is; `undefined` if it is no known proxy. */
  readonly proxy: OwnProxy | undefined;
  /** The service's configuration files, if it is a proxy. */
  readonly files: ProxyFiles | undefined;
  /** The text of a proxy's configuration files, without comments. It is empty if only the image has those files. */
  readonly settings: string;
  /**
   * The host names and paths at which a reverse proxy such as Traefik serves this service, according to the service's
   * labels.
   */
  readonly routes: readonly ProxyRoute[];
  /** The services that this service depends on. */
  readonly needs: readonly string[];
}

export interface ComposePort {
  /** The port in the container. */
  readonly target: number;
  readonly outside: number | undefined;
  readonly protocol: string;
  /**
   * Who can reach the port. `open`: anybody, because it is published. `local`: it is published only on the loopback, or
   * with `mode: host`. `exposed`: only other services.
   */
  readonly reach: 'open' | 'local' | 'exposed';
}

/** Whether the load balancer reaches this port once the service has a URL. */
export function isPortReachable({ published, loopback, tree }: ServiceFacts, port: number): boolean {
  return published.includes(port) || loopback.includes(port) || labelPublishes(tree, port);
}

/**
 * Derives the facts about all services from the Compose files.
 * @param filesOfProxies the configuration files of the proxies; without them, no proxy is recognised
 */
export function deriveServiceFacts(
  project: TreeFields,
  filesOfProxies: ReadonlyMap<string, ProxyFiles> = new Map(),
): readonly ServiceFacts[] {
  return listProxyMembers(project, filesOfProxies).map(({ name, tree, files, proxy, routes }) => {
    const [entries, exposed] = [itemsOf(fieldAt(tree, 'ports')), itemsOf(fieldAt(tree, 'expose'))];
    const portEntries = entries.flatMap(parseSinglePort);
    const ports = [
      ...portEntries,
      ...exposed.flatMap(parseSinglePort).map((port): ComposePort => ({ ...port, reach: 'exposed' })),
    ];
    const tcp = ports.filter(({ protocol }) => protocol === 'tcp');
    const published = [...new Set(tcp.filter(({ reach }) => reach === 'open').map(({ target }) => target))];
    const mentionedPorts = [...tcp.map(({ target }) => target), ...routes.flatMap(({ port }) => port ?? [])];
    const [host] = HOST_LABELS.flatMap((label) => addressLabelsOf(tree).get(label) ?? []);
    return {
      ...{ name, tree, ports, published, proxy, routes },
      loopback: entries
        .filter(isLoopback)
        .flatMap(parseSinglePort)
        .flatMap(({ protocol, target }) => (protocol === 'tcp' ? [target] : [])),
      isIsolated: areIsolating(networkKeysOf(tree).map((key) => fieldAt(project, 'networks', key))),
      addressLists: proxy?.addressLists ?? findAddressLists([...(files?.serverSettings?.values() ?? [])]),
      files,
      settings: [...(files?.texts.values() ?? [])].join('\n').replace(/#.*/g, ''),
      image: textOf(fieldAt(tree, 'image')) ?? '',
      isBuilt: tree.fields.has('build'),
      needsAmd64: needsAmd64(tree),
      host: host && (textOf(host) ?? ''),
      inner: [...new Set(mentionedPorts)].filter((port) => !published.includes(port)),
      hasOtherPorts: portEntries.filter(({ protocol }) => protocol === 'tcp').length < entries.length,
      needs: readNeeds(name, tree).needs.map(({ service }) => service),
    };
  });
}

function needsAmd64(service: Tree): boolean {
  const isSqlServer = textOf(fieldAt(service, 'image'))?.startsWith('mcr.microsoft.com/mssql/server') === true;
  return isSqlServer || /amd64|x86_64/.test(textOf(fieldAt(service, 'platform')) ?? '');
}

const isLoopback = (entry: Tree): boolean => LOOPBACK.test(splitAddress(entry).address);

/** Reads one entry of `ports` or `expose`. Returns no port for a range, or for an entry that Docker can't read. */
function parseSinglePort(entry: Tree): readonly ComposePort[] {
  const [port, ...others] = parsePortEntry(entry) ?? [];
  if (port === undefined || others.some(({ target }) => target !== port.target)) return [];
  const isOpen = port.mode !== 'host' && !isLoopback(entry);
  return [{ target: port.target, outside: port.published, protocol: port.protocol, reach: isOpen ? 'open' : 'local' }];
}

/** Compose publishes no port in `internal` networks, and a bridge can have its own address for published ports. */
function areIsolating(networks: readonly (Tree | undefined)[]): boolean {
  const addressOf = (network: Tree | undefined) =>
    textOf(fieldAt(network, 'driver_opts', 'com.docker.network.bridge.host_binding_ipv4')) ?? '';
  const isInternal = networks.every((network) => textOf(fieldAt(network, 'internal')) === 'true');
  return isInternal || networks.some((network) => !EVERY_ADDRESS.test(addressOf(network)));
}
