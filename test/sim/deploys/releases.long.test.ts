import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { runSeeds } from './campaign.ts';
import { CRON_BUGS, finds, SCRIPTED_BUGS } from './scripts/planted.ts';
import { scriptedStory } from './scripts/play.ts';
import { COPY, FROM_BACKUP, RESTORE } from './scripts/script.ts';
import { deploy, story } from './scripts/stories.ts';
import { atEveryWrite, simulate } from './simulate.ts';

describe('the simulation of releases', () => {
  it('breaks no rule: seeds 1 to 40', async () => {
    assert.deepEqual((await runSeeds({ stories: 'releases', from: 1, seeds: 40 })).failures, []);
  });

  it('breaks no rule with cron jobs: seeds 1 to 20', async () => {
    const { failures, counts } = await runSeeds({ stories: 'cron', from: 1, seeds: 20 });
    assert.deepEqual(failures, []);
    for (const verb of ['deploy', 'rollback']) assert.ok(counts.has(`cron jobs checked after \`${verb}\``), verb);
  });

  it('breaks no rule if a rollback returns to a release that is no longer among the last ten', async () => {
    assert.deepEqual((await runSeeds({ stories: 'cron', from: 76, seeds: 1 })).failures, []);
  });

  it('breaks no rule with a fault after any write of a restore and of the commands around it', async () => {
    const steps = [deploy(1), deploy(2, '--rollback'), { line: RESTORE }, { line: 'restart shop' }, deploy(2)];
    for await (const [harm, { findings }] of atEveryWrite(scriptedStory({ steps, hasStep: false }))) {
      assert.deepEqual(findings.violations(), [], `${harm}\n${findings.timeline()}`);
    }
  });

  for (const bug of [...SCRIPTED_BUGS, ...CRON_BUGS]) {
    it(`finds the planted bug: ${bug.name}`, async () => assert.ok(await finds(bug)));
  }

  it('gives the same timeline for the same seed', async () => {
    const timeline = async () => (await runSeeds({ stories: 'releases', from: 3, seeds: 1 })).timeline;
    assert.deepEqual(await timeline(), await timeline());
  });
});

describe('story: a first start that was cut', () => {
  const importing = deploy({ number: 2, hasSearch: true }, '--timeout 30s');
  const WARNING = /the data in shop_index may be incomplete, because/;

  for (const cut of ['docker service update shop_search', 'restart shop_search']) {
    it(`is named after \`${cut}\`, until a person answers`, async () => {
      const { said } = await story([
        importing,
        cut,
        'deploy shop',
        'deploy shop',
        'deploy shop --skip shop_index',
        'deploy shop',
      ]);
      assert.deepEqual(
        [2, 3, 4, 5].map((index) => WARNING.test(said(index))),
        [true, true, false, false],
      );
    });
  }

  it('is no start that still waited for its disk at the rollback', async () => {
    const stalled = { fault: { kind: 'stalled', after: 2 }, pause: 200 } as const;
    const { dataOf } = await story([deploy({ number: 1, hasSearch: true }, '--rollback', stalled)]);
    assert.equal(dataOf('shop_index').imported, 'all');
  });

  it('is no start that has ended after its command', async () => {
    const { said } = await story([{ ...importing, pause: 200 }, 'restart shop_search', 'deploy shop']);
    assert.doesNotMatch(said(1) + said(2), /incomplete/);
  });
});

