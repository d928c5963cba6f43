import assert from 'node:assert/strict';
import { resolve } from 'node:path';
import { describe, it } from 'node:test';
import { DeleteSecretCommand, PutSecretValueCommand } from '@aws-sdk/client-secrets-manager';
import { bundleStack } from '../../../../../lib/services/project/read-stack.ts';
import { buildsWithLocalValues } from '../../../../../lib/services/project/secrets/check-source.ts';
import { SecretFiles } from '../../../../../lib/services/project/secrets/local-secrets.ts';
import { fileOfVariables } from '../../../../../lib/services/project/secrets/stored-files.ts';
import { withLocalSecrets, withStoredSecrets } from '../../../../../lib/services/project/secrets/with-source.ts';
import { planned, service, write } from '../../../services/samples.ts';
import { createSecretsWorld, LAPTOP } from './secrets-world.ts';

const OLDER = { '.env': 'PASSWORD=marked-old\nDEBUG=1\n', 'keys/key.bin': 'marked-old' };
const SecretId = 'everswarm/demo/stacks/shop/files';

describe('deploy', () => {
  it('makes no call to Secrets Manager for a known stack without a record', async () => {
    const world = await createSecretsWorld();
    await world.store.log([{ at: 1, kind: 'action', name: 'deploy', subject: 'shop', reason: '' }]);
    await world.deployed();
    assert.deepEqual([world.state.calls, world.actions().includes('known')], [0, false]);
  });

  it('sends the same from every computer, and says which names differ', async () => {
    const world = await createSecretsWorld();
    const before = await world.deployed();
    await world.says(0, 'secrets import shop');
    for (const files of [LAPTOP, {}, OLDER]) {
      world.use(files);
      assert.equal(await world.deployed(), before);
    }
    const said = await world.says(0, 'deploy shop --no-wait');
    assert.match(said, /secrets come from the store of shop, version 1 by \S+: .env, keys\/key.bin/);
    assert.match(said, /PASSWORD with another value; DEBUG only here; STRIPE_KEY only in the store/);
    assert.match(said, /keys\/key.bin on this computer is ignored, and differs/);
  });

  it('says what does not come from the store', async () => {
    const world = await createSecretsWorld();
    await world.says(0, 'secrets import shop .env');
    const said = await world.says(0, 'deploy shop --no-wait');
    assert.match(said, /warning: keys\/key.bin comes from this computer/);
    world.use({});
    assert.match(await world.says(2, 'deploy shop'), /secrets come from the store of shop[\s\S]*key.bin/);
  });

  it('uses the store after the loss of either record, and gives the Swarm its one again', async () => {
    const world = await createSecretsWorld();
    const before = await world.deployed();
    await world.says(0, 'secrets import shop');
    world.use(OLDER);
    world.configs.clear();
    assert.equal(await world.deployed(), before);
    world.records.clear();
    await world.store.log([{ at: 1, kind: 'action', name: 'deploy', subject: 'shop', reason: '' }]);
    for (const files of [OLDER, {}]) {
      world.use(files);
      assert.equal(await world.deployed(), before);
    }
    assert.match(await world.says(0, 'deploy shop --no-wait'), /the table has lost its record/);
  });

  it('stops if it cannot read the store', async () => {
    const world = await createSecretsWorld();
    await world.says(0, 'secrets import shop');
    await world.client.send(new PutSecretValueCommand({ SecretId, SecretString: 'marked, by hand' }));
    assert.match(await world.says(4, 'deploy shop --yes'), /without Everswarm/);
    await world.client.send(new DeleteSecretCommand({ SecretId }));
    assert.match(await world.says(4, 'deploy shop --yes'), /restore-secret/);
    await world.client.send(new DeleteSecretCommand({ SecretId, ForceDeleteWithoutRecovery: true }));
    assert.match(await world.says(4, 'deploy shop --yes'), /Secrets Manager has no everswarm/);
    assert.equal(world.state.sent, '');
    await world.says(0, 'secrets import shop');
    await world.deployed();
  });

  it('stops if the secrets change before its plan', async () => {
    const world = await createSecretsWorld();
    await world.says(0, 'secrets import shop');
    const records = [{ isUsed: true, version: 1 }];
    world.records.get = () => records.pop() ?? { isUsed: true, version: 2 };
    assert.match(await world.says(1, 'deploy shop --yes'), /from version 1 to 2/);
  });

  it('reads the local files again after the stack has left the store', async () => {
    const world = await createSecretsWorld();
    await world.says(0, 'secrets import shop');
    await world.says(0, 'secrets remove shop --all --yes');
    world.use(OLDER);
    world.state.calls = 0;
    assert.match(await world.deployed(), /marked-old/);
    assert.equal(world.state.calls, 0);
    await world.says(0, 'secrets rollback shop --yes');
    assert.doesNotMatch(await world.deployed(), /marked-old/);
  });

  it('refuses a stack whose stored .env names another one', async () => {
    const world = await createSecretsWorld({ ...LAPTOP, '.env': 'COMPOSE_PROJECT_NAME=other\nPASSWORD=a' });
    await world.says(0, 'secrets import shop');
    world.use({ '.env': 'COMPOSE_PROJECT_NAME=shop' });
    assert.match(await world.says(2, 'deploy --yes'), /its stored secrets call it other/);
  });
});

