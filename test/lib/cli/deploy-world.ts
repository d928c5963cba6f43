import assert from 'node:assert/strict';
import type { BalancerSeen, TargetSeen } from '../../../lib/cluster/seen/balancer-seen.ts';
import type { ContainerRunner } from '../../../lib/services/swarm/terminal/in-container.ts';
import type { IngressSpec } from '../../../lib/spec/spec.ts';
import { route } from '../../support/balancer.ts';
import { wholeCluster } from '../../support/cluster.ts';
import { withIngress } from '../../support/ingress.ts';
import { planned, service, serviceSpec, write } from '../services/samples.ts';
import { type Answers, createServicesWorld, task } from './services-world.ts';

export const compose = (labels: string, more = '') =>
  `services:\n  web:\n    image: nginx:1\n    ports: ["80"]\n${more}    deploy:\n      labels:\n        ${labels}\n`;

/** A service as the engine lists it, with labels for an address. */
export function addressedService(name: string, labels: Readonly<Record<string, string>>) {
  const spec = serviceSpec(name);
  const Endpoint = { Ports: [{ Protocol: 'tcp', TargetPort: 80, PublishedPort: 30_000, PublishMode: 'ingress' }] };
  return service(name, { more: { Spec: { ...spec, Labels: { ...spec.Labels, ...labels } }, Endpoint } });
}

const MANAGERS = ['10.42.0.10', '10.42.1.10', '10.42.2.10'];
export const targets = (state: TargetSeen['state'], reason?: string): readonly TargetSeen[] =>
  MANAGERS.map((address) => ({ address, port: 30_000, state, reason }));

/** `everswarm deploy shop` with a load balancer, which changes with the seconds since the program began. */
export async function createDeployWorld({
  labels = 'everswarm.host: shop.example.com',
  text = compose(labels),
  balancer = () => [route('web', { targets: targets('healthy') })],
  hasBalancer = true,
  ingress = {},
  containers = {},
  ...answers
}: Answers & {
  readonly labels?: string;
  readonly text?: string;
  readonly hasBalancer?: boolean;
  readonly containers?: Partial<ContainerRunner>;
  /** With a domain, the load balancer has a certificate for it. */
  readonly ingress?: IngressSpec;
  balancer?(seconds: number): BalancerSeen['routes'];
} = {}) {
  const own = Object.fromEntries([labels.split(': ').map((part) => part.replaceAll('"', ''))]);
  const running = { services: [addressedService('web', own)], tasks: [task('web')] };
  const cluster = hasBalancer ? withIngress(wholeCluster(), {}, ingress) : wholeCluster();
  const spec = serviceSpec('web');
  const plan = () => planned([write('w', spec)]);
  const it = await createServicesWorld({ plan, state: () => running, ...answers }, { cluster, containers });
  it.files.set('compose.yaml', text);
  it.files.set(`${process.cwd()}/compose.yaml`, text);
  it.balancer.see = () => {
    // The services of the samples have such ids.
    const routes = balancer(it.clock.monotonic() / 1000).map((one) => ({
      ...one,
      serviceId: `id-${one.serviceId.replace('-id', '')}`,
    }));
    return { seen: true, value: { routes, foreignPriorities: [] } };
  };
  const invoked = () => it.calls.filter((command) => command === 'InvokeCommand').length;
  return { ...it, invoked, deploy: (...words: string[]) => it.runFor(3_600_000, 'deploy', 'shop', '--yes', ...words) };
}

/** The mistakes, one line each. */
export async function mistakesOf(options: Parameters<typeof createDeployWorld>[0]) {
  const it = await createDeployWorld(options);
  const { exit, notes } = await it.deploy();
  assert.equal(exit, 2, notes.join('\n'));
  assert.ok(!it.actions().includes('apply'), 'nothing changed');
  return notes.join('\n');
}
