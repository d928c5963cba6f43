import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { AskBalancer } from '../../../../lib/aws/calls/ask-balancer.ts';
import type { BalancerSeen } from '../../../../lib/cluster/seen/balancer-seen.ts';
import type { Sighting } from '../../../../lib/cluster/seen/observation.ts';
import type { AddressedService } from '../../../../lib/cluster/seen/services-seen.ts';
import { addressed, route, targets } from '../../../support/balancer.ts';
import { NOW } from '../../../support/cluster-spec.ts';
import { INGRESS, withIngress } from '../../../support/ingress.ts';
import { report } from '../../../support/services.ts';
import { visit } from '../../../support/sites.ts';
import { LISTED } from '../listed-services.ts';
import type { OperateWorld } from '../world.ts';
import { expect, findings, healthyCluster } from './findings.ts';

const DOMAIN = { domain: 'example.com', zone: 'Z0123456789ABC' };
const TARGET = { address: '10.42.0.10', port: 30_000, state: 'healthy' } as const;

function clusterWith(...services: readonly AddressedService[]) {
  const cluster = withIngress(healthyCluster());
  report(cluster, [], { addressed: services });
  return cluster;
}

const seeing = (balancer: Sighting<BalancerSeen>) => ({
  before({ balancer: own }: OperateWorld) {
    own.see = () => balancer;
  },
});
const withRoutes = (...routes: BalancerSeen['routes']) =>
  seeing({ seen: true, value: { routes, foreignPriorities: [] } });

describe('everswarm doctor, about addresses', () => {
  it('finds nothing if each one has a healthy machine', async () => {
    const cluster = clusterWith(addressed('web'));
    assert.deepEqual(await findings(cluster, withRoutes(route('web', { targets: [TARGET] }))), []);
  });

  it('reports one that does not answer, with the reason', async () => {
    const target = { ...TARGET, state: 'unhealthy', reason: 'Target.FailedHealthChecks' } as const;
    const text =
      /^http:\/\/shop\.example\.com\/ \(web\) doesn't answer: 10\.42\.0\.10 refuses connections to port 30000/;
    await expect('ingress error', text, clusterWith(addressed('web')), withRoutes(route('web', { targets: [target] })));
  });

  it('only warns about a service that the controller has not noticed yet', async () => {
    await expect('ingress warning', /the controller has not changed/, clusterWith(addressed('web')), withRoutes());
  });

  it('reports a host that another service has', async () => {
    const cluster = clusterWith(addressed('web'), { ...addressed('blog'), createdAt: 1 });
    const text = /^blog: everswarm\.host "shop\.example\.com" belongs to the service web → Use another host name/;
    await expect('ingress warning', text, cluster, withRoutes(route('web', { targets: [TARGET] })));
  });

  it('reports that this person may not read the load balancer', async () => {
    const unseen = seeing({ seen: false, reason: 'AccessDenied: no' });
    await expect('ingress warning', /describe the load balancer: AccessDenied/, clusterWith(addressed('web')), unseen);
  });

  it('reports a host that the certificate does not cover', async () => {
    const cluster = withIngress(clusterWith(addressed('web', { host: 'shop.example.org' })), {}, DOMAIN);
    await expect(
      'ingress warning',
      /"shop\.example\.org" is not covered by .* → Use a host name/,
      cluster,
      withRoutes(),
    );
  });
});

