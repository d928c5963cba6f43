/** A team's week on real engines: staging, a promotion, a rotated key, and a rollback of each. */

import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { after, before, describe, it } from 'node:test';
import { unfitHost } from '../lab/machines/unfit-host.ts';
import { sharedCluster } from './deployed-cluster.ts';
import { removeServices } from './remove-services.ts';
import { ServiceFolder } from './service-folder.ts';

/** The page shows a value of each kind: from the image, a mounted file, a variable, a secret, and the command. */
const COMPOSE = `
name: shop
services:
  web:
    build: .
    init: true
    command: sh /serve.sh "\${SIGNING_KEY}"
    environment: { STRIPE_KEY: "\${STRIPE_KEY}" }
    secrets: [token]
    volumes: ["./banner.txt:/banner.txt:ro"]
    healthcheck: { test: [CMD, wget, -q, -O, /dev/null, "http://127.0.0.1:8000/"], interval: 1s }
    stop_grace_period: 1s
    deploy: { update_config: { monitor: 1s } }
secrets:
  token: { environment: TOKEN }
`;
const SERVE = `mkdir -p /tmp/www
echo $(cat /version) $(cat /banner.txt) $STAGE $STRIPE_KEY $(cat /run/secrets/token) "$1" > /tmp/www/index.html
exec httpd -f -p 8000 -h /tmp/www
`;
const DOCKERFILE = `FROM busybox
RUN cat /proc/sys/kernel/random/uuid > /differs-in-each-build
COPY serve.sh version /
`;
const PORTS = { shop: 8071, staging: 8072 } as const;
type Stack = keyof typeof PORTS;

const overrideOf = (stack: Stack) =>
  `services:\n  web: { ports: ["${PORTS[stack]}:8000"], environment: { STAGE: ${stack} } }\n`;
const CDK_JSON = {
  'everswarm:compose': { files: ['compose.yaml', 'compose.shop.yaml'] },
  'everswarm:stacks': { staging: { files: ['compose.yaml', 'compose.staging.yaml'], envFiles: ['.env.staging'] } },
};

