// biome-ignore-all lint/suspicious/noTemplateCurlyInString: these are references of Compose
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { parse } from 'yaml';
import type { ImageRepository } from '../../../../../lib/aws/ecr.ts';
import { type ServiceSpec, withValue } from '../../../../../lib/services/docker/service-spec.ts';
import type { LocalDocker } from '../../../../../lib/services/model/local-docker.ts';
import { textAt } from '../../../services/json-paths.ts';
import { planned, service, serviceSpec, write } from '../../../services/samples.ts';
import { createServicesWorld } from '../../services-world.ts';
import { createSecretsWorld } from '../secrets/secrets-world.ts';

const URI = '123456789012.dkr.ecr.eu-west-1.amazonaws.com/everswarm/demo';
const [OLD, NEW] = [`sha256:${'0'.repeat(64)}`, `sha256:${'1'.repeat(64)}`];
const PROFILE = { accessKeyId: 'AKIA0000DEPLOYER0000', secretAccessKey: 'secret-of-the-profile' };
const SOURCES = 'context: "https://example.com/shop.git"';

interface Situation {
  readonly shell?: Readonly<Record<string, string>>;
  readonly dotEnv?: string;
  readonly running?: ServiceSpec;
  readonly flags?: readonly string[];
}

/** Deploys with the keys of a profile, from a computer that has built before, and so would begin a build at once. */
async function deploy(compose: string, { shell = {}, dotEnv = '', running, flags = [] }: Situation = {}) {
  const services = running === undefined ? [] : [service('web', { more: { Spec: running } })];
  const cli = await createServicesWorld({
    state: () => ({ services }),
    look: () => ({ images: {}, containers: {} }),
    plan({ files }) {
      const { web } = parse(Buffer.from(textAt(Object(files), 'compose.yaml') ?? '', 'base64').toString()).services;
      const Env = Object.entries(web.environment ?? {}).map((pair) => pair.join('='));
      const spec: ServiceSpec = serviceSpec('web', web);
      const node = { id: 'n', hostname: 'i-0000000f', role: 'worker', architecture: 'aarch64', cpus: 0, memory: 0 };
      const facts = { nodes: [{ ...node, labels: {}, engineLabels: {}, isActive: true, isReady: true }] };
      const own = write('web', withValue(spec, ['TaskTemplate', 'ContainerSpec', 'Env'], Env), running);
      return planned([own], { services, facts });
    },
  });
  let builds = 0;
  const docker: LocalDocker = {
    ask: async ([first]) => ({
      code: 0,
      output: first === 'image' ? 'linux/arm64' : 'github.com/docker/buildx v0.30.1',
    }),
    async build() {
      builds += 1;
      return { kind: 'done', metadata: JSON.stringify({ 'containerimage.digest': NEW }) };
    },
  };
  const repository: ImageRepository = {
    uri: URI,
    ensure: async () => false,
    signIn: async () => ({ host: 'ecr', auth: 'token' }),
    has: async () => true,
    contentOf: async (digest) => digest,
  };
  const connection = await cli.world.connect({ cluster: undefined, region: undefined, profile: undefined });
  const connect = async () => ({ ...connection, credentials: PROFILE, findRepository: async () => repository });
  Object.assign(cli.world, { docker, connect });
  Object.assign(cli.variables, shell);
  cli.files.set('/shop/compose.yaml', compose).set('/shop/.env', dotEnv);
  const { exit, notes, out } = await cli.run(
    'deploy',
    'shop',
    '-f',
    '/shop/compose.yaml',
    '--yes',
    '--no-wait',
    ...flags,
  );
  const said = [...notes, ...out].join(' ').replace(/\s+/g, ' ');
  assert.ok(!said.includes(PROFILE.secretAccessKey), said);
  return { exit, said, builds, isWritten: cli.actions().includes('apply') };
}

const built = (Labels = {}): ServiceSpec => {
  const spec = serviceSpec('web', { image: `${URI}:shop_web@${OLD}` });
  return { ...spec, Labels: { ...spec.Labels, ...Labels } };
};

