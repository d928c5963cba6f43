import { fieldAt, textsOf } from '../../compose/values/tree.ts';
import { DATABASE_PORTS } from '../../docker/programs.ts';
import type { ServiceFacts } from './service-facts.ts';

const WEB_PORTS = [80, 8080, 3000, 8000, 5000, 4000, 4200, 5173, 8081, 8888];
const TLS_PORTS = [443, 4443, 8443, 9443];
/**
 * Ports at which a service is assumed not to speak HTTP: the usual ports of FTP, SSH, mail, LDAP, databases, queues,
 * VNC, debuggers, gRPC, VPNs and games.
 */
const NON_HTTP_PORTS = [
  ...[21, 22, 2222, 25, 110, 143, 465, 587, 993, 995, 1025, 389, 636, 445],
  ...DATABASE_PORTS,
  ...[5900, 9229, 9230, 35729, 50051, 500, 1194, 4500, 51820, 25565, 27015],
];

export const isUsualWebPort = (port: number): boolean => WEB_PORTS.includes(port);

export function speaksTls({ ports }: ServiceFacts): boolean {
  return ports.some(({ target, outside, reach }) => reach === 'open' && (target === 443 || outside === 443));
}

/**
 * Finds the ports in the container at which a service most likely speaks HTTP. If the files are clear, that is one
 * port.
 */
export function findWebPorts(service: ServiceFacts): readonly number[] {
  const { ports, routes, tree } = service;
  const routed = routes.filter(({ protocol }) => protocol === 'http');
  const main = routed.some(({ paths }) => servesRootPath(paths))
    ? routed.filter(({ paths }) => servesRootPath(paths))
    : routed;
  const labelled = [...new Set(main.flatMap(({ port }) => port ?? []))];
  if (labelled.length > 0) return labelled;
  if (routed.length < routes.length) return [];
  const check = textsOf(fieldAt(tree, 'healthcheck', 'test')).join(' ');
  const checked = Number(/http:\/\/(?:localhost|127\.0\.0\.1):(\d+)/.exec(check)?.[1]);
  const udp = ports.filter(({ protocol }) => protocol !== 'tcp').map(({ target }) => target);
  const isOther = (port: number) => [TLS_PORTS, NON_HTTP_PORTS, udp].some((some) => some.includes(port));
  let candidates = ports.filter(({ target, outside }) => outside !== 443 && (target === checked || !isOther(target)));
  // If the service publishes any port to the outside, only its published ports remain candidates for the URL, because
  // its other ports are not meant for visitors.
  if (ports.some(({ reach }) => reach === 'open') && routes.length === 0) {
    candidates = candidates.filter(({ reach }) => reach === 'open');
  }
  const preferences: readonly ((port: (typeof ports)[number]) => boolean)[] = [
    ({ reach }) => reach !== 'exposed',
    ({ outside }) => outside === 80,
    ({ target }) => target === 80,
    ({ target }) => isUsualWebPort(target),
    ({ target }) => target === checked,
    ({ outside = 0 }) => isUsualWebPort(outside),
  ];
  for (const prefers of preferences) if (candidates.some(prefers)) candidates = candidates.filter(prefers);
  // These images expose only port 80, so their proxy labels name no port.
  if (candidates.length === 0 && routes.length > 0 && /(^|\/)(nginx|httpd|wordpress)([:@]|$)/.test(service.image))
    return [80];
  return [...new Set(candidates.map(({ target }) => target))];
}

export const servesRootPath = (paths: readonly string[]): boolean => paths.length === 0 || paths.includes('/');
