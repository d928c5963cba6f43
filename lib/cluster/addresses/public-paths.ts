import { ADDRESS_LABELS, PRIVATE_LABELS } from '../../base/names.ts';
import { printableLine } from '../../base/text/printable.ts';
import { EVERY_HOST } from './labels.ts';
import type { AddressProblem, ServiceAddress } from './service-address.ts';

/** Reports each public path below a private URL, for both services, because the longer path wins and would be open. */
export function findExposedPaths(addresses: readonly ServiceAddress[]): readonly AddressProblem[] {
  const publicAddresses = addresses.filter(({ access }) => access === undefined);
  const privateAddresses = addresses.filter(({ access }) => access !== undefined);
  return privateAddresses.flatMap((above) => publicAddresses.flatMap((below) => describeExposedPath(above, below)));
}

const hostsOf = ({ hosts }: ServiceAddress) => (hosts.length === 0 ? [EVERY_HOST] : hosts);

function describeExposedPath(above: ServiceAddress, below: ServiceAddress): readonly AddressProblem[] {
  const value = hostsOf(above).find((host) => hostsOf(below).includes(host));
  if (value === undefined || !below.path.startsWith(`${above.path}/`)) return [];
  const name = printableLine(below.service);
  const found = `is private for ${printableLine(above.service)}, but ${name} opens ${below.path} there to everybody`;
  const remedy = `${PRIVATE_LABELS.privateHost} for ${name}, too, or another host name`;
  return [
    { serviceId: above.serviceId, service: above.service, place: PRIVATE_LABELS.privateHost, value, found, remedy },
    { serviceId: below.serviceId, service: below.service, place: ADDRESS_LABELS.host, value, found, remedy },
  ];
}