describe('staging and production on real engines', { skip: await unfitHost() }, () => {
  const { get, lastTests } = sharedCluster('releases');
  let folder: ServiceFolder;
  const commits: string[] = [];

  async function run(line: string, input?: string): Promise<string> {
    const options = {
      // Only `deploy staging` may build, so all other commands have no Docker.
      ...(!line.startsWith('deploy staging') && { env: { EVERSWARM_DOCKER: 'missing' } }),
      ...(input !== undefined && { input: Readable.from([input]) }),
    };
    const { code, stdout, stderr } = await folder.everswarm(line.split(' '), options);
    assert.equal(code, 0, `${line}\n${stdout}${stderr}`);
    return `${stdout}${stderr}`.replaceAll(/\s+/g, ' ');
  }
  const visit = async (stack: Stack) =>
    (await get().stage.engines.onAnyManager(['curl', '-sf', `http://127.0.0.1:${PORTS[stack]}/`])).trim();
  async function commitVersion(version: number): Promise<void> {
    await folder.write('version', `code-${version}`);
    await folder.write('banner.txt', `banner-${version}`);
    folder.git('add', '--all');
    folder.git('commit', '--message', `Release version ${version}`);
    commits[version] = folder.git('rev-parse', '--short=7', 'HEAD');
  }
  async function dirtyWorkingTree(): Promise<void> {
    await folder.write('version', 'unfinished');
    await folder.write('banner.txt', 'unfinished');
    await folder.write('compose.shop.yaml', 'services: [unfinished');
  }
  async function assertRuns(stack: Stack, version: number): Promise<void> {
    const commit = new RegExp(`${stack} runs release [^"]*commit ${commits[version]} "Release version ${version}"`);
    assert.match(await run(`ps ${stack}`), commit);
  }

  before(async () => {
    folder = await ServiceFolder.create(get().stage);
    const files = {
      'compose.yaml': COMPOSE,
      'compose.shop.yaml': overrideOf('shop'),
      'compose.staging.yaml': overrideOf('staging'),
      'cdk.json': JSON.stringify({ context: CDK_JSON }),
      'serve.sh': SERVE,
      Dockerfile: DOCKERFILE,
      '.gitignore': '.env*\n',
      '.env': 'STRIPE_KEY=live-stripe-1\nTOKEN=live-token-1\nSIGNING_KEY=live-signing-1\n',
      '.env.staging': 'STRIPE_KEY=test-stripe\nTOKEN=test-token\nSIGNING_KEY=test-signing\n',
    };
    for (const [name, text] of Object.entries(files)) await folder.write(name, text);
    folder.git('init');
  });
  after(async () => {
    await folder?.everswarm(['secrets', 'remove', 'shop', '--all', '--yes']);
    await removeServices(get().stage, get().progress);
    await folder?.[Symbol.asyncDispose]();
  });

  const TEST_KEYS = 'test-stripe test-token test-signing';
  const FIRST_KEYS = 'live-stripe-1 live-token-1 live-signing-1';

  it('deploys staging by its name, and creates production from that build', async () => {
    await commitVersion(1);
    await run('deploy staging --yes');
    assert.equal(await visit('staging'), `code-1 banner-1 staging ${TEST_KEYS}`);
    await run('secrets import shop --yes');
    await run('deploy --from staging --yes');
    assert.equal(await visit('shop'), `code-1 banner-1 shop ${FIRST_KEYS}`);
  });

  it("promotes staging's commit and image, and not the checkout", async () => {
    await commitVersion(2);
    await run('deploy staging --yes');
    assert.equal(await visit('shop'), `code-1 banner-1 shop ${FIRST_KEYS}`);
    await commitVersion(3);
    await dirtyWorkingTree();
    await run('deploy shop --from staging --yes');
    assert.equal(await visit('shop'), `code-2 banner-2 shop ${FIRST_KEYS}`);
    const [ofShop, ofStaging] = await Promise.all(
      ['shop_web', 'staging_web'].map((service) => folder.readInContainers(service, '/differs-in-each-build')),
    );
    assert.equal(ofShop?.length, 1);
    assert.deepEqual(ofShop, ofStaging);
    await assertRuns('shop', 2);
  });

  it('rotates keys with the printed command, and deploys nothing of the dirty working tree', async () => {
    await run('secrets set shop TOKEN', 'live-token-2');
    await run('secrets set shop SIGNING_KEY', 'live signing 2');
    const said = await run('secrets set shop STRIPE_KEY', 'live-$tripe-2');
    const [, command = said] = /before `everswarm (deploy [^`]+)`/.exec(said) ?? [];
    assert.equal(command, 'deploy shop --from shop');
    await run(`${command} --yes`);
    assert.equal(await visit('shop'), 'code-2 banner-2 shop live-$tripe-2 live-token-2 live signing 2');
    assert.equal(await visit('staging'), `code-2 banner-2 staging ${TEST_KEYS}`);
    await assertRuns('shop', 2);
    assert.match(await run(`${command} --yes`), /nothing to change/);
  });

  it('leaves nothing for a deployment of the same files to change', async () => {
    assert.match(await run('deploy shop --from staging --dry-run'), /nothing to change/);
  });

  it('rolls back the keys, the promotion, and staging', async () => {
    await run('rollback shop --yes');
    assert.equal(await visit('shop'), `code-2 banner-2 shop ${FIRST_KEYS}`);
    await run('rollback shop --earlier --yes');
    assert.equal(await visit('shop'), `code-1 banner-1 shop ${FIRST_KEYS}`);
    await assertRuns('shop', 1);
    assert.equal(await visit('staging'), `code-2 banner-2 staging ${TEST_KEYS}`);
    await run('rollback staging --yes');
    assert.equal(await visit('staging'), `code-1 banner-1 staging ${TEST_KEYS}`);
    await assertRuns('staging', 1);
  });

  lastTests();
});
