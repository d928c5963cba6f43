import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { IMAGES } from '../../lab/bench/apps/images/images.ts';
import { supply } from '../../lab/bench/data/images/images.ts';
import { DEFAULT_DOCKER } from '../../lab/machines/image/recipe.ts';
import { unfitHost } from '../lab/machines/unfit-host.ts';
import { sharedCluster } from './deployed-cluster.ts';
import { ServiceFolder } from './service-folder.ts';
import { stackCommands } from './stack-commands.ts';
import { waitForController } from './wait-for-controller.ts';

const NGINX = `server {
  listen 80;
  add_header X-Upstream $upstream_addr always;
  location / { proxy_pass http://app:8000; }
}
`;

/** `app` and `api` listen only on their own names, and their health checks ask for those names. */
const site = (hostname = '') => `
services:
  nginx:
    image: nginx:1.22
    volumes: [./site.conf:/etc/nginx/conf.d/default.conf:ro]
    depends_on: [app]
  app:
    image: nginx:1.22
    configs: [{ source: app, target: /etc/nginx/conf.d/default.conf }]
    healthcheck: { test: "wget -qO- http://app:8000/" }
    volumes: [media:/media]
    ${hostname && `hostname: ${hostname}`}
  api:
    image: nginx:1.22
    configs: [{ source: api, target: /etc/nginx/conf.d/default.conf }]
    healthcheck: { test: "wget -qO- http://api:8000/" }
configs:
  app: { content: 'server { listen app:8000; return 200 "release \${RELEASE}\\n"; }' }
  api: { content: 'server { listen api:8000; return 200 api; }' }
volumes:
  media: { labels: { everswarm.size: 1G } }
`;

const queue = ({ name = 'broker', hostname = '' } = {}) => `
services:
  ${name}:
    image: rabbitmq:3.10
    stop_grace_period: 1m
    healthcheck: { test: "netstat -ltn | grep -q ':5672 '", interval: 3s, start_period: 10m }
    volumes: [data:/var/lib/rabbitmq]
    ${hostname && `hostname: ${hostname}`}
volumes:
  data: { labels: { everswarm.size: 1G } }
`;

describe('host names on real engines', { skip: await unfitHost() }, () => {
  const { get, lastTests } = sharedCluster('faults');
  let folder: ServiceFolder;
  const { docker, ends, untilRuns } = stackCommands(get, () => folder);

  async function deploy(stack: string, compose: string, release = '1'): Promise<string> {
    await folder.write(`${stack}.yaml`, compose);
    return (await ends(0, `deploy ${stack} -f ${stack}.yaml --yes`, release)).replace(/\s+/g, ' ');
  }

  async function exec(service: string, script: string): Promise<string> {
    const { code, stdout, stderr } = await folder.everswarm(['exec', service, 'sh', '-c', script]);
    assert.equal(code, 0, stdout + stderr);
    return stdout.trim();
  }

  before(async () => {
    folder = await ServiceFolder.create(get().stage);
    await folder.write('site.conf', NGINX);
    for (const image of IMAGES.filter(({ name }) => /^(nginx|rabbitmq):/.test(name)))
      await supply(get().stage.lab.state.name, image, DEFAULT_DOCKER);
  });

  after(async () => {
    const removed = ['site_media', 'former_data', 'copy_data'].map(async (volume) => {
      await folder.everswarm(['remove', volume.replace(/_.*/, ''), '--yes']);
      await ends(0, `volumes delete ${volume} --yes`);
    });
    await waitForController(get().stage, Promise.all(removed));
    await folder[Symbol.asyncDispose]();
  });

  describe('at the same time', { concurrency: true }, () => {
    describe('behind nginx', { concurrency: false }, () => {
      const stableAddressOf = async (name: string) =>
        (await docker('service', 'inspect', '-f', '{{(index .Endpoint.VirtualIPs 0).Addr}}', `site_${name}`)).split(
          '/',
        )[0];
      const lookUp = async (name: string) =>
        (await exec('site_nginx', `nslookup -type=a ${name}. 127.0.0.11`)).match(/(?<=^Address: )[\d.]+$/gm);

      async function assertOnlyStableAddressIsUsed(release: string): Promise<void> {
        const answers = await exec('site_nginx', 'for n in $(seq 45); do wget -SqO- 127.0.0.1 2>&1; done');
        assert.deepEqual(answers.match(/(?<=X-Upstream: ).*/g), Array(45).fill(`${await stableAddressOf('app')}:8000`));
        assert.deepEqual(answers.match(/(?<=^release ).*/gm), Array(45).fill(release));
      }

      it('a server that binds its own name has one address for other services, and for `run`', async () => {
        await deploy('site', site());
        for (const name of ['app', 'api']) assert.deepEqual(await lookUp(name), [await stableAddressOf(name)]);
        assert.equal(await exec('site_nginx', 'wget -qO- api:8000'), 'api');
        assert.match(await ends(0, 'run site_app wget -qO- app:8000'), /^release 1$/m);
      });

      it('no request goes to the old task after a release', async () => {
        await deploy('site', site(), '2');
        await assertOnlyStableAddressIsUsed('2');
      });

      it('a name without the suffix has two addresses, until the advice of the plan is followed', async () => {
        const advice = await deploy('site', site('app'));
        assert.equal((await lookUp('app'))?.length, 2);
        assert.doesNotMatch(await deploy('site', site()), /old task of app/);
        const [, hostname, command = ''] = /`hostname: (\S+)`.*?`everswarm (.*?)`/.exec(advice) ?? assert.fail(advice);
        await deploy('site', site(hostname), '3');
        await ends(0, `${command} --yes`);
        await assertOnlyStableAddressIsUsed('3');
      });
    });

    describe("RabbitMQ's messages from before the suffix", { concurrency: false }, () => {
      const takeMessage = (stack: string) => exec(`${stack}_broker`, 'hostname; amqp-get --queue orders');

      it('are there after `remove`', async () => {
        // Everswarm 0.4.0 gave the service this host name by default.
        await deploy('former', queue({ hostname: 'broker' }));
        const publish = 'yes order | head -n 10 | amqp-publish --persistent --line-buffered --routing-key orders';
        await exec('former_broker', `amqp-declare-queue --durable --queue orders && ${publish}`);
        assert.match(await deploy('former', queue()), /nothing to change/);
        await ends(0, 'remove former --yes');
        assert.match(await deploy('former', queue()), /`hostname: broker`/);
        assert.equal(await takeMessage('former'), 'broker\norder');
      });

      it('are there after a restore into a service that has the suffix', async () => {
        await deploy('copy', queue());
        await ends(0, 'volumes restore copy_data --from former_data --yes');
        await untilRuns('copy_broker');
        assert.equal(await takeMessage('copy'), 'broker.task\norder');
      });

      it('are not left behind by a rename', async () => {
        await folder.write('copy.yaml', queue({ name: 'mq' }));
        assert.match(await ends(2, 'deploy copy -f copy.yaml --yes --prune'), /hostname:\s+"broker\.task"/);
      });
    });
  });

  lastTests();
});
