import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { pathToFileURL } from 'node:url';
import { imageOf } from '../../../../lib/services/docker/service-spec.ts';
import { COMPOSE, SHOP } from './shop.ts';
import { openTeam } from './team.ts';

const PROMOTE = 'deploy --from staging';
const buildWith = (fields: string) => `services:\n  web: { build: { context: ., ${fields} } }\n`;

describe('`deploy --from` another stack', () => {
  it("takes staging's images and commit with production's files and secrets, and not the working tree", async () => {
    using team = await openTeam(SHOP);
    await team.run(0, 'deploy');
    // Staging runs another digest than the one that the tag has now.
    const pulled = `nginx:1@sha256:${'7'.repeat(64)}`;
    const commit = team.commit('Add the cart', {
      version: 'two',
      'conf/site.conf': 'second',
      'conf/old.conf': 'old',
      'compose.staging.yaml': `${SHOP['compose.staging.yaml']}  cache: { image: "${pulled}" }\n`,
    });
    await team.run(0, 'deploy staging');
    team.remove('conf/old.conf');
    team.commit('Later work', { version: 'three', 'conf/site.conf': 'third', 'conf/later.conf': 'later' });
    team.write({ 'compose.prod.yaml': 'services: [', 'conf/draft.conf': 'draft', 'cdk.json': '{}' });
    const [builds, status] = [team.builds.size, team.git('status', '--porcelain').toString()];

    assert.match(await team.run(0, 'deploy shop --from staging'), new RegExp(`of staging, commit ${commit}`));
    assert.equal(team.versionOf('shop_web'), 'two');
    assert.match(imageOf(team.specOf('shop_web')), /:shop_web@sha256:/);
    assert.equal(imageOf(team.specOf('shop_cache')), pulled);
    const files = ['site', 'old', 'later', 'draft'].map((name) => team.fileOf('shop_web', `/conf/${name}.conf`));
    assert.deepEqual(files, ['second', 'old', undefined, undefined]);
    assert.deepEqual(
      [team.valueOf('shop_web', 'STAGE'), team.valueOf('shop_web', 'KEY')],
      ['production', 'live-key-1'],
    );
    assert.deepEqual([team.builds.size, team.git('status', '--porcelain').toString()], [builds, status]);
    assert.equal(team.git('worktree', 'list').toString().trim().split('\n').length, 1);
    assert.match(await team.run(0, 'ps shop'), new RegExp(`shop runs release 2: .*commit ${commit} "Add the cart"`));

    await team.run(0, 'rollback shop');
    assert.equal(team.versionOf('shop_web'), 'one');
    assert.match(await team.run(0, 'ps shop'), /a rollback to 1: .*commit \w{7} "first"/);
  });

  it("fetches the commit into CI's shallow checkout, and refuses if no remote has it", async () => {
    using team = await openTeam(SHOP);
    await team.run(0, 'secrets import shop');
    team.commit('Add the cart', { version: 'two' });
    await team.run(0, 'deploy staging');
    team.commit('Later work', { version: 'three' });
    team.git('clone', '--depth=1', pathToFileURL(team.folder).href, '../ci');
    const folder = join(team.folder, '../ci');
    team.git('-C', folder, 'remote', 'set-url', 'origin', join(team.folder, '../windows'));
    await team.refuses(PROMOTE, /staging runs commit \w{7}, which this repository lacks/, { folder });
    team.git('-C', folder, 'remote', 'set-url', 'origin', pathToFileURL(team.folder).href);
    await team.run(0, PROMOTE, { folder });
    assert.deepEqual([team.versionOf('shop_web'), team.valueOf('shop_web', 'KEY')], ['two', 'live-key-1']);
    assert.equal(readFileSync(join(folder, 'version'), 'utf8'), 'three');
  });

  it("judges whether the promoted commit is behind production, and not the checkout's", async () => {
    using team = await openTeam(SHOP);
    await team.run(0, 'deploy staging');
    team.commit('Fix the checkout', { version: 'two' });
    await team.run(0, 'deploy');
    assert.match(await team.run(2, PROMOTE), /is 1 commit behind/);
    team.commit('Add the cart', { version: 'three' });
    await team.run(0, 'deploy staging');
    team.git('checkout', 'HEAD~2');
    await team.run(0, PROMOTE);
    assert.equal(team.versionOf('shop_web'), 'three');
  });

  it("doesn't return production to the env file that `cdk.json` recorded at the commit", async () => {
    using team = await openTeam({ ...SHOP, 'prod.secret': 'KEY=live-key-2\nPASSWORD=live-password-2\n' });
    await team.run(0, 'deploy staging');
    team.write({ 'cdk.json': SHOP['cdk.json'].replace('"compose.prod.yaml"]', '$&,"envFiles":["prod.secret"]') });
    await team.run(0, 'deploy');
    assert.match(await team.run(2, PROMOTE), /--skip shop:files/);
    assert.equal(team.valueOf('shop_web', 'KEY'), 'live-key-2');
  });

  it('refuses a release that has failed, and takes the earlier one after its rollback', async () => {
    using team = await openTeam(SHOP);
    await team.run(0, 'deploy staging');
    team.commit('Break it', { version: 'crashes' });
    await team.run(1, 'deploy staging --no-rollback');
    await team.refuses(PROMOTE, /release 2 of staging has failed/);
    await team.run(0, 'rollback staging');
    await team.run(0, 'deploy staging --no-wait');
    await team.refuses(PROMOTE, /release 4 of staging was not awaited, and has not succeeded for web/);
    await team.run(0, 'rollback staging');
    await team.run(0, PROMOTE);
    assert.equal(team.versionOf('shop_web'), 'one');
  });

  it('refuses a release that was no clean commit, until that commit is deployed', async () => {
    using team = await openTeam(SHOP);
    team.write({ 'conf/site.conf': 'edited' });
    await team.run(0, 'deploy staging');
    await team.refuses(PROMOTE, /release 1 of staging was not a clean commit, because it had changes/);
    team.commit('Edit the settings');
    team.write({ 'src/new.py': '' });
    await team.run(0, 'deploy staging');
    await team.refuses(PROMOTE, /it had the file src\/new\.py, which was not committed/);
    team.commit('Add a module');
    await team.run(0, 'deploy staging --no-build');
    await team.refuses(PROMOTE, /was deployed with --no-build/);
    team.write({ 'notes.txt': 'no build or service gets this file' });
    await team.run(0, 'deploy staging');
    await team.run(0, 'deploy staging --no-build');
    await team.run(0, PROMOTE);
    assert.equal(team.fileOf('shop_web', '/conf/site.conf'), 'edited');
  });

  it('takes a commit that changes nothing in staging, also after a release of 0.7.0', async () => {
    using team = await openTeam({ ...SHOP, 'compose.yaml': COMPOSE.replace('build: .', 'image: "web:1"') });
    await team.run(0, 'deploy staging', { isOld: true });
    await team.refuses(PROMOTE, /release 1 of staging has no record of its files.*Run `everswarm deploy staging`/);
    await team.run(0, 'deploy staging');
    team.commit('Set up production', { 'compose.prod.yaml': 'services:\n  web: { image: "web:2" }\n' });
    await team.run(0, 'deploy staging');
    assert.match(await team.run(0, PROMOTE), /warning: web gets the image web:2, but staging runs web:1/);
    assert.match(imageOf(team.specOf('shop_web')), /^web:2@/);
    const releases = team.stored.length;
    await team.run(0, 'deploy staging');
    assert.equal(team.stored.length, releases, 'the same commit needs no further release');
  });

  it("refuses if a variable gives production another tag than staging's", async () => {
    const compose = COMPOSE.replace('build: .', `image: "web:\${TAG:-latest}"`);
    using team = await openTeam({ ...SHOP, 'compose.yaml': compose });
    const shell = { TAG: '2' };
    await team.run(0, 'deploy staging', { shell });
    await team.refuses(PROMOTE, /web gets the image web:latest, but staging runs web:2.*Give TAG the same value/);
    await team.run(0, PROMOTE, { shell });
    assert.match(imageOf(team.specOf('shop_web')), /^web:2@/);
  });

  it("refuses if production's build would differ, but not for a token from the shell", async () => {
    const built = COMPOSE.replace('build: .', 'build: { context: ., args: [API], secrets: [npm] }');
    const withToken = `${built}secrets:\n  npm: { environment: NPM }\n`;
    using team = await openTeam({ ...SHOP, 'compose.yaml': withToken, '.env.staging': 'KEY=test\nAPI=staging\n' });
    await team.run(0, 'deploy staging', { shell: { NPM: 'token-of-one-run' } });
    const shell = { NPM: 'token-of-another-run' };
    await team.refuses(PROMOTE, /the build of web for shop would differ from that of staging, in the argument API/, {
      shell,
    });
    await team.run(0, PROMOTE, { shell: { ...shell, API: 'staging' } });

    team.commit('Build a stage', { 'compose.yaml': COMPOSE, 'compose.prod.yaml': buildWith('target: small') });
    await team.run(0, 'deploy staging');
    await team.refuses(PROMOTE, /would differ from that of staging, in the option target/);
  });

  it('gives a service that staging lacks the image of an equal build, or refuses', async () => {
    using team = await openTeam({
      ...SHOP,
      'compose.prod.yaml': 'services:\n  worker: { build: ., restart: always }\n',
    });
    await team.run(0, 'deploy staging');
    await team.run(0, PROMOTE);
    assert.equal(team.versionOf('shop_worker'), 'one');
    const admin = {
      'admin/Dockerfile': 'FROM scratch\n',
      'compose.prod.yaml': 'services:\n  admin: { build: admin }\n',
    };
    team.commit('Add an admin', admin);
    await team.run(0, 'deploy staging');
    await team.refuses(PROMOTE, /staging has built no image for admin/);
  });

  it('takes an ignored key from this computer, and ignored build output only if staging runs the same', async () => {
    using team = await openTeam({ ...SHOP, 'conf/built.js': 'tested', 'conf/tls.pem': 'first-key' });
    await team.run(0, 'deploy staging');
    team.write({ 'conf/built.js': 'untested', 'conf/tls.pem': 'second-key' });
    await team.refuses(PROMOTE, /this computer's conf\/built\.js, which Git ignores, differs from what staging runs/);
    team.write({ 'conf/built.js': 'tested' });
    await team.run(0, PROMOTE);
    assert.deepEqual(
      ['built.js', 'tls.pem'].map((name) => team.fileOf('shop_web', `/conf/${name}`)),
      ['tested', 'second-key'],
    );
  });

  it('names what is wrong with the command', async () => {
    using team = await openTeam(SHOP);
    await team.run(0, 'deploy staging');
    assert.match(await team.run(1, 'deploy --from stagin'), /Did you mean staging\?/);
    assert.match(await team.run(2, `${PROMOTE} --build`), /--from builds nothing/);
    assert.match(await team.run(2, 'deploy staging --from staging --prune'), /so it excludes --prune/);
    team.remove('.git');
    await team.refuses('deploy shop --from staging', /this folder is in no Git repository/);
    await team.run(0, 'deploy staging');
    await team.refuses('deploy shop --from staging', /release 2 of staging was not deployed from a Git commit/);
  });
});
