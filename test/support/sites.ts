import { fileURLToPath } from 'node:url';
import type { SiteVisit } from '../../lib/cluster/seen/service-list.ts';
import { readSpec } from '../../lib/spec/flavors/read-spec.ts';
import { type TestCluster, wholeCluster } from './cluster.ts';

const example = await readSpec(fileURLToPath(new URL('../../examples/one-machine/swarm.yaml', import.meta.url)));

export const HOST = 'shop.example.com';

/** A cluster with the flavor of examples/one-machine, whose ports are open to `source`. */
export function openTo(source = '0.0.0.0/0'): TestCluster {
  const cluster = wholeCluster();
  const { spec, deployment } = cluster.committed;
  const flavors = (example.groups['managers']?.flavors ?? []).map((flavor) => ({
    ...flavor,
    ports: flavor.ports.map((port) => ({ ...port, source })),
  }));
  const groups = Object.entries(spec.groups).map(([name, group]) => [name, { ...group, flavors }]);
  cluster.committed = {
    ...cluster.committed,
    spec: { ...spec, groups: Object.fromEntries(groups) },
    deployment: { ...deployment, publicAddresses: ['192.0.2.7'] },
  };
  return cluster;
}

export function visit(answer: SiteVisit['answer'], more: Partial<SiteVisit> = {}): SiteVisit {
  return { url: `https://${HOST}/`, host: HOST, path: '/', answer, ...more };
}
