import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { OriginMarks } from '../../../../../lib/services/compose/read/origin.ts';
import { withValue } from '../../../../../lib/services/docker/service-spec.ts';
import { DB, FIRST, factsWith, mount, recordsOf, specOf } from '../disks/samples.ts';
import { deployed, plan } from './samples.ts';

const OWN = specOf('db', [mount('pgdata')]);
const [first = {}] = await deployed([OWN]);
const OTHER = withValue({ ...first, Name: 'live_db' }, ['Labels', 'com.docker.stack.namespace'], 'live');
const external = (Target: string) => ({ Type: 'volume', Source: 'pgdata', Target });

describe("another stack's disk", () => {
  it('gets no second writer, and `external` is not enough at the same path', async () => {
    for (const one of [mount('pgdata'), { ...mount('pgdata'), Target: '/other' }, external('/data')]) {
      assert.match((await plan([specOf('db', [one])], { running: [OTHER] })).problems, /has the data of live_db/);
    }
  });

  it('is shared if the file asks', async () => {
    const asking = [
      specOf('db', [external('/backup')]),
      specOf('db', [{ ...mount('pgdata'), ReadOnly: true }]),
      specOf('db', [external('/data')], { 'Labels.everswarm.data': 'shared' }),
    ];
    for (const spec of asking) {
      const now = await plan([spec], { running: [OTHER] });
      const again = await plan([spec], { running: [OTHER, ...now.specs] });
      assert.equal(now.problems + now.warnings + again.problems + again.warnings, '');
    }
  });

  it('gets no second writer by a mount that moves to its path', async () => {
    const running = [OTHER, ...(await deployed([specOf('db', [external('/backup')])], { running: [OTHER] }))];
    const move = (path: string) => plan([specOf('db', [external(path)])], { running, skip: ['pgdata'] });
    assert.match((await move('/data')).problems, /has the data of live_db/);
    assert.equal((await move('/saved')).problems, '');
  });

  it('gets a warning about a second writer while it is still a local volume', async () => {
    const running = [specOf('live_db', [mount('pgdata')])];
    const { problems, warnings } = await plan([OWN], { running });
    assert.equal(problems, '');
    assert.match(warnings, /db and live_db both write to pgdata whenever they run on one machine/);
    const cache = specOf('db', [mount('pgdata', { 'everswarm.data': 'disposable' })]);
    assert.equal((await plan([cache], { running })).warnings, '');
  });

  it('keeps the second writer that it has, with a warning', async () => {
    const { changes, problems, warnings } = await plan([OWN], { running: [OTHER, first] });
    assert.deepEqual([changes, problems], [[], '']);
    assert.match(warnings, /db and live_db both write to the disk of pgdata/);
  });
});

describe('a stack that a folder names', async () => {
  const SHOP = { path: '/docker/', names: ['team/shop'], roots: ['aaaa'] };
  const from = (marks: OriginMarks, isNamedByFolder = true) => ({ results: { origin: { marks, isNamedByFolder } } });
  const running = await deployed([DB], from(SHOP));

  it('refuses another project, unless the command names the stack', async () => {
    const blog = { ...SHOP, names: ['team/blog'], roots: ['bbbb'] };
    assert.match((await plan([DB], { running, ...from(blog) })).problems, /of team\/shop .* of team\/blog/);
    assert.equal((await plan([DB], { running, ...from(blog, false) })).problems, '');
  });

  it('is not written only to note its project', async () => {
    assert.deepEqual((await plan([DB], { running: await deployed([DB]), ...from(SHOP) })).changes, []);
  });

  it('remembers its first commit through a deployment from a shallow clone', async () => {
    const changed = specOf('db', [mount('shop_data')], { 'Labels.team': 'a' });
    const later = await deployed([changed], { running, ...from({ ...SHOP, roots: [] }) });
    const other = { ...SHOP, names: ['rival/shop'], roots: ['bbbb'] };
    assert.match((await plan([DB], { running: later, ...from(other) })).problems, /only because the folder/);
  });
});

describe('a new service with an empty disk', () => {
  it('hears of the disk that its removed stack, or its former name, has left', async () => {
    const volumes = factsWith({ records: recordsOf({ shop_old: FIRST, blog_data: FIRST }) });
    assert.match((await plan([DB], { volumes })).warnings, /no service in the files uses shop_old\. /);
    const running = await deployed([specOf('postgres', [mount('shop_old')])]);
    assert.match((await plan([DB], { running })).problems, /without shop_old, where postgres has its data/);
  });
});
