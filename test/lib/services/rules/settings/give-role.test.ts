import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { gzipSync } from 'node:zlib';
import { SERVICE_SPEC, type ServiceSpec } from '../../../../../lib/services/docker/service-spec.ts';
import { wholeCluster } from '../../../../support/cluster.ts';
import { BUCKET_NAME, IAM_NAME, withShopRole } from '../../../../support/cluster-roles.ts';
import { committed } from '../../../../support/cluster-spec.ts';
import { createServicesWorld } from '../../../cli/services-world.ts';
import { CREATED_AT, NOTHING_KNOWN, planned, service, serviceSpec, write } from '../../samples.ts';
import { node, web } from '../updates/planning.ts';

const TOKEN = 'T0kenT0kenT0ken';
const URI = `AWS_CONTAINER_CREDENTIALS_RELATIVE_URI=/${IAM_NAME}/${TOKEN}`;
const OWN = [URI, 'AWS_DEFAULT_REGION=eu-west-1', 'AWS_REGION=eu-west-1', `BUCKET_UPLOADS=${BUCKET_NAME}`];
const SERVING = { engineLabels: { 'everswarm.serves-roles': 'true' } };

const withLabel = (role: string, env: readonly string[] = [], more = {}): ServiceSpec =>
  web({ Labels: { ...serviceSpec('web').Labels, 'everswarm.role': role }, 'Container.Env': [...env], ...more });

interface Case {
  /** What Docker makes of the file. */
  readonly spec?: ServiceSpec;
  readonly current?: ServiceSpec;
  /** The spec to which `rollback` returns. */
  readonly kept?: ServiceSpec;
  readonly nodes?: readonly object[];
  readonly compose?: string;
  /** Services of the Swarm that have the role. */
  readonly holders?: readonly string[];
  readonly shell?: Readonly<Record<string, string>>;
  readonly failure?: string;
  readonly words?: readonly string[];
  readonly managers?: readonly string[];
}

async function run({ spec = withLabel('shop'), current, kept, nodes = [node(1, SERVING)], ...given }: Case = {}) {
  const cluster = wholeCluster();
  cluster.committed = withShopRole(committed(given.managers && { managers: given.managers }));
  const services = current === undefined ? [] : [service('web', { more: { Spec: current } })];
  const Data = gzipSync(JSON.stringify([{ spec: kept, isFinished: false }])).toString('base64');
  const record = { Name: 'k', at: CREATED_AT, Labels: { 'everswarm.kept': 'good' }, Data };
  const holders = (given.holders ?? []).map((name) => {
    const labels = { 'com.docker.stack.namespace': name.split('_')[0] ?? '', 'everswarm.role': 'shop' };
    return { name, labels, mounts: [], constraints: [] };
  });
  const known = { ...NOTHING_KNOWN, services: holders };
  const answers = {
    plan: () =>
      planned([write('web', spec, current)], { services, known, facts: { nodes: nodes.map((one) => ({ ...one })) } }),
    ...(kept && { previous: () => ({ kept: [record], secrets: {}, configs: {} }) }),
  };
  const cli = await createServicesWorld(answers, { cluster });
  const connection = await cli.world.connect({ cluster: undefined, region: undefined, profile: undefined });
  const reads: string[] = [];
  const readSecret = async (name: string) => {
    reads.push(name);
    if (given.failure !== undefined) throw Object.assign(new Error('no'), { name: given.failure, $metadata: {} });
    return TOKEN;
  };
  Object.assign(cli.world, { connect: async () => ({ ...connection, readSecret }) });
  const plain = 'services: { web: { image: "nginx:1", deploy: { labels: { everswarm.role: shop } } } }';
  Object.assign(cli.variables, given.shell);
  cli.files.set('/shop/compose.yaml', given.compose ?? plain);
  const command = kept ? ['rollback', 'shop'] : ['deploy', 'shop', '-f', '/shop/compose.yaml'];
  const { exit, out, notes } = await cli.runFor(120_000, ...command, '--yes', '--no-wait', ...(given.words ?? []));
  const said = [...out, ...notes].join(' ').replace(/\s+/g, ' ');
  const about = cli.managers.requests.map((request) => request['about']);
  assert.doesNotMatch(JSON.stringify([said, about, await cli.store.events(100)]), /T0ken/);
  const applied = cli.managers.requests.find(({ action }) => action === 'apply');
  const written = applied && SERVICE_SPEC.parse(Object(applied['specs']).web);
  return { exit, said, reads, env: written?.TaskTemplate?.ContainerSpec?.Env };
}

