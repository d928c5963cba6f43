import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { ServiceSpec } from '../../../../../lib/services/docker/service-spec.ts';
import { route } from '../../../../support/balancer.ts';
import { INGRESS } from '../../../../support/ingress.ts';
import { NOTHING_KNOWN, planned, service, serviceSpec, write } from '../../../services/samples.ts';
import {
  addressedService,
  compose,
  createDeployWorld as createWorld,
  mistakesOf,
  targets,
} from '../../deploy-world.ts';

describe('everswarm deploy with an address', () => {
  it('wakes the controller, waits until the balancer answers from the service, and ends with the address', async () => {
    const it = await createWorld({
      balancer(seconds) {
        if (seconds < 8) return [];
        return [route('web', { targets: targets(seconds < 12 ? 'initial' : 'healthy') })];
      },
    });
    it.web.dns.set('shop.example.com', ['192.0.2.1']);
    it.web.answer = ({ balancer, host, path }) => {
      assert.deepEqual([balancer, host, path], [INGRESS.dnsName, 'shop.example.com', '/']);
      return it.clock.monotonic() < 15_000 ? { status: 404, server: 'awselb/2.0' } : { status: 404, server: undefined };
    };
    const { exit, out, notes } = await it.deploy();
    assert.equal(exit, 0, notes.join('\n'));
    assert.equal(out.at(-1), 'http://shop.example.com/ → shop_web');
    assert.deepEqual(notes, [
      'web: 1 of 1 running',
      'shop runs after 0 s.',
      'shop_web: the controller has not changed the load balancer yet',
      'shop_web: waiting for the first answers to GET /',
      'shop_web: the load balancer answers itself, with status 404',
      'shop_web: it answers GET / for shop.example.com with status 404',
      'shop answers after 15 s.',
    ]);
    assert.equal(it.invoked(), 2);
  });

  it('lets the controller sleep if only an image changes', async () => {
    const invokedFor = async (former: ServiceSpec) => {
      const services = [service('web', { more: { Spec: former } })];
      const it = await createWorld({ plan: () => planned([write('w', serviceSpec('web'), former)], { services }) });
      const { exit, notes } = await it.deploy('--skip', 'shop_web:url');
      assert.equal(exit, 0, notes.join('\n'));
      return it.invoked();
    };
    const former = serviceSpec('web', { image: 'nginx:0' });
    assert.equal(await invokedFor(former), 0);
    assert.equal(await invokedFor({ ...former, Labels: { ...former.Labels, 'everswarm.host': 'old.example.com' } }), 1);
  });

  it('says how to try a host that has no DNS record', async () => {
    const it = await createWorld();
    const { exit, notes } = await it.deploy();
    assert.equal(exit, 0);
    assert.deepEqual(notes.slice(-4), [
      'There is no DNS record yet for shop.example.com. Create this one:',
      `  shop.example.com CNAME ${INGRESS.dnsName}`,
      'Until then, try it with',
      `  curl -H 'Host: shop.example.com' http://${INGRESS.dnsName}/`,
    ]);
  });

  it("ends with the balancer's own name for the service that has every other host", async () => {
    const it = await createWorld({
      labels: 'everswarm.host: "*"',
      balancer: () => [route('web', { hosts: [], targets: targets('healthy') })],
    });
    const { exit, out, notes } = await it.deploy();
    assert.deepEqual([exit, out.at(-1)], [0, `http://${INGRESS.dnsName}/ → shop_web`]);
    assert.doesNotMatch(notes.join('\n'), /DNS/);
  });

  it('has the addresses in its JSON', async () => {
    const { out } = await (await createWorld()).deploy('-o', 'json');
    const { stack, addresses } = JSON.parse(out.join('\n'));
    assert.equal(stack, 'shop');
    const seen = { service: 'shop_web', urls: ['http://shop.example.com/'], state: 'open', answers: true };
    assert.deepEqual(addresses, [{ ...seen, isChecked: false, targets: { healthy: 3, all: 3 } }]);
  });

  it('exits with 3 and the reason if the health checks fail until the timeout', async () => {
    const balancer = () => [route('web', { targets: targets('unhealthy', 'Target.Timeout') })];
    const it = await createWorld({ balancer });
    const { exit, notes } = await it.deploy('--timeout', '30s');
    assert.equal(exit, 3);
    assert.match(notes.join('\n'), /shop_web: 10\.42\.0\.10 doesn't answer GET \/ within 4 s/);
    assert.match(notes.join('\n'), /error: shop runs, but does not answer yet at http:\/\/shop\.example\.com\//);
  });

  it('says after Ctrl-C that the services run and the controller continues', async () => {
    const it = await createWorld({ balancer: () => [] });
    const { exit, notes } = await it.runFor(10_000, 'deploy', 'shop', '--yes');
    assert.equal(exit, 130);
    assert.match(
      notes.join('\n'),
      /you interrupted the wait\. shop runs, but does not answer yet at http:\S+\n.*continues/,
    );
  });

  it('lets the requests decide if this person may not ask AWS about the balancer', async () => {
    const it = await createWorld();
    it.balancer.see = () => ({ seen: false, reason: 'AccessDenied' });
    it.web.answer = () => ({ status: 200, server: 'nginx' });
    assert.equal((await it.deploy()).exit, 0);
  });
});

describe('everswarm deploy refuses an address that can not work', () => {
  it('because of its host, with file and line', async () => {
    const notes = await mistakesOf({ labels: 'everswarm.host: shop' });
    assert.match(
      notes,
      /compose\.yaml:7:9 services\.web\.deploy\.labels\["everswarm\.host"\]\n {2}"shop" is not a host/,
    );
  });

  it('because the service publishes no port, or several', async () => {
    const text = compose('everswarm.host: a.example.com');
    assert.match(
      await mistakesOf({ text: text.replace('ports: ["80"]', 'ports: []') }),
      /:4:5 services\.web\.ports\n {2}has no TCP port/,
    );
    const several = await mistakesOf({ text: text.replace('["80"]', '["80", "90:90", "53/udp"]') });
    assert.match(several, /"80, 90" are several TCP ports\.\n {2}Use the label everswarm\.port: "80"/);
  });

  it('because another service has the host', async () => {
    const other = addressedService('other', { 'everswarm.host': 'shop.example.com' });
    const addressed = [{ ...other, Spec: { ...other.Spec, Name: 'blog_web' } }];
    const notes = await mistakesOf({ plan: () => planned([], { known: { ...NOTHING_KNOWN, addressed } }) });
    assert.match(notes, /"shop\.example\.com" belongs to the service blog_web/);
  });

  it('because the cluster has no load balancer', async () => {
    const notes = await mistakesOf({ hasBalancer: false });
    assert.match(notes, /needs a load balancer.*\n {2}Use `ingress: \{\}` in swarm\.yaml, then run `npx cdk deploy`/);
  });

  it('because the label is one of the containers, also as a list', async () => {
    const misplaced = 'services:\n  web:\n    image: a\n    labels: [everswarm.host=a.example.com]\n';
    assert.match(await mistakesOf({ text: misplaced }), /:4:14 .*\n {2}is a label of the containers/);
    assert.match(
      await mistakesOf({ labels: 'everswarm.path: /api' }),
      /has no effect without the label everswarm\.host/,
    );
  });
});
