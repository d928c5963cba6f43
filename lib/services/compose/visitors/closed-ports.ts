import { ADDRESS_LABELS } from '../../../base/names.ts';
import { shortList } from '../../../base/text/few.ts';
import { outsidePorts } from '../../../spec/flavors/outside-ports.ts';
import type { ClusterSpec } from '../../../spec/spec.ts';
import { DATABASE_PORTS } from '../../docker/programs.ts';
import { addressLabelsOf } from '../checks/address-labels.ts';
import { listPublicPorts, type PublishedPort } from '../ports.ts';
import type { ClosedPorts } from '../results.ts';
import type { Translation } from '../translation.ts';
import { textOf } from '../values/tree.ts';
import { makeExampleHost } from './address-lines.ts';
import { isInternalService, isProxyService } from './kinds.ts';
import { deriveServiceFacts, type ServiceFacts } from './service-facts.ts';
import { DEBUG_PORTS, findUpstreams, findWebPorts, maySpeakHttp, onlyRedirects } from './web-port.ts';

/** The ports at which the load balancer answers in the place of a proxy. */
const BALANCER_PORTS = [80, 443];
/** Devices reach an MQTT broker over the internet, unlike other queues. */
const MQTT_PORTS = [1883, 8883];
const FASTCGI_PORT = 9000;

/** Notes the ports that were public on the user's old server, and are closed in the cluster. It changes nothing. */
export const closedPorts: Translation = {
  translate(tree, { results }) {
    const closed = findClosedPorts(deriveServiceFacts(tree, results.proxyFiles));
    return closed.length === 0
      ? {}
      : { notes: closed.map(describePortsThatStayClosed), results: { closedPorts: closed } };
  },
};

/**
 * Finds the ports that visitors or other programs on the internet would miss. While no service has a URL, there are
 * none, because the stack is private as a whole, or its author has yet to choose the public service.
 */
export function findClosedPorts(services: readonly ServiceFacts[]): readonly ClosedPorts[] {
  if (services.every(({ host }) => host === undefined)) return [];
  const upstreams = services.flatMap((service) => listPortsBehind(service, services));
  return services.flatMap((service) => {
    const ports = listPublicPorts(service.tree).filter(
      (port) => isMeantForInternet(port, service) && !isServedOtherwise(port, service, upstreams),
    );
    if (ports.length === 0) return [];
    const webPorts = service.host === undefined ? findWebPorts(service) : [];
    const webPort = ports.find(({ target }) => webPorts.includes(target) && maySpeakHttp(target))?.target;
    return [{ service: service.name, ports, webPort }];
  });
}

type Upstream = ReturnType<typeof findUpstreams>[number];

/** Lists the ports that a proxy leads to. If its settings were not read, `depends_on` is the only evidence. */
function listPortsBehind(proxy: ServiceFacts, services: readonly ServiceFacts[]): readonly Upstream[] {
  if (proxy.settings !== '' || !isProxyService(proxy)) return findUpstreams(proxy, services);
  const needed = services.filter(({ name }) => proxy.needs.includes(name));
  return needed.flatMap((service) => findWebPorts(service).map((port) => ({ service, port })));
}

function isMeantForInternet({ target, mode }: PublishedPort, service: ServiceFacts): boolean {
  // `mode: host` is written for a Swarm, so its author doesn't expect the port to behave as on a single server.
  if (mode === 'host') return false;
  if (MQTT_PORTS.includes(target)) return true;
  const isFastCgi = target === FASTCGI_PORT && /php|fpm/.test(`${service.name} ${service.files?.image}`);
  if (isFastCgi || DATABASE_PORTS.includes(target) || DEBUG_PORTS.includes(target)) return false;
  // The other ports of a proxy that reads labels are mostly its dashboard.
  return service.host !== undefined || (service.proxy?.finds === undefined && !isInternalService(service));
}

/** Whether a URL leads to this port, directly or through a proxy, or another message is about the proxy's port. */
function isServedOtherwise(port: PublishedPort, service: ServiceFacts, upstreams: readonly Upstream[]): boolean {
  const { target, published = 0, protocol } = port;
  const hasUrl = service.host !== undefined;
  const isFront = service.proxy !== undefined && (service.proxy.finds !== undefined || onlyRedirects(service));
  if ((hasUrl || isFront) && BALANCER_PORTS.includes(published)) return true;
  if (protocol !== 'tcp') return false;
  if (hasUrl) {
    const labelledPort = textOf(addressLabelsOf(service.tree).get(ADDRESS_LABELS.port))?.trim();
    if (labelledPort) return labelledPort === String(target);
    return service.published.length === 1 || findWebPorts(service).includes(target);
  }
  const isRouted = service.routes.length > 0 && findWebPorts(service).includes(target);
  return isRouted || upstreams.some((upstream) => upstream.service === service && upstream.port === target);
}

export function describePortsThatStayClosed({ service, ports, webPort }: ClosedPorts): string {
  const numbers = [...new Set(ports.map(({ published }) => String(published)))];
  const subject = numbers.length === 1 ? `port ${numbers[0]} stays` : `ports ${shortList(numbers)} stay`;
  const cause = `${service}: ${subject} closed, because \`ports\` alone opens nothing to the internet`;
  const otherProtocols = 'For SSH, mail and the like, see `everswarm docs other-protocols`';
  if (webPort === undefined) return `${cause}. ${otherProtocols}`;
  const labels = `${ADDRESS_LABELS.host}: ${makeExampleHost(service)}, ${ADDRESS_LABELS.port}: "${webPort}"`;
  const line = `deploy: { labels: { ${labels} } }`;
  const remedy = `If browsers or other clients call ${service}, let them use a URL, and add \`${line}\``;
  const hasOthers = ports.some(({ target }) => target !== webPort);
  return [cause, remedy, ...(hasOthers ? [otherProtocols] : [])].join('. ');
}

/** Leaves out the ports that the user's own software in swarm.yaml (flavors) opens to addresses outside the cluster. */
export function withoutOpenedPorts(closed: readonly ClosedPorts[], cluster: ClusterSpec): readonly ClosedPorts[] {
  const opened = outsidePorts(cluster);
  const isClosed = ({ published = 0, protocol }: PublishedPort): boolean =>
    !opened.some((range) => range.protocol === protocol && range.from <= published && published <= range.to);
  return closed.flatMap((entry) => {
    const ports = entry.ports.filter(isClosed);
    const webPort = ports.find(({ target }) => target === entry.webPort)?.target;
    return ports.length === 0 ? [] : [{ ...entry, ports, webPort }];
  });
}

/** Corrects the notes about closed ports, because only swarm.yaml tells which ports the cluster opens. */
export function correctClosedPortNotes(
  notes: readonly string[],
  closed: readonly ClosedPorts[],
  cluster: ClusterSpec,
): readonly string[] {
  return notes.flatMap((note) => {
    const subject = closed.find((entry) => describePortsThatStayClosed(entry) === note);
    return subject === undefined ? note : withoutOpenedPorts([subject], cluster).map(describePortsThatStayClosed);
  });
}
