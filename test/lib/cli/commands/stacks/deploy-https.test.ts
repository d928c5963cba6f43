import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { PageAnswer } from '../../../../../lib/services/model/page.ts';
import type { IngressSpec } from '../../../../../lib/spec/spec.ts';
import { route } from '../../../../support/balancer.ts';
import { INGRESS } from '../../../../support/ingress.ts';
import { addressedService, createDeployWorld, mistakesOf, targets } from '../../deploy-world.ts';
import { task } from '../../services-world.ts';

const { dnsName } = INGRESS;
const ZONE: IngressSpec = { domain: 'example.com', zone: 'Z0123456789ABC' };
const CERTIFICATE: IngressSpec = {
  domain: 'example.com',
  certificate: 'arn:aws:acm:eu-west-1:111122223333:certificate/1',
};
/** Addresses of the load balancer. */
const OWN = ['192.0.2.1', '192.0.2.2'];

/** Deploys a service with this host, after which a name leads to these addresses. */
async function deploy(
  ingress: IngressSpec,
  host: string,
  dns: Readonly<Record<string, readonly string[] | undefined>> = {},
) {
  const balancer = () => [route('web', { hosts: host === '*' ? [] : [host], targets: targets('healthy') })];
  const it = await createDeployWorld({ ingress, labels: `everswarm.host: "${host}"`, balancer });
  for (const [name, addresses] of Object.entries({ [dnsName]: OWN, ...dns })) it.web.dns.set(name, addresses);
  it.web.answer = () => ({ status: 200, server: 'nginx' });
  const { exit, out, notes } = await it.deploy();
  assert.equal(exit, 0, notes.join('\n'));
  const answered = notes.findIndex((line) => line.startsWith('shop answers'));
  return { url: out.at(-1), notes: notes.slice(answered + 1) };
}

describe('everswarm deploy with a certificate', () => {
  it("requests the page over HTTPS at the balancer's own name, and ends with its address", async () => {
    const it = await createDeployWorld({ ingress: ZONE });
    it.web.dns.set('shop.example.com', OWN);
    it.web.answer = (page) => {
      assert.deepEqual(page, { balancer: dnsName, host: 'shop.example.com', path: '/', isSecure: true });
      return { status: 200, server: 'nginx' };
    };
    const { exit, out } = await it.deploy();
    assert.deepEqual([exit, out.at(-1)], [0, 'https://shop.example.com/ → shop_web']);
  });

  it('shows a service for every other host at the names below the domain', async () => {
    const { url, notes } = await deploy(ZONE, '*', { 'any.example.com': OWN });
    assert.equal(url, 'https://*.example.com/ → shop_web');
    assert.deepEqual(notes, ['Any name can replace the *, such as https://any.example.com/']);
  });

  it('ends with 3 after some seconds if the certificate is refused', async () => {
    const it = await createDeployWorld({ ingress: ZONE });
    it.web.answer = () => ({ refused: 'the certificate has expired' });
    const { exit, notes } = await it.deploy();
    assert.equal(exit, 3);
    assert.ok(notes.includes('error: shop_web: the certificate has expired'));
    assert.deepEqual(notes.slice(-5, -3), [
      "error: shop runs, but this computer can't open https://shop.example.com/",
      '  See `everswarm docs an-address-does-not-answer`.',
    ]);
    assert.ok(it.clock.monotonic() < 30_000, 'it does not wait for 10 minutes');
  });

  it('waits for the certificate of a load balancer that has just changed', async () => {
    const it = await createDeployWorld({ ingress: ZONE });
    it.web.answer = () =>
      it.clock.monotonic() < 12_000 ? { refused: 'the certificate has expired' } : { status: 200, server: undefined };
    assert.equal((await it.deploy()).exit, 0);
  });

  it('names the header first for a service that redirects each page to itself', async () => {
    const it = await createDeployWorld({ ingress: ZONE });
    it.web.answer = () => ({ status: 301, server: undefined, location: '/' });
    const { exit, notes } = await it.deploy();
    assert.equal(exit, 1);
    assert.match(
      notes.join('\n'),
      /shop_web: the service redirects .* X-Forwarded-Proto.* label everswarm\.protocol: https/,
    );
  });

  it('finds that redirect, too, if the health path is exempt from it', async () => {
    const labels = { 'everswarm.host': 'shop.example.com', 'everswarm.health': '/up' };
    const state = () => ({ services: [addressedService('web', labels)], tasks: [task('web')] });
    const exitWith = async (page: PageAnswer) => {
      const it = await createDeployWorld({ ingress: ZONE, state });
      it.web.answer = ({ path }) => (path === '/up' ? { status: 200, server: undefined } : page);
      return (await it.deploy()).exit;
    };
    assert.equal(await exitWith({ status: 301, server: undefined, location: '/' }), 1);
    assert.equal(await exitWith({ status: 500, server: undefined }), 0);
  });

  it('refuses a host that the certificate does not cover, with file and line', async () => {
    const notes = await mistakesOf({ ingress: ZONE, labels: 'everswarm.host: shop.example.org' });
    assert.match(notes, /compose\.yaml:7:9 .*\n {2}"shop\.example\.org" is not covered by .*\n {2}Use a host name/);
  });
});

