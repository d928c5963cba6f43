import { ADDRESS_LABELS, BALANCER_CHECK_LABELS, PRIVATE_LABELS } from '../../base/names.ts';
import { shortList } from '../../base/text/few.ts';
import { printableLine } from '../../base/text/printable.ts';
import type { AddressedService } from '../seen/services-seen.ts';
import { hasPrivateLabels, type ReportLabel, readPrivateAccess } from './access.ts';
import { buildRuleConditions, fitsRule, MAX_CONDITION_VALUES, MAX_RULE_VALUES } from './conditions.ts';
import type { AddressProblem, PrivateAccess, ServiceAddress } from './service-address.ts';

/** The host name that stands for every host that no other service has. */
export const EVERY_HOST = '*';

/**
 * Matches a host name, optionally after `*.`. Its last label has only letters (ELB API, `HostHeaderConditionConfig`).
 */
const HOST = /^(?:\*\.)?(?:[a-z0-9](?:[a-z0-9-]*[a-z0-9])?\.)*[a-z]+$/;
/**
 * Matches a URL path that a load balancer rule accepts, without wildcards.
 * Source: ELB API Reference, `PathPatternConditionConfig`
 */
const PATH = /^(?:\/[\w.$~"'@:+&-]+)*\/?$/;
const HEALTH_PATH = /^\/[!-~]*$/;
/** The maximum length of a value in a load balancer rule's condition. */
const MAX_VALUE_LENGTH = 128;

/** The URL that a service's labels ask for, before conflicts with other services are resolved. */
export interface RequestedAddress extends Omit<ServiceAddress, 'hosts'> {
  /** The wanted host names. If the list contains `EVERY_HOST`, it contains nothing else. */
  readonly hosts: readonly string[];
}

/** Reads the URL that a service's labels and ports ask for. `wish` is `undefined` if they give the service no URL. */
export function readRequestedAddress(service: AddressedService): {
  readonly wish: RequestedAddress | undefined;
  readonly problems: readonly AddressProblem[];
} {
  const { id: serviceId, name, labels } = service;
  const { problems, report } = createReporter(service);
  const path = readPath(labels.path, report);
  const declaredHosts = readHosts(labels, report);
  const access = hasPrivateLabels(labels) ? readPrivateAccess(labels, report) : undefined;
  const hosts = hasPrivateLabels(labels)
    ? checkPrivateRuleLimits({ hosts: declaredHosts, path: path ?? '' }, access, report)
    : checkPublicRuleLimits(declaredHosts, path ?? '', report);
  const port = readPort(service, report);
  const checkPaths = readCheckPaths(labels, report);
  const protocol = readProtocol(labels.protocol, report);
  if (
    path === undefined ||
    port === undefined ||
    checkPaths === undefined ||
    protocol === undefined ||
    hosts.length === 0
  )
    return { wish: undefined, problems };
  return {
    wish: { serviceId, service: name, hosts, path, port, ...checkPaths, protocol, ...(access && { access }) },
    problems,
  };
}

/** Finds the mistakes in the labels of a service behind the cluster's own proxy, where no published port is needed. */
export function findSiteProblems(service: AddressedService): readonly AddressProblem[] {
  const { problems, report } = createReporter(service);
  const { host, path } = service.labels;
  if (readHosts(service.labels, report).includes(EVERY_HOST))
    report(
      ADDRESS_LABELS.host,
      host,
      'needs a load balancer',
      'the name that your proxy serves, such as shop.example.com',
    );
  readPath(path, report);
  readCheckPaths(service.labels, report);
  return problems;
}

function createReporter({ id: serviceId, name }: AddressedService) {
  const problems: AddressProblem[] = [];
  const report: ReportLabel = (place, value, found, remedy) => {
    problems.push({ serviceId, service: name, place, value: printableLine(value), found, remedy });
  };
  return { problems, report };
}

/** Whether a target group accepts a text as the path of its health check. */
export function isHealthPath(text: string): boolean {
  return HEALTH_PATH.test(text) && text.length <= 1024;
}

/** Reads the page for visits, and the load balancer's own path if there is one. Returns `undefined` after a mistake. */
function readCheckPaths(
  { health, balancerCheck = '', derivedCheck = '' }: AddressedService['labels'],
  report: ReportLabel,
): Pick<ServiceAddress, 'healthPath' | 'balancerCheckPath'> | undefined {
  const page = health.trim();
  const chosen = balancerCheck.trim();
  const written = Object.entries({ [ADDRESS_LABELS.health]: page, [BALANCER_CHECK_LABELS.balancerCheck]: chosen });
  const mistakes = written.filter(([, path]) => path !== '' && !isHealthPath(path));
  for (const [label, path] of mistakes) report(label, path, 'is not a path', 'a path such as /health');
  if (mistakes.length > 0) return undefined;

  const healthPath = page || '/';
  if (chosen !== '') return { healthPath, balancerCheckPath: chosen };
  // Nobody has written the derived label, so a wrong value is ignored, and doesn't cost the service its URL.
  // Everswarm 0.5.0 also derived paths with a query, whose token must stay out of the target group.
  const isUsable = isHealthPath(derivedCheck) && !derivedCheck.includes('?');
  return page === '' && isUsable ? { healthPath, balancerCheckPath: derivedCheck } : { healthPath };
}

function readHosts({ host, privateHost }: AddressedService['labels'], report: ReportLabel): readonly string[] {
  const place = privateHost === undefined ? ADDRESS_LABELS.host : PRIVATE_LABELS.privateHost;
  const label = privateHost ?? host;
  const names = [...new Set(label.split(',').map((name) => name.trim().toLowerCase()))].filter((name) => name !== '');
  if (names.length === 0)
    report(place, label, 'names no host', 'a name such as shop.example.com, or * for every other name');
  if (names.length === 1 && names[0] === EVERY_HOST) return names;
  return names.filter((name) => {
    if (name.length <= MAX_VALUE_LENGTH && name.includes('.') && HOST.test(name)) return true;
    if (name === EVERY_HOST) report(place, name, 'is beside other names', '* alone, or only the other names');
    else report(place, name, 'is not a host name', 'a name such as shop.example.com');
    return false;
  });
}

/** Returns the hosts if they all fit into one load balancer rule. Otherwise reports the problem, and returns none. */
function checkPublicRuleLimits(hosts: readonly string[], path: string, report: ReportLabel): readonly string[] {
  const maxHosts = MAX_RULE_VALUES - buildRuleConditions({ hosts, path }).paths.length;
  if (hosts.length <= maxHosts) return hosts;
  const beside = path === '' ? '' : ' beside a path';
  const remedy = `at most ${maxHosts} names${beside}, or a wildcard such as *.example.com`;
  report(ADDRESS_LABELS.host, shortList(hosts), 'are too many names for the load balancer', remedy);
  return [];
}

/**
 * Returns a private service's host names if they fit into the load balancer's rules together with the service's access
 * key or IP ranges. Otherwise reports the problem and returns no host names. A service that admits nobody (`access` is
 * `undefined`) gets no host names either.
 */
function checkPrivateRuleLimits(
  url: Pick<RequestedAddress, 'hosts' | 'path'>,
  access: PrivateAccess | undefined,
  report: ReportLabel,
): readonly string[] {
  if (access === undefined) return [];
  const { hosts } = url;
  const { ranges } = access;
  if ([buildRuleConditions({ ...url, access }), { ...buildRuleConditions(url), ranges }].every(fitsRule)) return hosts;
  const [label, values] =
    ranges.length > hosts.length ? [PRIVATE_LABELS.allow, ranges] : [PRIVATE_LABELS.privateHost, hosts];
  const remedy =
    `at most ${MAX_CONDITION_VALUES} names and ${MAX_CONDITION_VALUES} ranges, and ${MAX_RULE_VALUES} together. ` +
    'A path counts as two, and a key without ranges as one';
  report(label, shortList(values), 'are too many for the load balancer', remedy);
  return [];
}

function readPath(label: string, report: ReportLabel): string | undefined {
  const path = label.trim().replace(/\/$/, '');
  if (PATH.test(path) && path.length <= MAX_VALUE_LENGTH - '/*'.length) return path;
  report(ADDRESS_LABELS.path, label, 'is not a path', 'a path such as /api, which includes everything below it');
  return undefined;
}

export function normalizeProtocol(label: string): string {
  return label.trim().toLowerCase() || 'http';
}

function readProtocol(label: string, report: ReportLabel): RequestedAddress['protocol'] | undefined {
  const protocol = normalizeProtocol(label);
  if (protocol === 'http' || protocol === 'https') return protocol;
  report(ADDRESS_LABELS.protocol, label, 'is not a protocol that the load balancer speaks', 'http or https');
  return undefined;
}

type TcpPort = Pick<AddressedService['ports'][number], 'target' | 'mode'>;

/**
 * Narrows a service's TCP ports down to those that the load balancer may use. The service gets a URL only if `targets`
 * has exactly one port of the container.
 * @param label the value of `everswarm.port`, which is empty if the service has no such label
 */
export function selectServedPorts<Port extends TcpPort>(ports: readonly Port[], label: string) {
  const matchingPorts = ports.filter(({ target }) => ['', String(target)].includes(label.trim()));
  const ingressPorts = matchingPorts.filter(({ mode }) => mode === 'ingress');
  const targets = [...new Set<number>(ingressPorts.map(({ target }) => target))].sort((a, b) => a - b);
  return { matchingPorts, ingressPorts, targets };
}

/**
 * Finds the published port for the container's port. If Swarm publishes that port several times, the lowest is used.
 */
function readPort({ labels, ports }: AddressedService, report: ReportLabel): number | undefined {
  const label = labels.port.trim();
  const publishedPorts = ports.filter(({ published }) => published > 0);
  const { matchingPorts, ingressPorts, targets } = selectServedPorts(publishedPorts, label);
  const [first] = targets;
  if (matchingPorts.length === 0) {
    if (label === '') report('ports', '', 'has no TCP port', 'the port in the container, such as ports: ["80"]');
    else report(ADDRESS_LABELS.port, label, 'is not published', 'a TCP port in the container that `ports` publishes');
  } else if (first === undefined) {
    const found = matchingPorts.map(({ target }) => `${target} with mode: host`);
    report('ports', shortList(found), 'answers only on machines with a task', 'the default mode, ingress');
  } else if (targets.length > 1) {
    const remedy = `the label ${ADDRESS_LABELS.port}: "${first}" to choose one`;
    report('ports', shortList(targets.map(String)), 'are several TCP ports', remedy);
  } else return Math.min(...ingressPorts.map(({ published }) => published));
  return undefined;
}
