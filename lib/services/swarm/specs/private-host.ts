import { ADDRESS_LABELS, PRIVATE_LABELS } from '../../../base/names.ts';
import { readPrivateAccess } from '../../../cluster/addresses/access.ts';
import type { PrivateAccess } from '../../../cluster/addresses/service-address.ts';
import { containsAddress, parseCidr } from '../../../spec/settings/cidr.ts';
import type { ServiceSpec } from '../../docker/service-spec.ts';
import { addressLabels, hasAddress } from '../addressed-service.ts';

/** The labels that say who can reach a service at which URL. The other labels for the URL describe its tasks. */
const ACCESS_LABELS: readonly string[] = [ADDRESS_LABELS.host, ADDRESS_LABELS.path, ...Object.values(PRIVATE_LABELS)];

const readAddressLabels = ({ Labels }: ServiceSpec) => addressLabels((name) => Labels?.[name]);

export function hasPrivateHost(spec: ServiceSpec | undefined): boolean {
  return spec?.Labels?.[PRIVATE_LABELS.privateHost] !== undefined;
}

/** Reads the key and the IP ranges that a private service admits. Returns `undefined` if it admits no request. */
export function readServiceAccess(spec: ServiceSpec): PrivateAccess | undefined {
  return readPrivateAccess(readAddressLabels(spec));
}

export function hasSameAccess(one: ServiceSpec, other: ServiceSpec): boolean {
  return ACCESS_LABELS.every((name) => one.Labels?.[name] === other.Labels?.[name]);
}

/** Returns `spec` with the host, path, key and IP ranges of another spec. */
export function withAccessOf(spec: ServiceSpec, { Labels }: ServiceSpec): ServiceSpec {
  const otherLabels = Object.entries(spec.Labels ?? {}).filter(([name]) => !ACCESS_LABELS.includes(name));
  const accessLabels = Object.entries(Labels ?? {}).filter(([name]) => ACCESS_LABELS.includes(name));
  return { ...spec, Labels: Object.fromEntries([...otherLabels, ...accessLabels]) };
}

/**
 * An IP range from which no request comes, because RFC 5737 reserves it for documentation. A private host that should
 * admit nobody allows only this range, so that its labels stay valid and the load balancer keeps its target group.
 */
const UNUSED_RANGE = '192.0.2.0/32';

export const NO_ACCESS: PrivateAccess = { key: undefined, ranges: [] };

/**
 * Returns the access key and the IP ranges with which visitors can reach a service's private host. If the service's
 * labels are invalid, the result has neither, because the host then admits no request.
 */
export function admittedTo(spec: ServiceSpec): PrivateAccess {
  const { key, ranges } = readServiceAccess(spec) ?? NO_ACCESS;
  return { key, ranges: ranges.filter((range) => range !== UNUSED_RANGE) };
}

/** Makes the host of a spec private, with this key and these ranges. A label that already says so keeps its spelling. */
export function withAdmitted(spec: ServiceSpec, { key, ranges }: PrivateAccess): ServiceSpec {
  const currentAccess = readServiceAccess(spec);
  const { host, privateHost = host, key: keyLabel, allow } = readAddressLabels(spec);
  const allowed = key === undefined && ranges.length === 0 ? [UNUSED_RANGE] : ranges;
  const labels = {
    ...spec.Labels,
    [ADDRESS_LABELS.host]: undefined,
    [PRIVATE_LABELS.privateHost]: privateHost,
    [PRIVATE_LABELS.key]: currentAccess !== undefined && currentAccess.key === key ? keyLabel : key,
    [PRIVATE_LABELS.allow]: currentAccess?.ranges.join() === allowed.join() ? allow : allowed.join(', ') || undefined,
  };
  const definedLabels = Object.entries(labels).flatMap(([name, value]) => (value === undefined ? [] : [[name, value]]));
  return { ...spec, Labels: Object.fromEntries(definedLabels) };
}

/** Selects the ranges that admit an IP address which none of the `former` ranges admits. */
export function findNewRanges(ranges: readonly string[], former: readonly string[]): readonly string[] {
  return ranges.filter((range) => !former.some((wide) => covers(wide, range)));
}

/** The parts of these ranges that the `former` ranges admit, too. */
export function intersectRanges(ranges: readonly string[], former: readonly string[]): readonly string[] {
  const common = ranges.flatMap((range) =>
    former.some((wide) => covers(wide, range)) ? [range] : former.filter((narrow) => covers(range, narrow)),
  );
  // The result is cut to the length of the longer input list, because only that many ranges are known to fit into one
  // rule of the load balancer.
  return [...new Set(common)].slice(0, Math.max(ranges.length, former.length));
}

function covers(...ranges: readonly [wide: string, narrow: string]): boolean {
  const [wide, narrow] = ranges.map(parseCidr);
  return (
    wide !== undefined && narrow !== undefined && wide.prefix <= narrow.prefix && containsAddress(wide, narrow.base)
  );
}

/** The URLs of a service without their scheme, such as `shop.example.com/admin`. */
export function listHostsAndPaths(spec: ServiceSpec): readonly string[] {
  if (!hasAddress(spec)) return [];
  const { host, privateHost = host, path } = readAddressLabels(spec);
  return privateHost.split(',').map((name) => `${name.trim().toLowerCase()}${path.trim().replace(/\/$/, '')}`);
}

/**
 * Returns the range of numbers that a published port can get. Source: swarmkit, `manager/allocator/portallocator.go`.
 */
export function portRangeOf(published: number | null | undefined): readonly [lowest: number, highest: number] {
  return published ? [published, published] : [30_000, 32_767];
}
