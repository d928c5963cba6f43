import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type IncomingMessage, get as request } from 'node:http';
import { describe, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { OLD_TRAEFIK } from '../../lab/bench/apps/images/images.ts';
import { supply } from '../../lab/bench/data/images/images.ts';
import { DEFAULT_DOCKER } from '../../lab/machines/image/recipe.ts';
import { hasPrograms } from '../../scripts/setup/programs.mjs';
import { unfitHost } from '../lab/machines/unfit-host.ts';
import { deployedCluster } from './deployed-cluster.ts';
import { publishNextMonth } from './next-month.ts';
import { ServiceFolder } from './service-folder.ts';
import { waitForController } from './wait-for-controller.ts';

const HOST = 'blog.example.com';
const SPEC = `cluster: demo
network: { cidr: 10.42.0.0/16, zones: 3, subnetMask: 24 }
notify: { email: [ops@example.com] }
ingress: {}
volumes: { window: any }
groups:
  managers:
    flavor: swarm-manager
    allocation: { logicalIds: [10.42.0.10] }
    instanceType: t3.medium
    update: { outage: window }
`;
const COMPOSE = `services:
  traefik:
    image: ${OLD_TRAEFIK.name}
    command:
      - --global.checknewversion=false
      - --global.sendanonymoususage=false
      - --providers.swarm.endpoint=unix:///var/run/docker.sock
      - --providers.swarm.exposedbydefault=false
      - --entrypoints.http.address=:80
    ports: ["80"]
    volumes: ["/var/run/docker.sock:/var/run/docker.sock:ro"]
    depends_on: [site]
    deploy:
      placement: { constraints: [node.role == manager] }
      labels: { everswarm.host: ${HOST} }
  site:
    image: busybox
    init: true
    restart: always
    command: ["sh", "-c", "echo blog > /tmp/index.html; exec httpd -f -p 8080 -h /tmp"]
    deploy:
      labels:
        traefik.enable: "true"
        traefik.http.routers.site.rule: Host(\`${HOST}\`)
        traefik.http.services.site.loadbalancer.server.port: "8080"
`;

const skip = (await unfitHost()) || (!hasPrograms('micromamba') && 'the image of Traefik needs micromamba');

describe('a new AMI whose Docker refuses the API version of an old Traefik', { skip }, () => {
  const { get, lastTests } = deployedCluster('ami-proxy', DEFAULT_DOCKER, SPEC);
  let balancer = '';
  let previousImage: string | undefined;
  let downAt = 0;

  async function currentImage(): Promise<string | undefined> {
    const [machine] = await get().stage.machines.running('managers');
    return get().lab.region.internals.ec2.instances.get(machine?.id ?? '')?.imageId;
  }

  /** Returns the status that a visitor gets, or `undefined` if the load balancer gives no answer in time. */
  async function visit(): Promise<number | undefined> {
    const sent = request({ host: balancer, headers: { host: HOST }, agent: false, signal: AbortSignal.timeout(3_000) });
    return await once(sent, 'response').then(
      ([response]) => (response as IncomingMessage).resume().statusCode,
      () => undefined,
    );
  }

  async function until(what: string, isTrue: () => Promise<boolean>): Promise<void> {
    const { stage, progress } = get();
    await waitForController(
      stage,
      progress.until(what, 660, async () => (await isTrue()) || sleep(1_000, undefined)),
    );
  }

  it('follows an AMI on which the site works', async () => {
    const { stage, lab } = get();
    lab.services.sns.topics.subscriptions.confirmAll();
    balancer = (await stage.store.load()).committed?.deployment.ingress?.dnsName ?? assert.fail();
    await supply(stage.lab.state.name, OLD_TRAEFIK, DEFAULT_DOCKER);
    await using folder = await ServiceFolder.create(stage);
    await folder.write('compose.yaml', COMPOSE);
    const { code, stdout, stderr } = await folder.everswarm(['deploy', 'blog', '--yes']);
    assert.equal(code, 0, stdout + stderr);
    await until('the site answers', async () => (await visit()) === 200);
    previousImage = await currentImage();
  });

  it('turns the site into 404', async (test) => {
    const badImage = await publishNextMonth(get(), 'managers', { flaw: 'refuses-old-api' });
    await until('the site goes down', async () => (await visit()) !== 200);
    downAt = Date.now();
    await until('Traefik has no routes', async () => (await currentImage()) === badImage && (await visit()) === 404);
    test.diagnostic(`the first 404 came after ${Math.round((Date.now() - downAt) / 1000)} s`);
  });

  it('fails its trial, so that the previous AMI and the site come back', async (test) => {
    const { store } = get().stage;
    try {
      await until('the site is back', async () => (await currentImage()) === previousImage && (await visit()) === 200);
      test.diagnostic(`the site was down for ${Math.round((Date.now() - downAt) / 1000)} s`);
    } finally {
      const events = (await store.events(200)).filter(({ at }) => at >= downAt).reverse();
      for (const { at, name, reason } of events)
        test.diagnostic(`${Math.round((at - downAt) / 1000)} s ${name}: ${reason}`);
    }
  });

  it('causes a mail that names the host and the 404', (test) => {
    const mails = get().lab.services.sns.topics.subscriptions.mails.map(({ text }) => text);
    for (const mail of mails) test.diagnostic(mail);
    assert.ok(mails.some((mail) => [HOST, ' 404', 'previous AMI'].every((part) => mail.includes(part))));
  });

  lastTests();
});
