import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { FROM_BACKUP, RESTORE } from './scripts/script.ts';
import { deploy, story } from './scripts/stories.ts';

describe('a rollback after other events', () => {
  it('returns to what a release asked for, and not to a change by hand', async () => {
    const { exits, said, web } = await story([
      'scale shop_web=0',
      'docker service update shop_web',
      deploy(2),
      'rollback shop',
    ]);
    assert.deepEqual([exits, web], [[0, 0, 0, 0], ['app:1']]);
    assert.match(said(-1), /\(release 1\)/);
  });

  it("returns a cron job's image and schedule, and removes a newer job", async () => {
    const { exits, said } = await story([
      deploy({ number: 2, jobs: { report: '0 * * * *' } }),
      deploy({ number: 3, jobs: { report: '* * * * *', dump: '30 2 * * *' } }),
      RESTORE,
    ]);
    assert.deepEqual(exits, [0, 0, 0]);
    assert.match(said(-1), /- dump/);
  });

  it('keeps the version of a killed command that runs well', async () => {
    const killed = deploy(2, '', { fault: { kind: 'killed', after: 4 }, pause: 60 });
    const { exits, web } = await story([
      killed,
      deploy({ number: 3, flaw: 'migration-fails' }, '--rollback'),
      'rollback shop',
    ]);
    assert.deepEqual([exits, web], [['killed', 1, 0], ['app:2']]);
  });

  for (const flags of ['--timeout 20s', '--timeout 20s --skip shop_index']) {
    it(`lets a first start continue after a timeout, and returns the other services (${flags})`, async () => {
      const { exits, said, web, dataOf } = await story([
        deploy({ number: 2, hasSearch: true, flaw: 'answers-503' }, flags, { pause: 150 }),
      ]);
      assert.deepEqual([exits, web, dataOf('shop_index').imported], [[1], ['app:1'], 'all']);
      assert.match(said(0), /search stays as it is, because its first start on shop_index has not ended/);
    });
  }

  it('says that a migration runs on, and does not cut it', async () => {
    const long = deploy({ number: 2, flaw: 'migration-is-long' }, '', { overlap: 30 });
    const { exits, said, dataOf } = await story([long, 'rollback shop'], { hasStep: true });
    assert.deepEqual([exits, dataOf().work.at(-1)], [[1, 0], 'app:2-migration-is-long']);
    assert.match(said(-1), /the release step of web keeps running/);
  });

  it('leaves neither restart nor scale a way to start the newer code on the older data', async () => {
    const killed = { line: RESTORE, fault: { kind: 'killed', after: 8 }, pause: 60 } as const;
    const { exits, said, web, dataOf } = await story([
      deploy(2),
      killed,
      'restart shop_web',
      'scale shop_web=1',
      RESTORE,
    ]);
    assert.deepEqual([exits, web, dataOf().work], [[0, 'killed', 1, 1, 0], ['app:1'], ['seed', 'app:1']]);
    for (const index of [2, 3]) assert.match(said(index), /run `everswarm rollback shop --restore shop_data`/);
    assert.match(said(-1), /shop_data has returned to/);
  });

  it('runs again what a restored disk lacks, after a snapshot, and no seed', async () => {
    const { said, dataOf } = await story([deploy(2), FROM_BACKUP, 'deploy shop', 'deploy shop']);
    assert.deepEqual(dataOf().work, ['seed', 'app:1', 'app:2']);
    assert.match(said(1), /the next `everswarm deploy shop` runs these again: shop_seed, shop_migrate/);
    assert.match(said(2), /because shop_data was restored.* a snapshot of shop_data, before migrate runs/);
    assert.match(said(3), /nothing to change/);
  });

  it('takes the snapshot after a failed migration, and offers the one before it', async () => {
    const { said } = await story(
      [deploy({ number: 2, flaw: 'migration-fails' }, '--no-rollback'), deploy(3), RESTORE],
      {
        hasStep: true,
      },
    );
    assert.match(
      said(-1),
      /returns to snap-00000002, from before release 3 .* --backup snap-00000001 before release 2, \d\d:/,
    );
  });
});
