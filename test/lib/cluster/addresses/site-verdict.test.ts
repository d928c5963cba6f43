import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { describe, it } from 'node:test';
import { type AskBalancer, askBalancer, type BalancerReply } from '../../../../lib/aws/calls/ask-balancer.ts';
import { assignServiceAddresses } from '../../../../lib/cluster/addresses/addresses.ts';
import { isCutOffByBalancer, isSiteDown } from '../../../../lib/cluster/addresses/site-verdict.ts';
import type { SiteVisit } from '../../../../lib/cluster/seen/service-list.ts';
import type { AddressedService } from '../../../../lib/cluster/seen/services-seen.ts';
import { verifyFailedChecks } from '../../../../lib/controller/observe/balancer/verify-failed-checks.ts';
import { answersInWords } from '../../../../lib/operate/addresses/in-words.ts';
import { buildIngressOverview } from '../../../../lib/operate/addresses/ingress-overview.ts';
import { addressed, route } from '../../../support/balancer.ts';
import { INGRESS } from '../../../support/ingress.ts';
import { visit } from '../../../support/sites.ts';
import { WORKS } from '../services/checks.ts';

function balancerWith(check: string, path = '') {
  const state = check === 'healthy' ? 'healthy' : 'unhealthy';
  const targets = [{ address: '10.42.0.10', port: 30_000, state, reason: `Target.${check}` }] as const;
  return { routes: [route('web', { targets, path })], foreignPriorities: [] };
}

const addressesOf = (labels: Partial<AddressedService['labels']>) =>
  assignServiceAddresses([addressed('web', labels)], undefined, undefined).addresses;

const fromBalancer = (answer: number): BalancerReply => ({ answer, server: 'awselb/2.0' });

type Row = [what: string, check: string, through: BalancerReply | undefined, SiteVisit['answer'], isDown: boolean];
const ROWS: readonly Row[] = [
  ['passes the check, and gives visitors 500', 'healthy', undefined, 500, true],
  ['is an API without a start page', 'healthy', undefined, 404, false],
  ['drops unknown hosts', 'FailedHealthChecks', { answer: 200 }, 200, false],
  ['gives unknown hosts 503', 'ResponseCodeMismatch', { answer: 401 }, 401, false],
  ['lets unknown hosts wait', 'Timeout', { answer: 200 }, 200, false],
  ['is behind a firewall that rejects', 'FailedHealthChecks', fromBalancer(502), 200, true],
  ['is behind a firewall that drops', 'Timeout', { answer: 'silent' }, 200, true],
  ['is private, and drops unknown hosts', 'FailedHealthChecks', fromBalancer(404), 200, false],
  ['is private, and behind a firewall', 'Timeout', fromBalancer(404), 200, true],
  ['is internal, and listens nowhere', 'FailedHealthChecks', { answer: 'unknown' }, 'refused', true],
];

describe('a site behind the load balancer', () => {
  for (const [what, check, through, answer, isDown] of ROWS) {
    it(`is ${isDown ? 'down' : 'up'} for alerts and for status if it ${what}`, async () => {
      const ask: AskBalancer = async () => through ?? assert.fail('a passed check needs no request');
      const value = await verifyFailedChecks(
        balancerWith(check),
        { ingress: INGRESS, addresses: addressesOf({}) },
        ask,
      );
      const visits = [visit(answer, { isBehindBalancer: true })];
      assert.equal(isSiteDown(visits, isCutOffByBalancer(value.routes[0] ?? assert.fail(), visits)), isDown);

      const list = { services: [{ ...WORKS, visits }], total: 1, hasAllSuspects: true };
      const requested = assignServiceAddresses([addressed('web')], value, undefined);
      const overview = buildIngressOverview(INGRESS, { seen: true, value }, requested, {
        list: { seen: true, value: list },
      });
      assert.equal(overview && answersInWords(overview), `${isDown ? 0 : 1} of 1 address answers`);
    });
  }

  it('is requested with its own host and path', async (test) => {
    const server = createServer(({ headers, url }, response) => {
      response.writeHead(`${headers.host}${url}` === 'shop.example.com/api' ? 200 : 500).end();
    }).listen(0, '127.0.0.1');
    test.after(() => server.close());
    await once(server, 'listening');
    const ingress = { ...INGRESS, dnsName: `127.0.0.1:${(server.address() as AddressInfo).port}` };
    const serves = async (path: string) =>
      (
        await verifyFailedChecks(
          balancerWith('Timeout', path),
          { ingress, addresses: addressesOf({ path }) },
          askBalancer,
        )
      ).routes[0]?.servesVisitors;
    assert.deepEqual([await serves('/api'), await serves('/other')], [true, false]);
  });

  it("is requested at its page, and never at the load balancer's own path", async () => {
    const seen = balancerWith('Timeout');
    const balancer = { ...seen, routes: seen.routes.map((one) => ({ ...one, healthPath: '/up' })) };
    const requested: string[] = [];
    const ask: AskBalancer = async ({ url }) => {
      requested.push(new URL(url).pathname);
      return { answer: 200 };
    };
    for (const addresses of [
      addressesOf({ derivedCheck: '/up' }),
      addressesOf({ balancerCheck: '/up', health: '/shop' }),
      undefined,
    ])
      await verifyFailedChecks(balancer, { ingress: INGRESS, addresses }, ask);
    assert.deepEqual(requested, ['/', '/shop']);
  });
});