describe('the first deployment to a new cluster with the same name', () => {
  async function afterDestroy(...lines: readonly string[]) {
    const world = await createSecretsWorld();
    for (const line of ['secrets import shop', ...lines]) await world.says(0, line);
    world.records.clear();
    world.configs.clear();
    world.use(OLDER);
    return world;
  }

  it('uses the store, and writes both records again', async () => {
    const world = await afterDestroy();
    assert.match(await world.says(0, 'deploy shop --dry-run'), /secrets come from the store of shop/);
    assert.equal(world.records.size, 0);
    assert.doesNotMatch(await world.deployed(), /marked-old/);
    assert.deepEqual([world.records.get('shop'), world.configs.size], [{ isUsed: true, version: 1 }, 1]);
  });

  it('uses no store that a person has left or deleted', async () => {
    assert.match(await (await afterDestroy('secrets remove shop --all --yes')).deployed(), /marked-old/);
    const world = await afterDestroy();
    await world.client.send(new DeleteSecretCommand({ SecretId }));
    assert.match(await world.deployed(), /marked-old/);
  });

  it('stops if Secrets Manager fails, and warns a role that may not ask', async (test) => {
    const world = await afterDestroy();
    const error = Object.assign(new Error('no'), { name: 'InternalServiceError', $metadata: { httpStatusCode: 500 } });
    test.mock.method(world.client, 'send', () => Promise.reject(error));
    assert.match(await world.says(4, 'deploy shop --yes'), /Nothing has changed/);
    error.name = 'AccessDeniedException';
    assert.match(await world.says(0, 'deploy shop --yes --no-wait'), /warning: you may not check whether shop has/);
  });
});

const recordOf = (record: object) => JSON.stringify({ context: { 'everswarm:compose': record } });

describe('the recorded files of a project', () => {
  const IN_GIT = {
    'cdk.json': recordOf({ files: ['deploy/prod.yml'], envFiles: ['deploy/prod.env'] }),
    'deploy/prod.yml': `name: live\nservices: { web: { image: a, restart: always, environment: { KEY: $KEY } } }`,
  };

  it('name the stack and the file to import, and a fresh clone deploys the stored file', async () => {
    const world = await createSecretsWorld({ ...IN_GIT, 'deploy/prod.env': 'KEY=marked-live', '.env': 'KEY=laptop' });
    await world.says(0, 'secrets import --yes');
    world.use(IN_GIT);
    assert.match(await world.says(0, 'secrets list'), /prod.env/);
    assert.deepEqual([...world.records.keys()], ['live']);
    assert.match(await world.deployed('deploy'), /marked-live/);
  });

  it('give a warning to a stack whose store lacks the env file', async () => {
    const world = await createSecretsWorld({
      ...IN_GIT,
      'deploy/prod.env': 'KEY=marked-live',
      'a.env': 'KEY=marked-a',
    });
    await world.says(0, 'secrets import staging a.env --as .env');
    assert.match(await world.says(0, 'deploy staging --dry-run'), /warning: prod.env comes from this computer/);
  });
});

