import { ADDRESS_LABELS } from '../../base/names.ts';
import { shortList } from '../../base/text/few.ts';
import { printableLine } from '../../base/text/printable.ts';
import type { AddressedService } from '../seen/services-seen.ts';
import { conditionsOf, MOST_VALUES } from './conditions.ts';
import type { AddressProblem, ServiceAddress } from './service-address.ts';

/** The host name that stands for every host that no other service has. */
export const EVERY_HOST = '*';

/** Exact names and `*.` before one. Source: ELB API Reference, `HostHeaderConditionConfig`: a dot, then only letters. */
const HOST = /^(?:\*\.)?(?:[a-z0-9](?:[a-z0-9-]*[a-z0-9])?\.)*[a-z]+$/;
/** Source: ELB API Reference, `PathPatternConditionConfig`, without its wildcards. */
const PATH = /^(?:\/[\w.$~"'@:+&-]+)*\/?$/;
const HEALTH_PATH = /^\/[!-~]*$/;
/** The longest value of a condition. */
const LONGEST = 128;

/** What a service's labels ask for, before other services count. */
export interface AddressWish extends Omit<ServiceAddress, 'hosts'> {
  /** May contain `EVERY_HOST`, but then nothing else. */
  readonly hosts: readonly string[];
}

type Report = (place: string, value: string, found: string, remedy: string) => void;

/** Reads the labels and ports of a service. @returns `wish`: `undefined` if they give it no address */
export function wishOf(service: AddressedService): {
  readonly wish: AddressWish | undefined;
  readonly problems: readonly AddressProblem[];
} {
  const { id: serviceId, name, labels } = service;
  const { problems, report } = reporterFor(service);
  const path = pathOf(labels.path, report);
  const hosts = withinRule(hostsOf(labels.host, report), path ?? '', report);
  const port = portOf(service, report);
  const healthPath = healthPathOf(labels.health, report);
  const protocol = protocolOf(labels.protocol, report);
  if (
    path === undefined ||
    port === undefined ||
    healthPath === undefined ||
    protocol === undefined ||
    hosts.length === 0
  )
    return { wish: undefined, problems };
  return { wish: { serviceId, service: name, hosts, path, port, healthPath, protocol }, problems };
}

/** What is wrong with the labels of a service behind the cluster's own proxy. That needs no published port. */
export function siteProblemsOf(service: AddressedService): readonly AddressProblem[] {
  const { problems, report } = reporterFor(service);
  const { host, path, health } = service.labels;
  if (hostsOf(host, report).includes(EVERY_HOST))
    report(
      ADDRESS_LABELS.host,
      host,
      'needs a load balancer',
      'the name that your proxy serves, such as shop.example.com',
    );
  pathOf(path, report);
  healthPathOf(health, report);
  return problems;
}

function reporterFor({ id: serviceId, name }: AddressedService) {
  const problems: AddressProblem[] = [];
  const report: Report = (place, value, found, remedy) => {
    problems.push({ serviceId, service: name, place, value: printableLine(value), found, remedy });
  };
  return { problems, report };
}

function healthPathOf(label: string, report: Report): string | undefined {
  const path = label.trim() || '/';
  if (HEALTH_PATH.test(path) && path.length <= 1024) return path;
  report(ADDRESS_LABELS.health, path, 'is not a path', 'a path such as /health');
  return undefined;
}

function hostsOf(label: string, report: Report): readonly string[] {
  const place = ADDRESS_LABELS.host;
  const names = [...new Set(label.split(',').map((name) => name.trim().toLowerCase()))].filter((name) => name !== '');
  if (names.length === 0)
    report(place, label, 'names no host', 'a name such as shop.example.com, or * for every other name');
  if (names.length === 1 && names[0] === EVERY_HOST) return names;
  return names.filter((name) => {
    if (name.length <= LONGEST && name.includes('.') && HOST.test(name)) return true;
    if (name === EVERY_HOST) report(place, name, 'is beside other names', '* alone, or only the other names');
    else report(place, name, 'is not a host name', 'a name such as shop.example.com');
    return false;
  });
}

/** None if one rule of the load balancer can't have them all. */
function withinRule(hosts: readonly string[], path: string, report: Report): readonly string[] {
  const most = MOST_VALUES - conditionsOf({ hosts, path }).paths.length;
  if (hosts.length <= most) return hosts;
  const beside = path === '' ? '' : ' beside a path';
  const remedy = `at most ${most} names${beside}, or a wildcard such as *.example.com`;
  report(ADDRESS_LABELS.host, shortList(hosts), 'are too many names for the load balancer', remedy);
  return [];
}

function pathOf(label: string, report: Report): string | undefined {
  const path = label.trim().replace(/\/$/, '');
  if (PATH.test(path) && path.length <= LONGEST - '/*'.length) return path;
  report(ADDRESS_LABELS.path, label, 'is not a path', 'a path such as /api, which includes everything below it');
  return undefined;
}

function protocolOf(label: string, report: Report): AddressWish['protocol'] | undefined {
  const protocol = label.trim().toLowerCase() || 'http';
  if (protocol === 'http' || protocol === 'https') return protocol;
  report(ADDRESS_LABELS.protocol, label, 'is not a protocol that the load balancer speaks', 'http or https');
  return undefined;
}

/** The published port for the container's port. If Swarm publishes that several times, the lowest one. */
function portOf({ labels, ports }: AddressedService, report: Report): number | undefined {
  const label = labels.port.trim();
  const own = ports.filter(({ target, published }) => published > 0 && (label === '' || String(target) === label));
  const everywhere = own.filter(({ mode }) => mode === 'ingress');
  const targets = [...new Set(everywhere.map(({ target }) => target))].sort((a, b) => a - b);
  const [first] = targets;
  if (own.length === 0) {
    if (label === '') report('ports', '', 'has no TCP port', 'the port in the container, such as ports: ["80"]');
    else report(ADDRESS_LABELS.port, label, 'is not published', 'a TCP port in the container that `ports` publishes');
  } else if (first === undefined) {
    const found = own.map(({ target }) => `${target} with mode: host`);
    report('ports', shortList(found), 'answers only on machines with a task', 'the default mode, ingress');
  } else if (targets.length > 1) {
    const remedy = `the label ${ADDRESS_LABELS.port}: "${first}" to choose one`;
    report('ports', shortList(targets.map(String)), 'are several TCP ports', remedy);
  } else return Math.min(...everywhere.map(({ published }) => published));
  return undefined;
}
