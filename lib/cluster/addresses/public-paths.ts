import { ADDRESS_LABELS, PRIVATE_LABELS } from '../../base/names.ts';
import { printableLine } from '../../base/text/printable.ts';
import { EVERY_HOST } from './labels.ts';
import type { AddressProblem, ServiceAddress } from './service-address.ts';

/**
 * Finds each public URL that lies below a private URL of the same host, such as `/admin/api` below `/admin`, and
 * reports it as a problem of both services. The load balancer prefers the longer path, so everybody could open that
 * part of the private URL.
 */
export function findExposedPaths(addresses: readonly ServiceAddress[]): readonly AddressProblem[] {
  const publicAddresses = addresses.filter(({ access }) => access === undefined);
  const privateAddresses = addresses.filter(({ access }) => access !== undefined);
  return privateAddresses.flatMap((privateUrl) =>
    publicAddresses.flatMap((publicUrl) => describeExposedPath(privateUrl, publicUrl)),
  );
}

const listHostsOrCatchAll = ({ hosts }: ServiceAddress) => (hosts.length === 0 ? [EVERY_HOST] : hosts);

function describeExposedPath(privateUrl: ServiceAddress, publicUrl: ServiceAddress): readonly AddressProblem[] {
  const value = listHostsOrCatchAll(privateUrl).find((host) => listHostsOrCatchAll(publicUrl).includes(host));
  if (value === undefined || !publicUrl.path.startsWith(`${privateUrl.path}/`)) return [];
  const name = printableLine(publicUrl.service);
  const found = `is private for ${printableLine(privateUrl.service)}, but ${name} opens ${publicUrl.path} there to everybody`;
  const remedy = `${PRIVATE_LABELS.privateHost} for ${name}, too, or another host name`;
  return [
    {
      serviceId: privateUrl.serviceId,
      service: privateUrl.service,
      place: PRIVATE_LABELS.privateHost,
      value,
      found,
      remedy,
    },
    { serviceId: publicUrl.serviceId, service: publicUrl.service, place: ADDRESS_LABELS.host, value, found, remedy },
  ];
}
