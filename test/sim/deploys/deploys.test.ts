import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { runSeeds } from './campaign.ts';
import { hunt, ROLLBACK_COPIES_NOTHING } from './planted.ts';
import { NOTES } from './scripts/script.ts';
import { deploy, story } from './scripts/stories.ts';

/** A sample. `npm run sim -- --deploys` runs any number. */
const SEEDS = 8;

describe('the simulation of deploy', () => {
  it(`loses no write without a word: seeds 1 to ${SEEDS}`, async () => {
    const { failures, counts } = await runSeeds({ stories: 'deploys', from: 1, seeds: SEEDS });
    assert.deepEqual(failures, []);
    const cases = [
      'harmless deployments',
      'unchanged files',
      'refusals ended by a remedy',
      'losses excused by --skip',
      'deployments cut',
    ];
    for (const what of cases) assert.ok(counts.has(what), `no seed has ${what}`);
  });

  it('prunes a service whose data an earlier `skip` line has given up', async () => {
    assert.deepEqual((await runSeeds({ stories: 'deploys', from: 2_701_063, seeds: 1 })).failures, []);
  });

  it('loses no write in a rollback or its correction: seeds 1 to 5', async () => {
    const { failures, counts } = await runSeeds({ stories: 'incidents', from: 1, seeds: 5 });
    assert.deepEqual(failures, []);
    assert.ok(counts.has('crashes before a rollback'));
  });

  it('notices if a rollback loses a file that its plan has named', async () => {
    assert.equal(await hunt(ROLLBACK_COPIES_NOTHING, { seeds: 1 }), 1);
  });

  it("keeps a disk that holds a part of a database's folder in a rollback, also if the database is down", async () => {
    for (const from of [15, 69, 131_194])
      assert.deepEqual((await runSeeds({ stories: 'incidents', from, seeds: 1 })).failures, []);
  });
});

describe('a changed mount and a killed command', () => {
  const before = { number: 2, notes: [NOTES] };
  const renamed = { number: 3, notes: [{ ...NOTES, source: 'papers' }] };
  const killedAfter = (after: number) =>
    deploy(renamed, '--skip shop_notes', { fault: { kind: 'killed', after }, pause: 60 });

  it('needs the consent again if the service still has its former disk', async () => {
    const { exits, said } = await story([deploy(before), killedAfter(2), 'deploy shop']);
    assert.deepEqual(exits, [0, 'killed', 2]);
    assert.match(said(-1), /--skip shop_notes/);
  });

  it('guards what the service has written to its new disk since then', async () => {
    const { exits, said } = await story([deploy(before), killedAfter(6), deploy(before)]);
    assert.deepEqual(exits, [0, 'killed', 2]);
    assert.match(said(-1), /--skip shop_papers/);
  });
});

it('a site works after the undo of a release that has added a mount', async () => {
  const bad = deploy(
    { number: 3, flaw: 'answers-503', notes: [NOTES] },
    '--rollback --skip shop_unnamed.notes.srv.data',
  );
  const { exits, web } = await story([deploy({ number: 2, notes: [] }), bad]);
  assert.deepEqual([exits, web], [[0, 1], ['app:2']]);
});
