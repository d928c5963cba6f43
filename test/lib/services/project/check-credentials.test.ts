// biome-ignore-all lint/suspicious/noTemplateCurlyInString: these are references of Compose
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { describeLeakWarnings } from '../../../../lib/services/compose/leaks/leak.ts';
import { fieldAt, fieldsOf, textOf } from '../../../../lib/services/compose/values/tree.ts';
import type { ContainerSpec } from '../../../../lib/services/docker/service-spec.ts';
import { credentialsInUse } from '../../../../lib/services/project/check-credentials.ts';
import { bundleOf, type StackFolder } from '../samples.ts';

const [ID, KEY] = ['AKIA0000DEPLOYER0000', 'the/deployers+secret'];
const SHELL = { AWS_ACCESS_KEY_ID: ID, AWS_SECRET_ACCESS_KEY: KEY };
const REFERENCE = '${AWS_SECRET_ACCESS_KEY}';
const AS_COMPOSE = 'x-everswarm: { env_file: compose }';

interface Way extends StackFolder {
  readonly web: string;
  readonly top?: string;
}

async function leaksOf({ web, top = '', ...folder }: Way) {
  const text = `services: { web: { image: a, ${web} }, db: { image: b } }\n${top}`;
  const bundle = await bundleOf(text, { environment: SHELL, ...folder });
  assert.deepEqual(bundle.problems.all, []);
  const leaks = (bundle.results.leaks ?? []).filter(({ name }) => name === 'AWS_SECRET_ACCESS_KEY');
  return { bundle, leaks, places: leaks.flatMap(({ path, state }) => (state === 'new' ? [path.join('.')] : [])) };
}

const FROM_SHELL = 'secrets: { s: { environment: AWS_SECRET_ACCESS_KEY } }';
const THROUGH_VARIABLES: readonly (readonly [path: string, way: Way])[] = [
  ['environment.A', { web: `environment: { A: "s3://x:${REFERENCE}@bucket" }` }],
  ['environment.A', { web: `environment: { A: "\${OWN:-${REFERENCE}}" }` }],
  ['environment.AWS_SECRET_ACCESS_KEY', { web: 'environment: [AWS_SECRET_ACCESS_KEY]' }],
  ['environment.A', { web: 'environment: [A]', files: { '.env': `A=x:${REFERENCE}@y` } }],
  ['environment.AWS_SECRET_ACCESS_KEY', { web: 'env_file: a.env', files: { 'a.env': 'AWS_SECRET_ACCESS_KEY' } }],
  ['environment.A', { web: 'env_file: a.env', files: { 'a.env': `A=${REFERENCE}` }, top: AS_COMPOSE }],
  ['command', { web: `command: [run, "${REFERENCE}"]` }],
  ['healthcheck.test', { web: `healthcheck: { test: "check ${REFERENCE}" }` }],
  ['labels.a', { web: `labels: ["a=${REFERENCE}"]` }],
  ['deploy.labels.a', { web: `deploy: { labels: { a: "${REFERENCE}" } }` }],
  ['logging.options.a', { web: `logging: { driver: x, options: { a: "${REFERENCE}" } }` }],
  ['secrets.0', { web: 'secrets: [s]', top: FROM_SHELL }],
  ['configs.0', { web: 'configs: [c]', top: `configs: { c: { content: "key = ${REFERENCE}" } }` }],
  [
    'volumes.0',
    { web: 'volumes: ["data:/v"]', top: `volumes: { data: { driver: s3, driver_opts: { a: "${REFERENCE}" } } }` },
  ],
  ['build.args.A', { web: `build: { args: { A: "${REFERENCE}" } }` }],
  ['build.args.0', { web: 'build: { args: [AWS_SECRET_ACCESS_KEY] }' }],
  ['build.secrets.0', { web: 'build: { secrets: [s] }', top: FROM_SHELL }],
  ['build.dockerfile_inline', { web: `build: { dockerfile_inline: "ENV A=${REFERENCE}" }` }],
];
const BY_VALUE: typeof THROUGH_VARIABLES = [
  ['environment.A', { web: 'environment: [A]', environment: { ...SHELL, A: KEY } }],
  ['environment.A', { web: 'env_file: a.env', files: { 'a.env': `A=${KEY}` } }],
  ['labels.a', { web: 'label_file: a.labels', files: { 'a.labels': `a=${KEY}` } }],
  ['secrets.0', { web: 'secrets: [s]', top: 'secrets: { s: { file: s } }', files: { s: `key = ${KEY}\n` } }],
  ['build.secrets.0', { web: 'build: { secrets: [s] }', top: 'secrets: { s: { file: s } }', files: { s: KEY } }],
];

