import { ADDRESS_LABELS, PRIVATE_LABELS } from '../../../base/names.ts';
import { accessOf } from '../../../cluster/addresses/access.ts';
import type { PrivateAccess } from '../../../cluster/addresses/service-address.ts';
import { contains, parseCidr } from '../../../spec/settings/cidr.ts';
import type { ServiceSpec } from '../../docker/service-spec.ts';
import { addressLabels, hasAddress } from '../addressed-service.ts';

/** They say who reaches a service where. The other labels of an address belong to its tasks. */
const ACCESS_LABELS: readonly string[] = [ADDRESS_LABELS.host, ADDRESS_LABELS.path, ...Object.values(PRIVATE_LABELS)];

const labelsOf = ({ Labels }: ServiceSpec) => addressLabels((name) => Labels?.[name]);

export function hasPrivateHost(spec: ServiceSpec | undefined): boolean {
  return spec?.Labels?.[PRIVATE_LABELS.privateHost] !== undefined;
}

/** Whom a service with a private host admits; `undefined`: no request. */
export function accessIn(spec: ServiceSpec): PrivateAccess | undefined {
  return accessOf(labelsOf(spec));
}

export function hasSameAccess(one: ServiceSpec, other: ServiceSpec): boolean {
  return ACCESS_LABELS.every((name) => one.Labels?.[name] === other.Labels?.[name]);
}

/** A spec with the host, path, key and ranges of another one. */
export function withAccessOf(spec: ServiceSpec, { Labels }: ServiceSpec): ServiceSpec {
  const own = Object.entries(spec.Labels ?? {}).filter(([name]) => !ACCESS_LABELS.includes(name));
  const taken = Object.entries(Labels ?? {}).filter(([name]) => ACCESS_LABELS.includes(name));
  return { ...spec, Labels: Object.fromEntries([...own, ...taken]) };
}

/**
 * Says whom a spec admits that a private service refuses now, e.g. `opens staging.example.com to everybody`.
 * @param running the stack's services. One with another name may have the host now
 */
export function openingBy(spec: ServiceSpec, running: readonly ServiceSpec[]): string | undefined {
  const places = placesOf(spec);
  const closed = running.filter(hasPrivateHost);
  const present =
    closed.find(({ Name }) => Name === spec.Name) ??
    closed.find((one) => placesOf(one).some((place) => places.includes(place)));
  if (present === undefined || !hasAddress(spec)) return undefined;
  const guests = hasPrivateHost(spec) ? newGuests(accessIn(present), accessIn(spec)) : ['everybody'];
  return guests.length === 0 ? undefined : `opens ${places.join(', ')} to ${guests.join(' and ')}`;
}

function newGuests(before: PrivateAccess | undefined, after: PrivateAccess | undefined): readonly string[] {
  const ranges = after?.ranges.filter((range) => !before?.ranges.some((wide) => covers(wide, range))) ?? [];
  return after?.key === undefined || after.key === before?.key ? ranges : ['those who have its former key', ...ranges];
}

function covers(...ranges: readonly [wide: string, narrow: string]): boolean {
  const [wide, narrow] = ranges.map(parseCidr);
  return wide !== undefined && narrow !== undefined && wide.prefix <= narrow.prefix && contains(wide, narrow.base);
}

function placesOf(spec: ServiceSpec): readonly string[] {
  const { host, privateHost = host, path } = labelsOf(spec);
  return privateHost.split(',').map((name) => `${name.trim().toLowerCase()}${path.trim().replace(/\/$/, '')}`);
}

/** The numbers that a port can get. Source: swarmkit, `manager/allocator/portallocator.go`. */
export function portRangeOf(published: number | null | undefined): readonly [lowest: number, highest: number] {
  return published ? [published, published] : [30_000, 32_767];
}
