import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { CONTAINER, containerOf, withValue } from '../../../../lib/services/docker/service-spec.ts';
import { replicasOf } from '../../../../lib/services/docker/spec-parts.ts';
import { COMPOSE, MIGRATION, SHOP } from './shop.ts';
import { openTeam } from './team.ts';

const APPLY = 'deploy shop --from shop';
const PRINTS_FROM = /No service changes before `everswarm deploy shop --from shop`/;
const PRINTS_DEPLOY = /No service changes before `everswarm deploy shop`/;

const WITH_FILES = {
  ...SHOP,
  'compose.yaml': `name: shop
services:
  web:
    image: "web:\${TAG:-1}"
    restart: always
    env_file: [defaults.env, .env]
    command: [serve, "--key=\${KEY}"]
    secrets: [file, variable]
    volumes: ["./conf:/conf:ro"]
secrets:
  file: { file: db.secret }
  variable: { environment: TOKEN }
`,
  'defaults.env': 'LEVEL=info\n',
  'db.secret': 'hidden-file-1',
  'conf/tls.pem': 'hidden-pem-1',
};
const TOKEN = { shell: { TOKEN: 'hidden-token-1', UNRELATED: 'hidden-shell' } };

describe('`deploy --from` the stack itself', () => {
  it('applies a stored secret from any folder, and changes nothing else', async () => {
    using team = await openTeam(SHOP);
    await team.run(0, 'deploy', { shell: { DB_HOST: 'from-shell' } });
    await team.run(0, 'scale shop_web=2');
    await team.run(0, 'secrets import shop');
    team.write({ version: 'unfinished', 'conf/site.conf': 'unfinished' });
    assert.match(await team.run(0, 'secrets set shop PASSWORD', { input: 'live $password 2' }), PRINTS_FROM);
    team.write({ 'compose.prod.yaml': 'services: [', '.env': 'KEY=of-the-laptop\n' });
    const [web, cache] = ['shop_web', 'shop_cache'].map((name) => structuredClone(team.specOf(name)));

    await team.run(0, `${APPLY} --dry-run`);
    assert.deepEqual(team.specOf('shop_web'), web);
    const said = await team.run(0, APPLY, { folder: join(team.folder, '..'), shell: { KEY: 'of-the-shell' } });
    assert.match(said, /~ web variable URL changed/);
    assert.doesNotMatch(said, /password 2/);
    const variables = ['KEY=live-key-1', 'STAGE=production', 'URL=db://app:live $password 2@from-shell'];
    assert.deepEqual(team.specOf('shop_web'), withValue(web ?? {}, [...CONTAINER, 'Env'], variables));
    assert.deepEqual([team.specOf('shop_cache'), replicasOf(team.specOf('shop_web'))], [cache, 2]);
    assert.match(await team.run(0, 'ps shop'), /shop runs release 3: .*commit \w{7} "first"/);
    assert.match(await team.run(0, APPLY), /nothing to change/);

    await team.run(0, 'rollback shop');
    assert.match(team.valueOf('shop_web', 'URL') ?? '', /live-password-1/);
    await team.run(0, APPLY);
    await team.run(0, 'secrets rollback shop --to 1');
    await team.run(0, APPLY);
    assert.match(team.valueOf('shop_web', 'URL') ?? '', /live-password-1/);
  });

  it('applies local secrets in all their forms, ignores tracked files, and stores none in the release', async () => {
    using team = await openTeam(WITH_FILES);
    await team.run(0, 'deploy', TOKEN);
    team.write({
      '.env': 'KEY=live-key-2\nPASSWORD=live-password-1\nADDED=new\n',
      'db.secret': 'hidden-file-2',
      'conf/tls.pem': 'hidden-pem-2',
      'defaults.env': 'LEVEL=debug\n',
      'conf/site.conf': 'unfinished',
    });
    await team.run(0, 'deploy --from shop');
    const files = ['file', 'variable', '/conf/tls.pem', '/conf/site.conf'].map((name) => team.fileOf('shop_web', name));
    assert.deepEqual(files, ['hidden-file-2', 'hidden-token-1', 'hidden-pem-2', 'first']);
    assert.deepEqual(
      ['KEY', 'ADDED', 'LEVEL'].map((name) => team.valueOf('shop_web', name)),
      ['live-key-2', 'new', 'info'],
    );
    assert.deepEqual(containerOf(team.specOf('shop_web')).Args, ['serve', '--key=live-key-2']);

    const decode = (text: string) => text.replace(/[\w+/]{8,}=*/g, (word) => `${word} ${Buffer.from(word, 'base64')}`);
    const stored = team.stored.map((data) => decode(gunzipSync(Buffer.from(data, 'base64')).toString())).join();
    assert.match(stored, /LEVEL=info\n/, 'the search finds what is stored');
    assert.doesNotMatch(stored, /hidden-/);
  });

  it('lets a stored value replace one that came from the shell, and removes a removed variable', async () => {
    using team = await openTeam(WITH_FILES);
    await team.run(0, 'secrets import shop .env db.secret');
    await team.run(0, 'deploy', { shell: { ...TOKEN.shell, KEY: 'of-the-shell', TAG: '2' } });
    assert.match(await team.run(0, 'secrets set shop TOKEN', { input: 'hidden-token-2' }), PRINTS_FROM);
    await team.run(0, 'secrets remove shop PASSWORD');
    await team.run(0, APPLY);
    assert.deepEqual(
      [team.fileOf('shop_web', 'variable'), team.valueOf('shop_web', 'PASSWORD')],
      ['hidden-token-2', undefined],
    );
    assert.deepEqual(containerOf(team.specOf('shop_web')).Args, ['serve', '--key=of-the-shell']);
    await team.run(0, 'secrets set shop KEY', { input: 'live-key-2' });
    await team.run(0, APPLY);
    assert.deepEqual(containerOf(team.specOf('shop_web')).Args, ['serve', '--key=live-key-2']);
    await team.run(0, 'secrets import shop conf/tls.pem');
    team.write({ 'conf/new.pem': 'hidden-pem-3' });
    assert.match(await team.run(0, 'secrets import shop conf/new.pem'), PRINTS_DEPLOY);
    await team.refuses(APPLY, /conf\/new\.pem is a new file in a mounted folder/);
  });

  it('keeps a secret that a local file lacks, although the store has another file', async () => {
    using team = await openTeam(WITH_FILES);
    await team.run(0, 'deploy', TOKEN);
    await team.run(0, 'secrets import shop db.secret');
    team.write({ '.env': 'KEY=live-key-2\n' });
    await team.refuses(APPLY, /environment\.PASSWORD would lose its value/);
  });

  it('works without Git, but never takes the `.env` of another folder', async () => {
    using team = await openTeam(SHOP);
    team.remove('.git');
    await team.run(0, 'deploy');
    team.write({ version: 'unfinished', '.env': 'KEY=live-key-2\nPASSWORD=live-password-1\n' });
    const folder = join(team.folder, '../windows');
    writeFileSync(join(folder, '.env'), 'KEY=of-another-project\nPASSWORD=other\n');
    await team.refuses(APPLY, /has read \.env, which is neither stored nor in this folder's project/, { folder });
    await team.run(0, APPLY);
    assert.deepEqual([team.versionOf('shop_web'), team.valueOf('shop_web', 'KEY')], ['one', 'live-key-2']);
    team.write({ '.env': 'KEY=live-key-2\n' });
    await team.refuses(APPLY, /PASSWORD no longer has a value, and web uses it/);
  });

  it('refuses a secret of a build or an image, for which `secrets set` prints a plain `deploy`', async () => {
    const built = COMPOSE.replace('build: .', 'build: { context: ., args: [API], secrets: [npm] }');
    const compose = `${built.replace('nginx:1', `nginx:\${TAG}`)}secrets:\n  npm: { environment: NPM }\n`;
    using team = await openTeam({
      ...SHOP,
      'compose.yaml': compose,
      '.env': 'KEY=live-key-1\nAPI=one\nNPM=token-1\nTAG=1\n',
    });
    await team.run(0, 'secrets import shop');
    await team.run(0, 'deploy');
    const reasons = { API: /the build of web/, NPM: /the build of web/, TAG: /services\.cache\.image/ };
    for (const [name, reason] of Object.entries(reasons)) {
      assert.match(await team.run(0, `secrets set shop ${name}`, { input: '2' }), PRINTS_DEPLOY);
      await team.refuses(APPLY, reason);
      await team.run(0, 'secrets rollback shop --to 1');
    }
    assert.match(await team.run(0, 'secrets set shop KEY', { input: 'live-key-2' }), PRINTS_FROM);
  });

  it('refuses a release of 0.7.0, to which a rollback still returns', async () => {
    using team = await openTeam(SHOP);
    assert.match(await team.run(0, 'secrets import shop'), PRINTS_DEPLOY);
    await team.run(0, 'deploy', { isOld: true });
    assert.match(await team.run(0, 'secrets set shop KEY', { input: 'live-key-2' }), PRINTS_DEPLOY);
    await team.refuses(APPLY, /release 1 of shop has no record of its files.*run `everswarm deploy shop`/);
    await team.run(0, 'deploy');
    await team.run(0, 'rollback shop');
    assert.equal(team.valueOf('shop_web', 'KEY'), 'live-key-1');
    await team.refuses(APPLY, /release 3 of shop has no record of its files/);
  });

  it("keeps the deployment's list of files on record, and refuses a login that the database would reject", async () => {
    const postgres = 'image: "postgres:17", volumes: ["data:/var/lib/postgresql/data"]';
    const database = `  db: { ${postgres}, environment: { POSTGRES_PASSWORD: "\${PASSWORD}" } }\nvolumes:\n  data:\n`;
    using team = await openTeam({ ...SHOP, 'compose.yaml': COMPOSE + database, 'cdk.json': '{}' });
    await team.run(0, 'deploy -f compose.yaml -f compose.prod.yaml');
    team.write({ '.env': 'KEY=live-key-2\nPASSWORD=live-password-2\n' });
    await team.refuses(APPLY, /POSTGRES_PASSWORD.*--skip/);
    team.write({ '.env': 'KEY=live-key-2\nPASSWORD=live-password-1\n' });
    await team.run(0, APPLY);
    assert.match(await team.run(2, 'deploy'), /release 2 read compose\.yaml and compose\.prod\.yaml/);
  });

  it('cures a wrong secret with the right one, but refuses after a failed deployment', async () => {
    using team = await openTeam(SHOP);
    await team.run(0, 'secrets import shop');
    await team.run(0, 'deploy');
    await team.run(0, 'secrets set shop KEY', { input: 'crashes' });
    await team.run(1, `${APPLY} --rollback`);
    assert.equal(team.valueOf('shop_web', 'KEY'), 'live-key-1');
    assert.match(await team.run(1, 'deploy --from shop'), /run `everswarm deploy shop --from shop` again/);
    assert.match(await team.run(0, 'secrets set shop KEY', { input: 'live-key-2' }), PRINTS_FROM);
    await team.run(0, APPLY);
    assert.equal(team.valueOf('shop_web', 'KEY'), 'live-key-2');
    team.commit('Break it', { version: 'crashes' });
    await team.run(1, 'deploy --no-rollback');
    await team.refuses(APPLY, /release \d of shop has failed/);
  });
});

describe('a second stack', () => {
  it("doesn't give the first one its secrets through `--from` and a local file, but a new secret passes", async () => {
    using team = await openTeam(SHOP);
    await team.run(0, 'deploy');
    await team.run(0, 'deploy staging');
    team.write({ '.env': SHOP['.env.staging'] });
    await team.refuses(APPLY, /this computer's .env has a secret of the stack staging/);
    team.write({ '.env': 'KEY=live-key-2\nPASSWORD=live-password-1\n' });
    assert.match(await team.run(0, APPLY), /variable KEY changed/);
  });

  it("doesn't get the first one's file of a Docker secret", async () => {
    const compose = `name: shop
services: { web: { image: "web:1", restart: always, secrets: [db] } }
secrets: { db: { file: db.secret } }
`;
    using team = await openTeam({ ...SHOP, 'compose.yaml': compose, 'db.secret': 'hidden-file-1' });
    await team.run(0, 'deploy');
    assert.match(await team.run(2, 'deploy staging'), /--skip db\.secret:shared/);
  });

  it("from another folder doesn't get the first one's secrets through a file outside that folder", async () => {
    const compose = (file: string) => `services: { web: { image: "web:1", restart: always, env_file: ${file} } }\n`;
    using team = await openTeam({
      'live/compose.yaml': compose('../.env'),
      'staging/compose.yaml': compose('../.env'),
      'blog/compose.yaml': compose('.env'),
      '.gitignore': '.env\n',
      '.env': 'STRIPE_KEY=k7Qz0vP2mXw9Lr4T\n',
      'blog/.env': 'STRIPE_KEY=k7Qz0vP2mXw9Lr4T\n',
    });
    const from = (name: string) => ({ folder: join(team.folder, name) });
    await team.run(0, 'deploy shop', from('live'));
    assert.match(await team.run(2, 'deploy staging', from('staging')), /--skip \.\.\/\.env:shared/);
    await team.run(0, 'deploy blog', from('blog'));
  });
});

describe('a key that is rotated after a rollback', () => {
  async function openRolledBackTeam() {
    const team = await openTeam({ ...SHOP, 'compose.yaml': COMPOSE + MIGRATION });
    await team.run(0, 'deploy');
    team.commit('Blank the addresses', { version: 'harmful' });
    await team.run(0, 'deploy');
    await team.run(0, 'rollback shop');
    team.commit('Delete the migration', { version: 'three' });
    team.write({ '.env': 'KEY=live-key-2\nPASSWORD=live-password-1\n' });
    return team;
  }

  it('runs no migration with --from, and not the undone one with --no-build', async () => {
    using team = await openRolledBackTeam();
    assert.match(await team.run(0, APPLY), /migrate runs only once, so the next deployment gives it the secrets/);
    assert.deepEqual([team.migrations, team.valueOf('shop_web', 'KEY')], [['one', 'harmful'], 'live-key-2']);
    await team.run(0, 'deploy --no-build');
    assert.deepEqual(team.migrations, ['one', 'harmful', 'one']);
  });

  it('does not run the undone migration after a further release has been rolled back', async () => {
    using team = await openRolledBackTeam();
    await team.run(0, 'deploy');
    await team.run(0, 'rollback shop');
    await team.run(0, 'deploy --no-build');
    assert.deepEqual(team.migrations, ['one', 'harmful', 'three', 'one']);
  });

  it('is recorded with the commit whose build runs', async () => {
    using team = await openRolledBackTeam();
    await team.run(0, 'deploy --no-build');
    assert.deepEqual([team.migrations, team.versionOf('shop_web')], [['one', 'harmful', 'one'], 'one']);
    await team.run(0, 'restart shop_web');
    const subjects = (await team.run(0, 'releases shop')).match(/(?<=commit \w{7} ")[^"]+/g);
    assert.deepEqual(subjects, ['first', 'first', 'first', 'Blank the addresses', 'first']);
  });
});