describe('everswarm deploy with DNS elsewhere', () => {
  it('names the one record that all hosts need, and how to try it before', async () => {
    const { notes } = await deploy(CERTIFICATE, 'shop.example.com');
    assert.deepEqual(notes, [
      'There is no DNS record yet for shop.example.com. Create this one:',
      `  *.example.com CNAME ${dnsName}`,
      'Until then, try it with',
      `  curl --connect-to ::${dnsName}:443 https://shop.example.com/`,
    ]);
  });

  it("names another kind of record for the domain's own name", async () => {
    const { notes } = await deploy(CERTIFICATE, 'example.com');
    assert.equal(notes[1], `  example.com ALIAS ${dnsName}`);
  });

  it('says that a record leads somewhere else', async () => {
    const { notes } = await deploy(CERTIFICATE, 'shop.example.com', { 'shop.example.com': ['203.0.113.7'] });
    assert.deepEqual(notes, [
      'shop.example.com leads to 203.0.113.7, not to the load balancer. If no proxy of yours is there, change the record:',
      `  shop.example.com CNAME ${dnsName}`,
    ]);
  });

  it('says nothing if the record leads to the load balancer, or if no DNS server answers', async () => {
    for (const leadsTo of [['192.0.2.2'], undefined]) {
      const { notes } = await deploy(CERTIFICATE, 'shop.example.com', { 'shop.example.com': leadsTo });
      assert.deepEqual(notes, []);
    }
  });
});

describe('everswarm deploy with a zone in Route 53', () => {
  it('says how long a computer remembers that the name did not exist', async () => {
    const { notes } = await deploy(ZONE, 'shop.example.com');
    assert.match(notes[0] ?? '', /^This computer can't find shop\.example\.com yet\. .* 15 minutes /);
  });

  it("names an older record that hides the domain's wildcard", async () => {
    const { notes } = await deploy(ZONE, 'shop.example.com', { 'shop.example.com': ['203.0.113.7'] });
    assert.match(notes.join('\n'), /leads to 203\.0\.113\.7, .* delete the record .* Then \*\.example\.com applies/);
  });

  it("names the field for the domain's own record", async () => {
    const { notes } = await deploy(ZONE, 'example.com');
    assert.match(notes[0] ?? '', /^There is no DNS record for example\.com\. Write `apex: true` under `ingress`/);
  });
});

describe('everswarm deploy with several domains', () => {
  const REDIRECTED: IngressSpec = { ...ZONE, apex: true, www: 'redirect' };
  const refusal = async (ingress: IngressSpec, host: string) =>
    (await mistakesOf({ ingress, labels: `everswarm.host: ${host}` })).replace(/\s+/g, ' ');

  it('prints what to add for a host without a certificate', async () => {
    assert.match(await refusal(ZONE, 'shop.example.org'), /others: - domain: example\.org zone: ZONE_ID [^:]* If its/);
    assert.match(await refusal(ZONE, 'example.co.uk'), /domain: example\.co\.uk zone: ZONE_ID .* apex: true/);
    assert.match(await refusal(ZONE, 'api.shop.example.com'), /domain: shop\.example\.com zone: .*`certificate: ARN`/);
  });

  it("names the record by the host's own domain", async () => {
    const elsewhere = await deploy({ ...ZONE, others: [{ ...CERTIFICATE, domain: 'client.io' }] }, 'shop.client.io');
    assert.ok(elsewhere.notes.includes(`  *.client.io CNAME ${dnsName}`), elsewhere.notes.join('\n'));
    const { notes } = await deploy({ ...CERTIFICATE, others: [{ ...ZONE, domain: 'client.io' }] }, 'client.io');
    assert.match(notes.join(' '), /Write `apex: true` beside client\.io/);
  });

  it('refuses a service that has only the redirected host', async () => {
    assert.match(await refusal(REDIRECTED, 'www.example.com'), /gets no requests, .* Use example\.com, or change/);
  });

  it('does not expect the service at the redirected host', async () => {
    const hosts = ['www.example.com', 'example.com'];
    const balancer = () => [route('web', { hosts, targets: targets('healthy') })];
    const it = await createDeployWorld({ ingress: REDIRECTED, labels: `everswarm.host: "${hosts}"`, balancer });
    it.web.answer = ({ host }) =>
      host === hosts[0] ? { status: 301, server: 'awselb/2.0' } : { status: 200, server: 'x' };
    const { exit, notes } = await it.deploy();
    assert.equal(exit, 0, notes.join('\n'));
  });
});
