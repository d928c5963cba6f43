import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { FROM_BACKUP, RESTORE } from './scripts/script.ts';
import { deploy, story } from './scripts/stories.ts';

const OUTAGE = { number: 2, flaw: 'answers-503' } as const;
const killedAfter = (after: number) => ({ fault: { kind: 'killed', after }, pause: 60 }) as const;

describe('a version is judged by what it did', () => {
  it('has failed if it answered with errors until the time-out', async () => {
    const fix = deploy({ number: 3, flaw: 'crashes' });
    const { said, web } = await story([deploy(OUTAGE, '--timeout 40s'), 'releases shop', fix, 'rollback shop']);
    assert.match(said(1), /2 timed out .*? its version failed;/);
    assert.deepEqual(web, ['app:1']);
  });

  it('has failed if the next command finds its errors', async () => {
    const { said } = await story([deploy(OUTAGE, '--no-wait', { pause: 60 }), deploy(3), 'releases shop']);
    assert.match(said(-1), /2 not awaited .*? its version failed;/);
  });

  it('has served if it has recovered from an outage', async () => {
    const slow = deploy({ number: 2, flaw: 'slow' }, '--no-rollback --timeout 65s', { pause: 60 });
    const { said } = await story([slow, 'releases shop', deploy(3), 'releases shop']);
    assert.match(said(1), /2 timed out .*? its version failed;/);
    assert.match(said(3), /2 timed out .*? its version served;/);
  });

  it('is unknown if it was replaced at once, and only `--to` skips its data', async () => {
    const hasty = deploy(2, '--no-wait');
    const { exits, said, web } = await story([
      hasty,
      deploy(3),
      RESTORE,
      'rollback shop',
      RESTORE,
      `${RESTORE} --to 2`,
    ]);
    assert.deepEqual([exits, web], [[0, 0, 1, 0, 1, 0], ['app:2']]);
    assert.match(said(2), /Nothing has changed.* --to 2 --restore shop_data`.* --to 1 --restore shop_data`/);
    assert.match(said(3), /\(release 1\).* this skips release 2/);
  });

  it('is the way back although it is unknown, if there is no other', async () => {
    const second = { line: 'deploy staging', version: { number: 2 } };
    const { said } = await story(['deploy staging --no-wait', second, 'rollback staging', 'rollback staging']);
    assert.match(said(2), /app:2 → app:1.* staging has no earlier version that is known to work/);
    assert.doesNotMatch(said(3), /unknown whether/);
  });

  it('has served if it works on after its successor has failed', async () => {
    const bad = deploy({ number: 3, flaw: 'migration-fails' }, '', { pause: 30 });
    const { web } = await story([deploy(2, '--no-wait'), bad, 'rollback shop'], { hasStep: true });
    assert.deepEqual(web, ['app:2']);
  });

  it('does not repeat its migration on a backup from the middle of the run', async () => {
    const long = deploy({ number: 2, flaw: 'migration-is-long' }, '--timeout 20s');
    const backup = { line: 'volumes backup shop_data', pause: 120 };
    const { said } = await story([long, backup, 'deploy shop', { line: FROM_BACKUP, snapshot: 1 }, 'deploy shop']);
    assert.match(said(-1), /nothing to change.* unknown whether its data needs migrate\./);
  });
});

describe('a repeated command finishes the interrupted one', () => {
  it('keeps the target and the data of `rollback --earlier`, and goes further only after its end', async () => {
    const line = `${RESTORE} --earlier`;
    const cut = [{ line, fault: { kind: 'interrupted', after: 2 } } as const, { line, ...killedAfter(5) }];
    const { said, dataOf } = await story([deploy(2), deploy(3), deploy(4), ...cut, line, 'rollback shop --earlier']);
    assert.match(said(-2), /\(release 2\)/);
    assert.match(said(-1), /app:2 → app:1/);
    assert.deepEqual(dataOf().work, ['seed', 'app:1', 'app:2']);
  });

  // The first kill comes when all services are written, and the second one in the rollback.
  for (const after of [4, 5]) {
    it(`returns to what ran before a \`deploy --rollback\` that was killed after write ${after}`, async () => {
      const flags = '--rollback --timeout 40s';
      const { exits, web } = await story([deploy(OUTAGE, flags, killedAfter(after)), deploy(OUTAGE, flags)]);
      assert.deepEqual([exits, web], [['killed', 1], ['app:1']]);
    });
  }
});