describe('story: a restored disk', () => {
  for (const hasStep of [false, true]) {
    const what = hasStep ? 'a release step' : 'a migration';

    it(`gets ${what} of staging after a copy, and no second seed`, async () => {
      const { said, dataOf } = await story(
        [{ line: 'deploy staging', version: { number: 2 } }, COPY, 'deploy staging'],
        { hasStep },
      );
      assert.deepEqual(dataOf('staging_data').work, ['seed', 'app:1', 'app:2']);
      assert.doesNotMatch(said(-1), /unknown/);
    });

    it(`doesn't repeat ${what} that is older than the backup`, async () => {
      const { said } = await story(['volumes backup shop_data', FROM_BACKUP, 'deploy shop'], { hasStep });
      assert.match(said(-1), /nothing to change/);
      assert.doesNotMatch(said(-1), /unknown/);
    });
  }

  for (const [answer, runs] of [
    ['--rerun migrate', 3],
    ['--skip shop_data', 2],
  ] as const) {
    it(`from the middle of a migration waits for ${answer}`, async () => {
      const long = deploy({ number: 2, flaw: 'migration-is-long' }, '--timeout 20s');
      const restore = [
        { line: 'volumes backup shop_data', pause: 120 },
        'deploy shop',
        { line: FROM_BACKUP, snapshot: 1 },
      ];
      const { said, dataOf } = await story([
        long,
        ...restore,
        'deploy shop',
        'deploy shop',
        `deploy shop ${answer}`,
        'deploy shop',
      ]);
      for (const index of [-4, -3])
        assert.match(said(index), /nothing to change.* unknown whether its data needs migrate\./);
      assert.doesNotMatch(said(-1), /unknown/);
      assert.equal(dataOf().work.length, runs);
    });
  }

  it('warns that the new seed of a stack runs on a copy', async () => {
    const { said } = await story([
      { line: 'deploy staging', fault: { kind: 'killed', after: 2 } },
      COPY,
      'deploy staging',
    ]);
    assert.match(said(-1), /staging_data has restored data, but the stack is new, .* run again: seed, migrate/);
  });

  it('has the snapshot that the person chose, also if the second run of the command lacks it', async () => {
    const chosen = {
      line: `${RESTORE} --to 1 --backup SNAPSHOT`,
      snapshot: 1,
      fault: { kind: 'killed', after: 2 },
    } as const;
    const { said, dataOf } = await story([
      deploy(2),
      deploy(3),
      `${RESTORE} --backup snap-x`,
      chosen,
      `${RESTORE} --to 1`,
    ]);
    assert.match(said(2), /--backup names "snap-x".* You can choose: snap-00000002/);
    assert.deepEqual(dataOf().work, ['seed', 'app:1', 'app:2']);
  });
});

describe('story: an app that migrates while it starts', () => {
  const version = { number: 2, migratesAtStart: true };
  const restored = [deploy(version, '--prune'), { line: FROM_BACKUP, pause: 20 }];
  const restarted = [...restored, { line: 'restart shop_web' }];

  it('migrates a restored disk at its restart, and not at a deployment of the same files', async () => {
    assert.deepEqual((await story([...restored, 'deploy shop'])).dataOf().work, ['seed', 'app:1']);
    assert.deepEqual((await story(restarted)).dataOf().work, ['seed', 'app:1', 'app:2']);
  });

  for (const [when, steps] of [
    ['without a restore', [deploy(version, '--prune')]],
    ['after the restart that follows a restore', restarted],
  ] as const) {
    it(`breaks the rule if its migration is missing ${when}`, async () => {
      const { findings } = await simulate(async (world, ledger) => {
        await scriptedStory({ hasStep: false, steps: [deploy(1), ...steps] })(world, ledger);
        world.disks.dataOf('shop_data')?.work.pop();
        await scriptedStory({ hasStep: false, steps: [deploy(version)] })(world, ledger);
      });
      assert.deepEqual(findings.violations(), ['migrated: app:2 runs on seed,app:1']);
    });
  }
});

describe('story: a release', () => {
  it('warns when an undo returns to a service that was off, and a later rollback starts it', async () => {
    const bad = deploy({ number: 2, flaw: 'answers-500' });
    const { said, web } = await story(['scale shop_web=0', bad, deploy(3), 'rollback shop']);
    assert.match(
      said(1),
      /warning: this stops web, because it had no replicas in that release.* as they were before this command/,
    );
    assert.deepEqual(web, ['app:1']);
  });

  it('restarts what depends on a service with `restart: true`, after it', async () => {
    const { said } = await story(['restart shop_db', 'restart shop']);
    assert.match(said(0), /~ db .* ~ worker .* worker: waiting until db is healthy/);
  });

  it('says that a service is down, and lets it start', async () => {
    const { exits, said } = await story([deploy({ number: 2, flaw: 'slow' })]);
    assert.match(said(0), /shop_web has been down for 5\d s: .* run `everswarm rollback shop`/);
    assert.deepEqual(exits, [0]);
  });

  it('cuts no migration that gets its machine during the next deployment', async () => {
    for (let pause = 0; pause < 5; pause++) {
      const stalled = deploy(2, '', { fault: { kind: 'stalled', after: 1 }, pause });
      const { dataOf } = await story([stalled, deploy(3)]);
      assert.deepEqual(dataOf().work, ['seed', 'app:1', 'app:2', 'app:3']);
    }
  });

  it('refuses to run again what is no migration', async () => {
    const { said } = await story(['deploy shop --rerun db']);
    assert.match(said(0), /--rerun names "db".* Use one of: seed, migrate\./);
  });
});
