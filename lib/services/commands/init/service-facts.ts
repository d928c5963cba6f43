import { HOST_LABELS } from '../../../base/names.ts';
import { readBuilds } from '../../compose/build/read-builds.ts';
import { addressLabelsOf } from '../../compose/checks/address-labels.ts';
import type { LocalFiles } from '../../compose/local-files.ts';
import { labelPublishes } from '../../compose/loopback-ports.ts';
import { readBuildEvidence } from '../../compose/mounts/evidence/built.ts';
import { findKnownImage } from '../../compose/mounts/unnamed/known-images.ts';
import { readNeeds } from '../../compose/order/needs.ts';
import { LOOPBACK, parsePortEntry, splitAddress } from '../../compose/ports.ts';
import { listProxyMembers } from '../../compose/proxies/proxies.ts';
import type { OwnProxy } from '../../compose/proxies/recognise.ts';
import type { ProxyRoute } from '../../compose/proxies/route.ts';
import { proxyFiles } from '../../compose/proxies/settings-files.ts';
import type { ProxyFiles } from '../../compose/results.ts';
import { fieldAt, itemsOf, type Tree, type TreeFields, textOf } from '../../compose/values/tree.ts';

/** The few facts that `init` needs about a service. The service need not be fit for a deployment. */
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
  /** What kind of proxy the service is; `undefined` if it is no known proxy. */
  readonly proxy: OwnProxy | undefined;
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

/** Reads the facts about all services, including the configuration files of the project's proxies. */
export async function readServiceFacts(project: TreeFields, files: LocalFiles): Promise<readonly ServiceFacts[]> {
  const services = deriveServiceFacts(project, await proxyFiles.gather?.(project, files, {}, ''));
  const { builds } = readBuilds.translate(project, { ...files, stack: '', results: {} }, undefined).results ?? {};
  const built = await readBuildEvidence(builds, [...(builds?.keys() ?? [])], files);
  return services.map((service) => {
    const image = built.get(service.name)?.image;
    return {
      ...service,
      isBuiltWithoutVolume: image?.volumes.length === 0 && findKnownImage(image.base) === undefined,
    };
  });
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
  return listProxyMembers(project, filesOfProxies).map(({ name, service: tree, own: proxy, routes }) => {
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
      settings: [...(filesOfProxies.get(name)?.texts.values() ?? [])].join('\n').replace(/#.*/g, ''),
      image: textOf(fieldAt(tree, 'image')) ?? '',
      isBuilt: tree.fields.has('build'),
      needsAmd64: /amd64|x86_64/.test(textOf(fieldAt(tree, 'platform')) ?? ''),
      host: host && (textOf(host) ?? ''),
      inner: [...new Set(mentionedPorts)].filter((port) => !published.includes(port)),
      hasOtherPorts: portEntries.filter(({ protocol }) => protocol === 'tcp').length < entries.length,
      needs: readNeeds(name, tree).needs.map(({ service }) => service),
    };
  });
}

const isLoopback = (entry: Tree): boolean => LOOPBACK.test(splitAddress(entry).address);

/** Reads one entry of `ports` or `expose`. Returns no port for a range, or for an entry that Docker can't read. */
function parseSinglePort(entry: Tree): readonly ComposePort[] {
  const [port, ...others] = parsePortEntry(entry) ?? [];
  if (port === undefined || others.some(({ target }) => target !== port.target)) return [];
  const isOpen = port.mode !== 'host' && !isLoopback(entry);
  return [{ target: port.target, outside: port.published, protocol: port.protocol, reach: isOpen ? 'open' : 'local' }];
}