describe('a second stack', () => {
  const STAGING = { ...LAPTOP, '.env.staging': 'PASSWORD=marked-test\nSTRIPE_KEY=marked-test\n' };

  it('has its own file as .env, and a preview can borrow it', async () => {
    const world = await createSecretsWorld(STAGING);
    assert.match(await world.says(0, 'secrets import staging .env.staging keys/key.bin'), /from .env.staging/);
    world.use({ ...STAGING, '.env.staging': 'PASSWORD=marked-1' });
    for (const line of ['staging', 'staging --env-file .env.staging', 'pr-1 --secrets-of staging']) {
      assert.doesNotMatch(await world.deployed(`deploy ${line}`), /marked-[12]/);
    }
    assert.match(await world.says(1, 'deploy pr-1 --yes'), /Add --secrets-of again/);
    assert.match(await world.says(1, 'deploy staging --secrets-of shop --yes'), /secrets of its own/);
    await world.says(4, 'deploy pr-2 --secrets-of stagin --yes');
  });

  it("is warned about the first one's secrets, unless the command names their file", async () => {
    const specOf = (stack: string, Env: string[]) => ({
      Name: `${stack}_web`,
      Labels: { 'com.docker.stack.namespace': stack },
      TaskTemplate: { ContainerSpec: { Image: 'a', Env } },
    });
    let theirs = ['STRIPE_KEY=marked-2', 'PASSWORD=marked-1'];
    const world = await createSecretsWorld(STAGING, {
      plan: () => planned([write('w', specOf('staging', ['STRIPE_KEY=marked-2']))]),
      state: () => ({ services: [service('web', { more: { Spec: specOf('shop', theirs) } })] }),
    });
    world.state.services = [{ name: 'shop_web', labels: specOf('shop', []).Labels, mounts: [], constraints: [] }];
    const warned = await world.says(5, 'deploy staging --env-file .env.staging');
    assert.match(warned, /warning: staging gets the same secrets as shop: STRIPE_KEY from .env,/);
    assert.doesNotMatch(await world.says(5, 'deploy staging --env-file .env'), /same secrets/);
    world.use({ ...STAGING, 'cdk.json': recordOf({ files: ['compose.yaml'], envFiles: ['.env'] }) });
    assert.match(await world.says(5, 'deploy staging'), /same secrets/);
    world.use(STAGING);
    theirs = ['PAYMENT_TOKEN=marked-2'];
    assert.match(await world.says(5, 'deploy staging'), /same secrets/);
    theirs = ['STRIPE_KEY=another', 'POSTGRES_USER=marked-2'];
    assert.doesNotMatch(await world.says(5, 'deploy staging'), /same secrets/);
  });
});

describe('a build', () => {
  function filesOf(build: string, more = '') {
    const texts = {
      'compose.yaml': `services: { a: { build: { ${build} }, ${more} } }\nsecrets: { npm: { file: npm.txt } }`,
      '.env': 'A=local',
    };
    const all = new Map(Object.entries(texts).map(([name, text]) => [resolve(name), Buffer.from(text)]));
    return {
      paths: ['compose.yaml'] as const,
      stack: 'shop',
      environment: {},
      read: async (path: string) => all.get(path),
    };
  }

  it('gets its arguments and secrets from the store', async () => {
    const files = new Map([
      ['.env', fileOfVariables('A=stored')],
      ['npm.txt', fileOfVariables('token')],
    ]);
    const stored = await withStoredSecrets(filesOf('args: [A], secrets: [npm]'), 'shop', {
      version: 1,
      by: 'ada',
      at: 1,
      files,
    });
    const bundle = await bundleStack(stored);
    const { args, secrets } = bundle.results.builds?.get('a')?.recipe ?? {};
    assert.deepEqual([args, secrets], [[['A', 'stored']], [{ id: 'npm', content: 'token' }]]);
    assert.equal(buildsWithLocalValues(bundle), false);
  });

  it('waits for the Swarm only if it would get local values', async () => {
    const waits = async (build: string) =>
      buildsWithLocalValues(await bundleStack(withLocalSecrets(filesOf(build), new SecretFiles(filesOf(build)))));
    assert.deepEqual(
      [await waits('args: [A]'), await waits('secrets: [npm]'), await waits('args: [B=1]')],
      [true, true, false],
    );
  });
});

describe('config', () => {
  it("says that it doesn't read the store", async () => {
    const world = await createSecretsWorld({});
    assert.match(await world.says(2, 'config shop'), /never the stored secrets/);
  });
});