describe('deploy with the label everswarm.role', () => {
  it('gives the service its token, the Region and its bucket, and shows no token', async () => {
    const { exit, said, reads, env } = await run();
    assert.deepEqual([exit, reads, env], [0, ['everswarm-roles/demo/shop/token'], OWN], said);
    assert.ok(said.includes(`gets the role shop, with BUCKET_UPLOADS=${BUCKET_NAME}`), said);
    assert.equal((await run({ current: web(), words: ['-o', 'json'] })).exit, 0);
  });

  it('refuses the role of another stack of the project, until --skip names it', async () => {
    const { exit, said, env } = await run({ holders: ['live_web'] });
    assert.deepEqual([exit, env], [2, undefined], said);
    assert.ok(said.includes(`the same role as live: shop, so it may delete the objects in ${BUCKET_NAME}`), said);
    const words = (/add `(--skip \S+)`/.exec(said)?.[1] ?? assert.fail(said)).split(' ');
    const agreed = await run({ holders: ['live_web'], words });
    assert.deepEqual([agreed.exit, agreed.env], [0, OWN], agreed.said);
  });

  it('accepts a role that the stack has already, or that only another project has', async () => {
    for (const holders of [['live_web', 'shop_api'], ['other_api']]) {
      const { exit, said } = await run({ holders });
      assert.equal(exit, 0, said);
      assert.doesNotMatch(said, /same role/);
    }
  });

  it('rolls back to a role that another stack has', async () => {
    const { exit, said, env } = await run({ holders: ['live_web'], current: web(), kept: withLabel('shop', OWN) });
    assert.deepEqual([exit, env], [0, OWN], said);
  });

  it('lets stacks share a role that the shell names, but not the default of that variable', async () => {
    for (const labels of ['{ everswarm.role: "VALUE" }', '["everswarm.role=VALUE"]']) {
      const compose = `services: { web: { image: "nginx:1", deploy: { labels: ${labels} } } }`;
      const withDefault = (role: string) => ({
        holders: ['live_web'],
        compose: compose.replace('VALUE', `\${ROLE:-${role}}`),
      });
      const given = withDefault('shop');
      assert.equal((await run({ ...withDefault('live'), shell: { ROLE: 'shop' } })).exit, 0, labels);
      assert.match((await run({ ...given, shell: { ROLE: 'shop' } })).said, /same role/, labels);
      assert.match((await run({ ...given, shell: { ROLE: '' } })).said, /same role/, labels);
      assert.match((await run(given)).said, /same role/, labels);
    }
  });

  it('writes nothing the second time', async () => {
    const { exit, env } = await run({ current: withLabel('shop', OWN) });
    assert.deepEqual([exit, env], [0, undefined]);
  });

  it('reads no token for a stack without the label', async () => {
    const { exit, reads } = await run({ spec: web(), compose: 'services: { web: { image: "nginx:1" } }' });
    assert.deepEqual([exit, reads], [0, []]);
  });

  it("keeps the file's Region, in both variables", async () => {
    const { env } = await run({ spec: withLabel('shop', ['AWS_DEFAULT_REGION=us-west-2', 'AWS_REGION=']) });
    assert.deepEqual(env?.slice(1, 3), ['AWS_DEFAULT_REGION=us-west-2', 'AWS_REGION=us-west-2']);
  });

  it('warns of a stored key, and of a value that it replaces', async () => {
    const { said, env } = await run({ spec: withLabel('shop', ['AWS_ACCESS_KEY_ID=AKIAT0ken', 'BUCKET_UPLOADS=dev']) });
    assert.match(said, /web has the variable AWS_ACCESS_KEY_ID, so AWS's SDKs ignore its role shop/);
    assert.match(said, /web gets BUCKET_UPLOADS from its role/);
    assert.deepEqual(env?.slice(1), OWN);
    assert.doesNotMatch((await run({ spec: withLabel('shop', ['AWS_ACCESS_KEY_ID=']) })).said, /ignore its role/);
  });

  it('refuses to take a running service from the bucket in its files, until --skip names it', async () => {
    const old = ['BUCKET_UPLOADS=acme-old'];
    const given = { spec: withLabel('shop', old), current: web({ 'Container.Env': old }) };
    const { exit, said, env } = await run(given);
    assert.deepEqual([exit, env], [2, undefined], said);
    assert.ok(said.includes(`sets BUCKET_UPLOADS to ${BUCKET_NAME}, so the app no longer sees the objects`), said);
    const words = (/add `(--skip \S+)`/.exec(said)?.[1] ?? assert.fail(said)).split(' ');
    const agreed = await run({ ...given, words });
    assert.deepEqual([agreed.exit, agreed.env], [0, OWN], agreed.said);
  });

  it("accepts the role's bucket if the service has it already, or if the files give up the former one", async () => {
    const [old, same] = [['BUCKET_UPLOADS=acme-old'], [`BUCKET_UPLOADS=${BUCKET_NAME}`]];
    for (const given of [
      { spec: withLabel('shop', same), current: web({ 'Container.Env': same }) },
      { spec: withLabel('shop', old), current: web({ 'Container.Env': same }) },
      { spec: withLabel('shop'), current: web({ 'Container.Env': old }) },
    ]) {
      const { exit, said, env } = await run(given);
      assert.deepEqual([exit, env], [0, OWN], said);
    }
  });

  it('accepts old machines that get no task', async () => {
    const nodes = [node(1, SERVING), node(2, { isActive: false }), node(3, { isReady: false })];
    assert.deepEqual((await run({ nodes })).env, OWN);
  });

  const compose = (lines: string, rest = '') => `services: { web: { image: "nginx:1", ${lines} } }\n${rest}`;

  it('accepts an internal network beside another network or a published port', async () => {
    const networks = 'networks: { back: { internal: true }, front: {} }';
    const spec = withLabel('shop', [], { 'EndpointSpec.Ports': [{ TargetPort: 80, PublishedPort: 8080 }] });
    assert.deepEqual((await run({ compose: compose('networks: [back, front]', networks) })).env, OWN);
    assert.deepEqual(
      (await run({ spec, compose: compose('networks: [back], ports: ["8080:80"]', networks) })).env,
      OWN,
    );
  });

  const refusals: readonly (readonly [string, Case, RegExp])[] = [
    ['a wrong name', { spec: withLabel('shopp') }, /no role of this cluster \(did you mean `shop`\?\).*one of shop/],
    [
      'an ARN',
      { compose: compose('deploy: { labels: ["everswarm.role=arn:aws:iam::1:role/a"] }') },
      /not the name of a role/,
    ],
    ['a label of the containers', { compose: compose('labels: { everswarm.role: shop }') }, /would get no role/],
    [
      'an old machine',
      { nodes: [node(1, SERVING), node(2)] },
      /i-00000002 can't serve roles yet.*everswarm machine replace i-00000002/,
    ],
    [
      'the only manager',
      { nodes: [node(2, { role: 'manager' })], managers: ['10.42.0.10'] },
      /waits for your consent: run `everswarm machine replace i-00000002`/,
    ],
    [
      "the machine's network",
      { spec: withLabel('shop', [], { 'TaskTemplate.Networks': [{ Target: 'host' }] }) },
      /machine's network/,
    ],
    [
      'internal networks',
      { compose: compose('networks: [back]', 'networks: { back: { internal: true } }') },
      /don't reach AWS/,
    ],
    [
      'an internal default network',
      { compose: compose('init: true', 'networks: { default: { internal: true } }') },
      /don't reach AWS/,
    ],
    ['a missing right', { failure: 'AccessDeniedException' }, /permission denied.*-deploy/],
    ['a deleted token', { failure: 'ResourceNotFoundException' }, /token of the role shop was deleted or changed/],
  ];
  for (const [what, given, text] of refusals) {
    it(`refuses ${what}`, async () => {
      const { exit, said, env } = await run(given);
      assert.match(said, text);
      assert.deepEqual([exit === 0, env], [false, undefined]);
    });
  }
});

describe('rollback to a service with a role', () => {
  const former = ['AWS_CONTAINER_CREDENTIALS_RELATIVE_URI=/Former/OldT0ken', ...OWN.slice(1, 3), 'BUCKET_UPLOADS=old'];
  const returning = { spec: web(), current: web({ 'Container.Image': 'nginx:2' }) };

  it("gives it today's token and bucket, and only warns of an old machine", async () => {
    const { exit, said, env } = await run({ ...returning, kept: withLabel('shop', former), nodes: [node(1)] });
    assert.deepEqual([exit, env], [0, OWN], said);
    assert.match(said, /i-00000001 can't serve roles yet, so web gets no credentials there/);
  });

  it('is refused if the role is gone', async () => {
    const { said, env } = await run({ ...returning, kept: withLabel('gone', former) });
    assert.match(said, /can't return to that deployment: web .* gone is no role of this cluster/);
    assert.equal(env, undefined);
  });
});