describe("`deploy` and the deployer's credentials", () => {
  const dotEnv = `KEY=${PROFILE.secretAccessKey}`;
  const TASK = 'services: { web: { image: a, environment: [KEY] } }';
  const BUILD = `services: { web: { build: { ${SOURCES}, args: [KEY] } } }`;
  const withKey = (key: string): ServiceSpec =>
    withValue(serviceSpec('web') as ServiceSpec, ['TaskTemplate', 'ContainerSpec', 'Env'], [`KEY=${key}`]);

  it('refuses those of a profile before it builds, until a line sends them', async () => {
    for (const compose of [TASK, BUILD, TASK.replace('image: a', `build: { ${SOURCES} }`)]) {
      const { exit, said, builds, isWritten } = await deploy(compose, { dotEnv, flags: ['-o', 'json'] });
      assert.deepEqual([exit, builds, isWritten], [2, 0, false], said);
      const [line] = /x-everswarm AWS_SECRET_ACCESS_KEY: send/.exec(said) ?? [];
      assert.equal((await deploy(`${compose}\n${line}`, { dotEnv })).isWritten, true);
    }
  });

  it("only warns if the service has them already, but not if it has the app's own key", async () => {
    const has = await deploy(TASK, { dotEnv, running: withKey(PROFILE.secretAccessKey) });
    assert.equal(has.exit, 0);
    assert.match(has.said, /warning: services.web.environment.KEY gets the secret key of the AWS credentials/);
    assert.equal((await deploy(TASK, { dotEnv, running: withKey('its-own') })).exit, 2);
  });
});

describe('`deploy` with an empty variable of a build', () => {
  const COMPOSE = `services: { web: { build: { ${SOURCES}, args: { A: "\${TOKEN}" } } } }`;
  const shell = { TOKEN: '' };
  const running = built({ 'everswarm.variables': '{"build:TOKEN":true}' });

  it('builds nothing if the running image had a value', async () => {
    const { exit, said, builds, isWritten } = await deploy(COMPOSE, { shell, running });
    assert.deepEqual([exit, builds, isWritten], [2, 0, false]);
    assert.match(said, /services.web.build.args.A needs the variable TOKEN, which is empty, while the running image/);
  });

  it('deploys without a build, with --skip, and with a warning after an earlier version', async () => {
    assert.equal((await deploy(COMPOSE, { shell, running, flags: ['--no-build'] })).exit, 0);
    assert.equal((await deploy(COMPOSE, { shell, running, flags: ['--skip', 'TOKEN'] })).builds, 1);
    const earlier = await deploy(COMPOSE, { shell, running: built() });
    assert.deepEqual([earlier.isWritten, /gets no value from TOKEN/.test(earlier.said)], [true, true]);
  });
});

describe('`deploy` with stored secrets, in a fresh clone', () => {
  async function stored() {
    const withUrl = (url: string): ServiceSpec =>
      withValue(serviceSpec('web') as ServiceSpec, ['TaskTemplate', 'ContainerSpec', 'Env'], [`URL=${url}`]);
    const plan = () => planned([write('web', withUrl('db://'), withUrl('db://marked-1'))]);
    const world = await createSecretsWorld(undefined, { plan });
    await world.says(0, 'secrets import shop');
    world.use({});
    return world;
  }

  it('refuses an empty variable of the shell that hides a stored one', async () => {
    const world = await stored();
    world.variables['PASSWORD'] = '';
    assert.match(await world.says(2, 'deploy shop --yes'), /URL\s+needs the variable PASSWORD, which is empty/);
  });

  it("finds the deployer's key in a stored variable and in a stored file", async () => {
    for (const [secretAccessKey, place] of [
      ['marked-2', /environment.STRIPE_KEY\s+gets the secret key/],
      ['marked-3==', /secrets\[0\]\s+gets the secret key/],
    ] as const) {
      const { world, says } = await stored();
      const { connect } = world;
      world.connect = async (where) => ({ ...(await connect(where)), credentials: { secretAccessKey } });
      assert.match(await says(2, 'deploy shop --yes'), place);
    }
  });
});