describe("everswarm doctor, about the load balancer's certificate", () => {
  const secure = () => withIngress(healthyCluster(), {}, DOMAIN);
  const endingIn = (days: number) => ({ certificate: { certificateEndsAt: NOW + days * 86_400_000 } });

  it('warns three weeks before its end', async () => {
    assert.deepEqual(await findings(secure(), endingIn(22)), []);
    await expect('ingress warning', /certificate expires in 12 d → See `everswarm docs/, secure(), endingIn(12.1));
  });

  it('reports that browsers refuse it, and only warns if that may be the fault of this computer', async () => {
    const refused = 'the certificate has expired';
    await expect('ingress error', /browsers refuse .*: the certificate has expired/, secure(), {
      certificate: { refused },
    });
    const certificate = { refused: "this computer doesn't trust it", onlyHere: true } as const;
    await expect('ingress warning', /^this computer doesn't trust it/, secure(), { certificate });
  });

  it('does not ask a load balancer that has none', async () => {
    assert.deepEqual(await findings(withIngress(healthyCluster()), endingIn(1)), []);
  });
});

describe('everswarm doctor, about several domains', () => {
  const certificate = 'arn:aws:acm:eu-west-1:111122223333:certificate/1';
  const others = [
    { domain: 'client.io', certificate, www: 'redirect' },
    { domain: 'unused.io', certificate },
  ] as const;
  const cluster = () =>
    withIngress(clusterWith(addressed('web', { host: 'shop.client.io' })), {}, { ...DOMAIN, others });
  const routes = withRoutes(route('web', { hosts: ['shop.client.io'], targets: [TARGET] }));
  const said = async (find: (host: string) => readonly string[] | undefined) => {
    const findHost = async (host: string) => (host === INGRESS.dnsName ? ['192.0.2.1'] : find(host));
    const all = await findings(cluster(), { ...routes, findHost });
    return all.map(({ severity, what, remedy }) => `${severity}: ${what} ${remedy.replace(INGRESS.dnsName, 'LB')}`);
  };

  it('lists each missing record of the domains elsewhere once', async () => {
    assert.deepEqual(await said(() => []), [
      'warning: there is no DNS record for shop.client.io, www.client.io ' +
        'Create `*.client.io CNAME LB` at your DNS provider.',
      'warning: there is no DNS record for client.io Create `client.io ALIAS LB` at your DNS provider.',
      'warning: there is no DNS record for *.unused.io Create `*.unused.io CNAME LB` at your DNS provider.',
    ]);
  });

  it('says nothing if they exist or DNS is silent, and only notes a proxy', async () => {
    assert.deepEqual([await said(() => ['192.0.2.1']), await said(() => undefined)], [[], []]);
    const proxied = await said((host) => [host === 'client.io' ? '198.51.100.7' : '192.0.2.1']);
    assert.match(proxied.join('\n'), /^note: client\.io leads to 198\.51\.100\.7, not to the load balancer [^\n]*$/);
  });

  it('checks the certificate of each', async () => {
    const all = await findings(cluster(), { ...routes, certificate: { refused: 'expired' } });
    assert.deepEqual(
      all.map(({ what }) => what.split(' ')[0]),
      ['browsers', 'client.io:', 'unused.io:'],
    );
  });
});

describe("everswarm doctor, about the load balancer's checks", () => {
  /** The target group checks this path, and a manager's visits to `/` took these times. */
  const checking = (healthPath: string, ...durations: readonly (number | undefined)[]) => ({
    before(world: OperateWorld) {
      withRoutes({ ...route('web', { targets: targets() }), healthPath }).before(world);
      const visits = durations.map((firstAnswerMs) => JSON.stringify(visit(200, { firstAnswerMs })));
      world.services.push([LISTED.healthy('web'), ...visits].join(' '));
    },
  });

  it('notes how often they request a slow page, and names the label', async () => {
    const text = /^web: .* request \/ about 155,520 times a day, .* took 200 ms → .*everswarm\.balancer-check/;
    await expect('ingress note', text, clusterWith(addressed('web')), checking('/', 200));
  });

  it('says nothing if they have another path, or the page is fast once or was not timed', async () => {
    for (const options of [checking('/up', 200), checking('/', 200, 3), checking('/', undefined)])
      assert.deepEqual(await findings(clusterWith(addressed('web')), options), []);
  });

  it("verifies their failure with a request for the site's page", async () => {
    const requested: string[] = [];
    const failed = { ...TARGET, state: 'unhealthy', reason: 'Target.ResponseCodeMismatch' } as const;
    const found = await findings(clusterWith(addressed('web', { derivedCheck: '/up' })), {
      before(world) {
        withRoutes({ ...route('web', { targets: [failed] }), healthPath: '/up' }).before(world);
        const askBalancer: AskBalancer = async ({ url }) => {
          requested.push(new URL(url).pathname);
          return { answer: 200 };
        };
        Object.assign(world.operator, { askBalancer });
      },
    });
    assert.deepEqual([requested, found], [['/'], []]);
  });
});
