import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { bundleStack } from '../../lib/services/project/read-stack.ts';
import { estimateCost } from '../../lib/spec/cost/estimate.ts';
import { readSpec } from '../../lib/spec/flavors/read-spec.ts';
import { createServicesWorld } from '../lib/cli/services-world.ts';
import { createCliWorld } from '../lib/cli/world.ts';
import { planned, serviceSpec, write } from '../lib/services/samples.ts';
import { type TestCluster, wholeCluster } from '../support/cluster.ts';
import { withIngress } from '../support/ingress.ts';
import { openTo } from '../support/sites.ts';
import { synthesisedExample } from './synthesised.ts';

const pathOf = (path: string) => fileURLToPath(new URL(`../../${path}`, import.meta.url));
const spec = await readSpec(pathOf('examples/one-machine/swarm.yaml'));

describe('the example one-machine', () => {
  it('opens only 80 and 443, has no load balancer, and shows its Elastic IP', async () => {
    const template = await synthesisedExample('one-machine', 'Solo');
    template.resourceCountIs('AWS::ElasticLoadBalancingV2::LoadBalancer', 0);
    template.hasResourceProperties('AWS::EC2::SecurityGroup', {
      SecurityGroupIngress: [80, 443].map((port) => ({ CidrIp: '0.0.0.0/0', FromPort: port, ToPort: port })),
    });
    const [elasticIp, ...others] = Object.keys(template.findResources('AWS::EC2::EIP'));
    assert.deepEqual(others, []);
    template.hasOutput('PublicAddress', { Value: { 'Fn::GetAtt': [elasticIp, 'PublicIp'] } });
  });

  it('costs what its page says', async () => {
    const page = await readFile(pathOf('docs/apps/one-machine.md'), 'utf8');
    const estimates = [estimateCost(spec, new Map(), [1]), estimateCost({ ...spec, ingress: {} }, new Map())];
    assert.deepEqual(
      page.replace(/```.*?```/gs, '').match(/\$\d+\.\d\d/g),
      estimates.map(({ month }) => `$${month.toFixed(2)}`),
    );
  });

  it('gets no warning from config', async () => {
    const read = (file: string) => readFile(file).catch(() => undefined);
    const paths = [pathOf('examples/one-machine/compose.yaml')] as const;
    const { problems, warnings, results } = await bundleStack({ paths, stack: 'shop', environment: {}, read });
    assert.deepEqual([problems.all, warnings, results.issuers?.length], [[], [], 1]);
  });
});

it('status shows the public address', async () => {
  const cluster = wholeCluster();
  const { committed } = cluster;
  cluster.committed = { ...committed, deployment: { ...committed.deployment, publicAddresses: ['192.0.2.7'] } };
  const { out } = await (await createCliWorld(cluster)).run('status');
  assert.ok(out.includes('public address  192.0.2.7'), out.join('\n'));
});

describe('deploy with a Caddy that gets its own certificates', () => {
  const HOST_MODE = '{ target: 443, published: 443, mode: host }';

  async function said(port: string, cluster: TestCluster): Promise<string> {
    const world = await createServicesWorld({ plan: () => planned([write('w', serviceSpec('web'))]) }, { cluster });
    const text = `services:\n  web:\n    image: caddy:2\n    ports: [${port}]\n`;
    for (const path of ['compose.yaml', `${process.cwd()}/compose.yaml`]) world.files.set(path, text);
    const { exit, out, notes } = await world.runFor(3_600_000, 'deploy', 'shop', '--yes');
    assert.equal(exit, 0, notes.join('\n'));
    return [...out, ...notes].join(' ');
  }

  it('does not warn if the internet reaches it', async () => {
    for (const port of [HOST_MODE, '"443:443"']) assert.doesNotMatch(await said(port, openTo('0.0.0.0/0')), /warning/);
  });

  it('warns if the ports are closed, or open only to some', async () => {
    for (const cluster of [wholeCluster(), openTo('cluster'), openTo('203.0.113.0/24')]) {
      assert.match(await said(HOST_MODE, cluster), /warning: web gets .* closed to the internet.*docs one-machine/);
    }
  });

  it('proposes the load balancer if the cluster has one', async () => {
    assert.match(await said(HOST_MODE, withIngress(wholeCluster())), /warning: web gets .* only the load balancer/);
  });
});