describe('the credentials with which the command runs', () => {
  for (const [path, way] of [...THROUGH_VARIABLES, ...BY_VALUE]) {
    it(`need a line for ${way.web} ${JSON.stringify(way.files ?? '')}`, async () => {
      const { places, leaks } = await leaksOf(way);
      assert.deepEqual(places, [`services.web.${path}`]);
      assert.equal(leaks[0]?.isOfBuild ?? false, path.startsWith('build'));
      assert.ok(!describeLeakWarnings(leaks).join().includes(KEY));
      const top = `${way.top ?? ''}\nx-everswarm AWS_SECRET_ACCESS_KEY: send`;
      assert.deepEqual((await leaksOf({ ...way, top })).places, []);
    });
  }

  it('are found in each variable if they are short, but not in other text', async () => {
    const environment = { AWS_ACCESS_KEY_ID: 'ci', AWS_SECRET_ACCESS_KEY: 'lab', FOLDER: '/lab/circle' };
    for (const [path, way] of THROUGH_VARIABLES) {
      assert.deepEqual((await leaksOf({ ...way, environment })).places, [`services.web.${path}`]);
    }
    const web = 'command: [lab, ci, $FOLDER]';
    assert.deepEqual((await leaksOf({ web, environment })).places, []);
  });

  it('leave alone a key of the app, also under the same name, and the cache of a build', async () => {
    const files = { '.env': 'AWS_SECRET_ACCESS_KEY=only-for-uploads\nAPP_AWS_SECRET_ACCESS_KEY=only-for-uploads' };
    for (const way of [
      { web: 'env_file: .env' },
      { web: 'environment: { AWS_SECRET_ACCESS_KEY: $APP_AWS_SECRET_ACCESS_KEY }' },
      { web: 'environment: [AWS_SECRET_ACCESS_KEY]', environment: {} },
      { web: 'environment: { A: "${AWS_SECRET_ACCESS_KEY:+yes}" }' },
      { web: `build: { cache_to: ["type=s3,secret_access_key=${REFERENCE}"] }` },
    ]) {
      assert.deepEqual((await leaksOf({ files, ...way })).places, [], way.web);
    }
  });

  it('need one line for all their parts, but the line for the ID allows no secret', async () => {
    const web = 'environment: [AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, AWS_SESSION_TOKEN]';
    const environment = { ...SHELL, AWS_SESSION_TOKEN: 'a-long-token' };
    const count = async (top: string) => (await leaksOf({ web, top, environment })).places.length;
    const lines = ['', 'x-everswarm AWS_ACCESS_KEY_ID: send', 'x-everswarm AWS_SECRET_ACCESS_KEY: send'];
    assert.deepEqual(await Promise.all(lines.map(count)), [3, 2, 0]);
  });

  it("are those of the shell, unless a profile's lasting keys sign the requests", () => {
    const ids = (...given: Parameters<typeof credentialsInUse>) =>
      credentialsInUse(...given).map(({ accessKeyId }) => accessKeyId);
    assert.deepEqual(ids(SHELL, { accessKeyId: 'profile' }), ['profile']);
    assert.deepEqual(ids(SHELL, { accessKeyId: 'role', sessionToken: 't' }), ['role', ID]);
    assert.deepEqual([ids(SHELL, undefined), ids({ ...SHELL, AWS_PROFILE: 'a' }, undefined)], [[ID], []]);
  });

  it('are in a running service only if it has their value, or earlier temporary ones', async () => {
    const has = async (way: Way, ContainerSpec: ContainerSpec) =>
      (await leaksOf(way)).leaks[0]?.isIn?.({ TaskTemplate: { ContainerSpec } });
    const way = { web: `environment: { A: "${REFERENCE}" }` };
    const temporary = { ...way, environment: { ...SHELL, AWS_SESSION_TOKEN: 'a-long-token' } };
    const earlier = { Env: ['A=expired', 'ID=ASIA0000EARLIER00000'] };
    assert.deepEqual([await has(way, { Env: [`A=${KEY}`] }), await has(temporary, earlier)], [true, true]);
    assert.deepEqual([await has(way, earlier), await has(temporary, { Env: ['A=its-own'] })], [false, false]);

    const secret = { web: 'secrets: [s]', top: FROM_SHELL };
    const name = textOf(fieldsOf(fieldAt((await leaksOf(secret)).bundle.tree, 'secrets', 's')).get('name')) ?? '';
    const withName = (SecretName: string) => has(secret, { Secrets: [{ SecretName }] });
    assert.deepEqual([await withName(name), await withName('shop_s_00000000')], [true, false]);
  });
});
