import assert from 'node:assert/strict';
import fs, { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { describe, it } from 'node:test';
import { readIfPresent } from '../../../../lib/base/read-if-present.ts';
import { cdkSettings } from '../../../../lib/cli/init/cdk-settings.ts';
import { createCliWorld } from '../world.ts';

const RECORD = { region: 'eu-west-1', accounts: ['012345678901'] };
const SPEC = 'cluster: shop\ngroups: {}\n';
const cdkJson = (context: object, more = {}) => JSON.stringify({ ...JSON.parse(cdkSettings('')), context, ...more });
const recordFor = (file: string) => cdkJson({ 'everswarm:locations': { [file]: RECORD } });
const WITHOUT_GIT = { 'cdk.json': recordFor('swarm.yaml'), 'swarm.yaml': SPEC };
const PROJECT = { ...WITHOUT_GIT, '.git/HEAD': '' };
const OWN = 'shop eu-west-1 012345678901';

/** Runs a command in a folder below these files. Returns where it has looked for the cluster, and its warnings. */
async function runIn(folder: string, files: Record<string, string | Buffer>, words: string[] = [], variables = {}) {
  const root = mkdtempSync(join(tmpdir(), 'everswarm-project-'));
  for (const [name, text] of Object.entries({ ...files, [`${folder}/README`]: '' })) {
    mkdirSync(dirname(join(root, name)), { recursive: true });
    writeFileSync(join(root, name), text);
  }
  const cli = await createCliWorld();
  Object.assign(cli.variables, variables);
  const { connect } = cli.world;
  let place: string | undefined;
  cli.world.readFile = readIfPresent;
  cli.world.connect = (location) => {
    place = [location.cluster, location.region, location.recorded?.accounts].filter(Boolean).join(' ');
    return connect({ ...location, cluster: undefined });
  };
  const previous = process.cwd();
  process.chdir(join(root, folder));
  try {
    const { notes } = await cli.run('cluster', 'history', ...words);
    return { place, said: notes.join(' ').replace(/\s+/g, ' ') };
  } finally {
    process.chdir(previous);
    rmSync(root, { recursive: true });
  }
}

describe('a command in a subfolder', () => {
  it("uses the project's cluster, Region and accounts, without a word", async () => {
    const others = { 'apps/api/compose.yaml': 'services: {}', 'apps/rules.yml': 'groups: []', 'apps/api/a.yaml/b': '' };
    for (const folder of ['.', 'apps', 'apps/api']) {
      assert.deepEqual(await runIn(folder, { ...PROJECT, ...others }), { place: OWN, said: '' });
    }
  });

  it('looks past the cdk.json of another CDK app, and takes the nearest project', async () => {
    assert.equal((await runIn('api', { ...PROJECT, 'api/cdk.json': '{ "app": "python3 app.py" }' })).place, OWN);
    const nested = { 'blog/cdk.json': cdkSettings(''), 'blog/swarm.yaml': 'cluster: blog' };
    assert.equal((await runIn('blog/api', { ...PROJECT, ...nested })).place, 'blog');
  });

  it('yields to flags and variables', async () => {
    assert.equal((await runIn('api', PROJECT, ['--region', 'us-east-2'])).place, 'shop us-east-2 012345678901');
    assert.equal((await runIn('api', PROJECT, ['--cluster', 'shop'])).place, OWN);
    assert.deepEqual(await runIn('api', PROJECT, ['--cluster', 'other']), { place: 'other', said: '' });
    assert.equal((await runIn('api', PROJECT, [], { AWS_REGION: 'us-east-2' })).place, 'shop 012345678901');
    assert.equal((await runIn('api', PROJECT, [], { EVERSWARM_CLUSTER: 'other' })).place, '');
  });

  it("looks no further than Git's root, and nowhere outside a repository", async () => {
    assert.equal((await runIn('api/src', { ...PROJECT, 'api/.git': 'gitdir: elsewhere' })).place, '');
    assert.equal((await runIn('api', WITHOUT_GIT)).place, '');
    assert.equal((await runIn('.', WITHOUT_GIT)).place, OWN);
  });

  it('runs in a folder that the user may not list', async (t) => {
    // Root may list every folder, so the refusal is faked.
    const { readdirSync } = fs;
    const listing = t.mock.method(fs, 'readdirSync', (...words: Parameters<typeof readdirSync>) => {
      if (words[0] === '.') throw Object.assign(new Error('permission denied'), { code: 'EACCES' });
      return readdirSync(...words);
    });
    syncBuiltinESMExports();
    t.after(() => {
      listing.mock.restore();
      syncBuiltinESMExports();
    });
    assert.deepEqual(await runIn('api', PROJECT), { place: OWN, said: '' });
  });

  it('inherits nothing in or below a folder with its own spec', async () => {
    const specs = { 'drill/swarm.yaml': '[', 'drill/drill.yaml': SPEC.replaceAll('\n', '\r\n') };
    for (const [name, text] of Object.entries(specs)) {
      for (const folder of ['drill', 'drill/db']) {
        assert.deepEqual(await runIn(folder, { ...PROJECT, [name]: text }), { place: '', said: '' });
      }
    }
  });
});

describe("a project's cdk.json", () => {
  const withSettings = (text: string | Buffer, folder = 'api') => runIn(folder, { ...PROJECT, 'cdk.json': text });

  it("counts as UTF-16, and with the user's own command", async () => {
    const text = recordFor('swarm.yaml');
    for (const form of [Buffer.from(`\ufeff${text}`, 'utf16le'), text.replace(/node [^"]+/, 'npx tsx infra.ts')]) {
      assert.deepEqual(await withSettings(form), { place: OWN, said: '' });
    }
  });

  it('gets a warning if it is unreadable, and hides the projects above it', async () => {
    assert.match(
      (await withSettings('{ "app": ')).said,
      /^warning: \.\.\/cdk\.json is not valid JSON, .*every account/,
    );
    const { place, said } = await runIn('api', { ...PROJECT, 'api/cdk.json/a': '' });
    assert.match(said, /^warning: can't read cdk\.json \(EISDIR\)/);
    assert.equal(place, '');
  });

  it('stops the command if it has a record, but is no JSON', async () => {
    const { place, said } = await withSettings(`${recordFor('swarm.yaml')},`);
    assert.match(said, /^error: \.\.\/cdk\.json is not valid JSON/);
    assert.equal(place, undefined);
  });

  it('gets a warning if its record matches no spec', async () => {
    assert.match((await withSettings(recordFor('swarm.yml'))).said, /record for swarm\.yml, but there is no such file/);
    const { said } = await runIn('.', { 'cdk.json': recordFor('swarm.yml'), 'swarm.yml': SPEC });
    assert.match(said, /Add "spec": "swarm\.yml"/);
  });

  it('gets a warning if its record has a wrong key or place', async () => {
    const records = { 'swarm.yaml': RECORD };
    for (const text of [cdkJson({ 'everswarm:location': records }), cdkJson({}, { 'everswarm:locations': records })]) {
      assert.match((await withSettings(text)).said, /has its record under "everswarm:locations?", .* into "context"/);
    }
  });

  it("gets no warning for another spec's record, or for none", async () => {
    const files = { ...PROJECT, 'cdk.json': recordFor('staging.yaml'), 'staging.yaml': 'cluster: staging' };
    assert.deepEqual(await runIn('api', files), { place: 'shop', said: '' });
    assert.equal((await runIn('api', files, ['-c', 'staging'])).place, 'staging eu-west-1 012345678901');
    assert.deepEqual(await withSettings(cdkSettings('')), { place: 'shop', said: '' });
  });
});
