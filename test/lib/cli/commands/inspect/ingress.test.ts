import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { BalancerSeen, TargetSeen } from '../../../../../lib/cluster/seen/balancer-seen.ts';
import type { AddressedService } from '../../../../../lib/cluster/seen/services-seen.ts';
import type { IngressSpec } from '../../../../../lib/spec/spec.ts';
import { addressed, KEY, privately, route } from '../../../../support/balancer.ts';
import { MANAGER_IPS, wholeCluster } from '../../../../support/cluster.ts';
import { INGRESS, withIngress } from '../../../../support/ingress.ts';
import { report } from '../../../../support/services.ts';
import { service, serviceSpec } from '../../../services/samples.ts';
import { createServicesWorld, task } from '../../services-world.ts';
import { createCliWorld } from '../../world.ts';

const targets = (...states: readonly TargetSeen['state'][]): readonly TargetSeen[] =>
  states.map((state, index) => {
    const reason = state === 'unhealthy' ? 'Target.Timeout' : undefined;
    return { address: MANAGER_IPS[index] ?? '', port: 30_000, state, reason };
  });

const WEB = addressed('shop_web', { host: 'shop.example.com, www.example.com' });
const API = addressed('shop_api', { path: '/api' });
/** Its label can't work. */
const OLD = addressed('shop_old', { host: 'shop' });
const API_ROUTE = route('shop_api', { path: '/api', targets: targets('healthy', 'unhealthy', 'initial') });
const ROUTES: BalancerSeen['routes'] = [
  route('shop_web', {
    hosts: ['shop.example.com', 'www.example.com'],
    targets: targets('healthy', 'draining', 'healthy'),
  }),
  API_ROUTE,
];

/** A service as the engine lists it. */
function listed({ id, name, labels }: AddressedService) {
  const short = name.replace('shop_', '');
  const spec = serviceSpec(short);
  const Labels = { ...spec.Labels, 'everswarm.host': labels.host, 'everswarm.path': labels.path };
  const Endpoint = { Ports: [{ Protocol: 'tcp', TargetPort: 80, PublishedPort: 30_000, PublishMode: 'ingress' }] };
  return service(short, { more: { ID: id, Spec: { ...spec, Labels }, Endpoint } });
}

async function services(
  all: readonly AddressedService[],
  {
    columns,
    hasBalancer = true,
    ingress = {},
  }: { readonly columns?: number; readonly hasBalancer?: boolean; readonly ingress?: IngressSpec } = {},
) {
  const tasks = all.map(({ id, name }) => ({ ...task(name), service: id }));
  const state = () => ({ services: all.map(listed), tasks });
  const cluster = hasBalancer ? withIngress(wholeCluster(), {}, ingress) : wholeCluster();
  const it = await createServicesWorld({ state }, { cluster, ...(columns !== undefined && { columns }) });
  it.balancer.see = () => ({ seen: true, value: { routes: ROUTES, foreignPriorities: [] } });
  return it;
}

/** A cluster whose leader lists these services. */
async function withServices(all: readonly AddressedService[], ingress: IngressSpec = {}) {
  const cluster = withIngress(wholeCluster(), {}, ingress);
  report(cluster, [], { addressed: all });
  const it = await createCliWorld(cluster, { columns: 100 });
  it.balancer.see = () => ({ seen: true, value: { routes: ROUTES, foreignPriorities: [] } });
  return it;
}

