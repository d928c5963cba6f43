import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { ServiceAddress } from '../../../../lib/cluster/addresses/service-address.ts';
import type { RouteSeen } from '../../../../lib/cluster/seen/balancer-seen.ts';
import { buildAddressOverview, formatServiceUrls } from '../../../../lib/operate/addresses/address-overview.ts';
import { route, targets } from '../../../support/balancer.ts';
import { INGRESS } from '../../../support/ingress.ts';

const WEB: ServiceAddress = {
  serviceId: 'web-id',
  service: 'web',
  hosts: ['shop.example.com'],
  path: '',
  port: 30_000,
  healthPath: '/',
  protocol: 'https',
};

describe('the URLs of a service for every other host', () => {
  const urls = (secureHosts?: readonly string[]) =>
    formatServiceUrls({ hosts: [], path: '/api' }, { ...INGRESS, secureHosts });

  it("are at the balancer's own name over HTTP, and at a name of the certificate over HTTPS", () => {
    assert.deepEqual(urls(), [`http://${INGRESS.dnsName}/api`]);
    assert.deepEqual(urls(['example.com', '*.example.com']), ['https://*.example.com/api']);
    assert.deepEqual(urls(['shop.example.com']), ['https://shop.example.com/api']);
  });
});

describe('a service that now speaks HTTPS', () => {
  const old = route('web', { targets: targets() });
  const seeing = (...routes: readonly RouteSeen[]) => {
    const { state, reason } = buildAddressOverview(WEB, INGRESS, {
      seen: true,
      value: { routes, foreignPriorities: [] },
    });
    return `${state}: ${reason}`;
  };

  it('is not open as long as the load balancer sends it HTTP', () => {
    assert.equal(seeing(old), 'opening: the controller has not changed the load balancer yet');
    assert.equal(seeing({ ...old, protocol: 'https' }), 'open: undefined');
  });

  it('says why the load balancer still keeps the old way', () => {
    const ill = targets({ state: 'unhealthy', reason: 'Target.FailedHealthChecks' });
    const spare = { ...old, targetGroupArn: 'new', protocol: 'https', rule: undefined, isSpare: true } as const;
    const reason =
      "10.42.0.10 doesn't speak TLS on port 30000, or refuses connections. " +
      'If the service speaks plain HTTP, delete its label everswarm.protocol';
    assert.equal(seeing(old, { ...spare, targets: ill }), `opening: ${reason}`);
  });
});
