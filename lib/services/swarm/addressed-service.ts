import { ADDRESS_LABELS, BALANCER_CHECK_LABELS, HOST_LABELS, PRIVATE_LABELS } from '../../base/names.ts';
import type { AddressedService } from '../../cluster/seen/services-seen.ts';
import { nameOf, type Service, type ServiceSpec } from '../docker/service-spec.ts';

/** Whether a service has a public or a private host. */
export function hasAddress({ Labels }: Pick<ServiceSpec, 'Labels'>): boolean {
  return HOST_LABELS.some((name) => Labels?.[name] !== undefined);
}

/** Extracts what the load balancer must know about a service. Returns `undefined` if no label gives it a host. */
export function toAddressedService(service: Service): AddressedService | undefined {
  const { ID, CreatedAt, Spec, Endpoint } = service;
  if (!hasAddress(Spec)) return undefined;
  return {
    id: ID,
    name: nameOf(service),
    createdAt: Date.parse(CreatedAt),
    labels: addressLabels((name) => Spec.Labels?.[name]),
    ports: (Endpoint?.Ports ?? []).flatMap(({ Protocol = 'tcp', TargetPort, PublishedPort, PublishMode }) =>
      Protocol === 'tcp' && PublishedPort !== undefined
        ? [{ target: TargetPort, published: PublishedPort, mode: PublishMode === 'host' ? 'host' : 'ingress' }]
        : [],
    ),
  };
}

/** Collects the labels that give a service its URL. @param read returns a label's value by the label's name */
export function addressLabels(read: (name: string) => string | undefined): AddressedService['labels'] {
  const { host, path, port, health, protocol } = ADDRESS_LABELS;
  const text = (name: string): string => read(name) ?? '';
  const optionalLabels = Object.entries({ ...PRIVATE_LABELS, ...BALANCER_CHECK_LABELS });
  const presentLabels = optionalLabels.filter(([, name]) => read(name) !== undefined);
  return {
    host: text(host),
    path: text(path),
    port: text(port),
    health: text(health),
    protocol: text(protocol),
    ...Object.fromEntries(presentLabels.map(([field, name]) => [field, text(name)])),
  };
}