describe('everswarm services', () => {
  it('shows each address with its healthy machines, without those that are leaving', async () => {
    const { out } = await (await services([WEB, API])).run('services');
    assert.deepEqual(out.slice(out.indexOf('')), [
      '',
      'ADDRESS                      SERVICE   HEALTHY',
      'http://shop.example.com/     shop_web  2 of 2',
      'http://shop.example.com/api  shop_api  1 of 3',
      'http://www.example.com/      shop_web  2 of 2',
      '',
      "shop_api: 10.42.1.10 doesn't answer GET / within 4 s",
    ]);
  });

  it('names a label that can not work, also if the cluster has no load balancer', async () => {
    const { out } = await (await services([WEB, OLD])).run('services', 'shop_old');
    assert.equal(
      out.at(-1),
      'shop_old: everswarm.host "shop" is not a host name. Use a name such as shop.example.com.',
    );
    const none = await (await services([WEB], { hasBalancer: false })).run('services');
    assert.match(none.out.at(-1) ?? '', /^shop_web: everswarm\.host needs a load balancer, .* Use `ingress: \{\}` in/);
  });

  it('shows addresses over HTTPS if the load balancer has a certificate', async () => {
    const ingress = { domain: 'example.com', zone: 'Z0123456789ABC' };
    const { out } = await (await services([WEB, API], { ingress })).run('services', 'shop_web');
    assert.deepEqual(out.slice(-2), [
      'https://shop.example.com/  shop_web  2 of 2',
      'https://www.example.com/   shop_web  2 of 2',
    ]);
  });

  it('leaves out the service on a narrow terminal', async () => {
    const { out } = await (await services([API], { columns: 40 })).run('services');
    assert.ok(out.includes('http://shop.example.com/api  1 of 3'), out.join('\n'));
  });

  it('adds the address to the JSON of its service', async () => {
    const { out } = await (await services([OLD, WEB])).run('services', '-o', 'json');
    const [old, web] = JSON.parse(out.join('\n'));
    assert.deepEqual(old.addressProblems, ['everswarm.host "shop" is not a host name']);
    assert.deepEqual(web.address.urls, ['http://shop.example.com/', 'http://www.example.com/']);
    assert.deepEqual([web.name, web.address.targets], ['shop_web', { healthy: 2, all: 2 }]);
  });
});

describe('everswarm status', () => {
  it('calls a service healthy only if its address answers', async () => {
    const it = await withServices([WEB, addressed('shop_new', { host: 'new.example.com' })]);
    it.services.push('shop_web replicated 1 1 0 0 5 - - -', 'shop_new replicated 1 1 0 0 5 - - -');
    const { out } = await it.run('status');
    assert.deepEqual(out.slice(3, 5), [
      'services  1 starting, 1 healthy',
      "  … shop_new  starting: its address doesn't answer yet",
    ]);
  });

  it('shows how many addresses answer, and those that do not', async () => {
    const it = await withServices([WEB, API]);
    assert.ok((await it.run('status')).out.includes(`ingress  2 of 2 addresses answer at ${INGRESS.dnsName}`));
    const none = { routes: [{ ...API_ROUTE, targets: targets('unhealthy') }], foreignPriorities: [] };
    it.balancer.see = () => ({ seen: true, value: none });
    const { exit, out } = await it.run('status');
    assert.equal(exit, 3);
    const at = out.findIndex((line) => line.startsWith('ingress'));
    assert.deepEqual(out.slice(at, at + 3), [
      `ingress  0 of 2 addresses answer at ${INGRESS.dnsName}`,
      "  └ shop_api: 10.42.0.10 doesn't answer GET / within 4 s",
      '',
    ]);
    assert.match(
      out.join('\n'),
      /shop_web: about to have the load balancer send it requests: the service has a new address/,
    );
  });

  it('says why AWS does not describe the load balancer', async () => {
    const it = await withServices([WEB]);
    it.balancer.see = () => ({ seen: false, reason: 'AccessDenied' });
    const { out } = await it.run('status');
    assert.ok(out.includes('ingress  unknown: AccessDenied'), out.join('\n'));
    assert.equal(out.at(-1), '  demo: waiting for AWS to describe the load balancer');
  });

  it('does not mention a load balancer that no service needs', async () => {
    assert.doesNotMatch((await (await createCliWorld()).run('status')).out.join('\n'), /ingress/);
  });
});

it('a private host with a public rule is an error, and the overview that the dashboard shows has no key', async () => {
  const { run } = await withServices([privately('shop_web', { key: KEY })], { domain: 'example.com', zone: 'Z1' });
  const said = JSON.stringify([await run('status', '-o', 'json'), await run('doctor', '-o', 'json')]);
  assert.match(said, /\(shop_web\) is not private yet/);
  assert.ok(!said.includes(KEY));
});
