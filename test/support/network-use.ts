import type { NetworkUse } from '../../lib/cluster/services/network-use.ts';

/** An ingress network of 253 IP addresses, with three machines and one service. It has room for 165 tasks. */
export function networkUse(change: Partial<NetworkUse> = {}): NetworkUse {
  const { name = 'ingress' } = change;
  const counts = { machines: 3, services: 1, tasks: 0 };
  return { id: `${name}-id`, name, isIngress: name === 'ingress', blocks: ['10.128.0.0/24'], ...counts, ...change };
}
