import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { CloudWatchClient, DescribeAlarmsCommand } from '@aws-sdk/client-cloudwatch';
import { Project } from '../../lab/bench/data/project.ts';
import { Score } from '../../lab/bench/data/score.ts';
import { LAB_CREDENTIALS } from '../../lab/cli/credentials.ts';
import { LAB_REGION } from '../../lab/lab.ts';
import { DEFAULT_DOCKER } from '../../lab/machines/image/recipe.ts';
import { unfitHost } from '../lab/machines/unfit-host.ts';
import { deployedCluster } from './deployed-cluster.ts';
import { waitForController } from './wait-for-controller.ts';

const SPEC = `
cluster: demo
network: { cidr: 10.42.0.0/16 }
groups:
  managers: { flavor: swarm-manager, allocation: { logicalIds: [10.42.0.10] }, labels: { for: busy } }
  workers: { flavor: swarm-worker, allocation: { logicalIds: [10.42.0.20, 10.42.0.21] }, labels: { for: busy } }
  edge: { flavor: swarm-worker, allocation: { size: 1 }, labels: { for: other } }
`;
/** More than a /24 has. */
const REPLICAS = 270;
const SERVER = 'image: busybox, command: httpd -f -h /etc, stop_signal: SIGKILL';
const COMPOSE = `
services:
  busy:
    { ${SERVER}, ports: ['8001:80'],
      deploy: { replicas: ${REPLICAS}, placement: { constraints: [node.labels.for==busy] } } }
  other:
    { ${SERVER}, ports: ['8002:80'], deploy: { placement: { constraints: [node.labels.for==other] } } }
`;

describe('a full cluster, on real engines', { skip: await unfitHost() }, () => {
  const { get } = deployedCluster('full', DEFAULT_DOCKER, SPEC);
  let directory = '';

  before(async () => {
    directory = await mkdtemp(join(tmpdir(), 'everswarm-full-'));
    await shop().write({ 'compose.yaml': COMPOSE });
  });
  after(() => rm(directory, { recursive: true, force: true }));

  function shop(): Project {
    const { stage, progress } = get();
    const score = new Score('shop', 'shop');
    return new Project({ stage, score, directory, onEnded: ({ transcript }) => progress.say(transcript) }, 'shop');
  }

  async function on(group: string, script: string): Promise<string> {
    const { machines, engines } = get().stage;
    const [machine] = await machines.running(group);
    return machine === undefined ? '' : (await engines.run(machine.id, ['sh', '-c', script])).stdout.trim();
  }

  const until = (what: string, isTrue: () => Promise<boolean>) =>
    get().progress.until(what, 300, async () => (await isTrue()) || undefined);

  it('scales a service only as far as its network keeps a reserve', async () => {
    await on(
      'managers',
      `docker network create --driver overlay --subnet 172.29.0.0/27 small
      docker service create --detach --no-resolve-image --name scaled --network small --constraint node.hostname==none \
        --reserve-cpu 0.01 --label everswarm.replicas=40-50 --label everswarm.cpu=60% busybox`,
    );
    const replicas = () => on('managers', "docker service inspect -f '{{.Spec.Mode.Replicated.Replicas}}' scaled");
    await waitForController(
      get().stage,
      until('the service grows', async () => (await replicas()) !== '1'),
    );
    // Of 29 addresses, the service takes 1, the machines 4, and the reserve 9.
    assert.equal(await replicas(), '14');
    assert.match((await shop().everswarm('doctor')).text, /28 of the 29 IP addresses of the network small/);
    await on('managers', 'docker service rm scaled');
  });

  it("raises the alarm for a worker's full disk", async (context) => {
    const { stage } = get();
    const { endpoint } = stage.lab.state;
    const cloudwatch = new CloudWatchClient({ region: LAB_REGION.region, endpoint, credentials: LAB_CREDENTIALS });
    context.after(() => cloudwatch.destroy());
    const isInAlarm = async () => {
      const { MetricAlarms = [] } = await cloudwatch.send(new DescribeAlarmsCommand({ StateValue: 'ALARM' }));
      return MetricAlarms.some(({ MetricName }) => MetricName === 'FullWorkers');
    };
    await on(
      'managers',
      'docker service create --no-resolve-image --name idle --mode global --init busybox sleep 9999',
    );
    assert.equal(await isInAlarm(), false);
    // Only its EBS volume: a root disk of the lab is this computer's.
    await on('workers', 'cd /var/lib/docker && fallocate -l $(($(df --output=avail -B1 . | tail -1) - 50000000)) fill');
    context.after(() => on('workers', 'rm /var/lib/docker/fill'));
    await waitForController(stage, until('the alarm goes off', isInAlarm));
  });

  it('brings a service back beside hundreds of containers, which it then reaches', async () => {
    const { stage } = get();
    assert.equal((await shop().deploy()).code, 0);
    const answer = () => on('managers', 'curl -s -m 2 http://10.42.0.10:8002/hostname');
    await until('the other service answers', async () => (await answer()) !== '');
    const first = await answer();

    for (const { id } of await stage.machines.running('edge')) await stage.kill(id);
    await until('its next task answers', async () => !['', first].includes(await answer()));

    const format = '{{range .NetworksAttachments}}{{if not .Network.Spec.Ingress}}{{index .Addresses 0}}{{end}}{{end}}';
    const tasks = '$(docker service ps -q -f desired-state=running shop_busy)';
    const addresses = await on('managers', `docker inspect --type task -f '${format}' ${tasks} | cut -d/ -f1 | xargs`);
    const ask = `for one in ${addresses}; do timeout 3 wget -qO- http://$one/hostname; done | sort -u | wc -l`;
    assert.equal(await on('edge', `docker exec $(docker ps -q -f name=shop_other) sh -c '${ask}'`), `${REPLICAS}`);
  });

  it('refuses replicas that would take the reserve, and deploys the unchanged file', async () => {
    const refused = await shop().everswarm('scale', 'other=450', '--yes');
    assert.notEqual(refused.code, 0);
    assert.match(refused.text, /of the 1021 IP addresses of the network ingress/);
    const again = await shop().deploy();
    assert.equal(again.code, 0);
    assert.match(again.text, /nothing to change/);
  });
});
