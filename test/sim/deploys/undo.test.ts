import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { outputOf } from './command.ts';
import { scriptedStory } from './scripts/play.ts';
import { FROM_BACKUP, NOTES, RESTORE, type Step } from './scripts/script.ts';
import { deploy, story } from './scripts/stories.ts';
import { simulate } from './simulate.ts';

const CRASHES = { number: 2, flaw: 'crashes' } as const;
const LONG = { number: 2, flaw: 'migration-is-long' } as const;

describe('the undo of a failed deployment', () => {
  it('says nothing about the disk of a database that it leaves alone', async () => {
    const { exits, said } = await story([deploy(CRASHES, '--rollback')], { hasStep: true });
    assert.deepEqual(exits, [1]);
    assert.doesNotMatch(said(0), /volumes delete|keeps its disk/);
    assert.match(
      said(0),
      /Swarm rolled web back\. The rollback reverted worker\. The previous deployment runs again\./,
    );
    assert.match(said(0), /damage data\?.* --restore shop_data Fix the cause/);
  });

  it("lets a fix through while Swarm's own rollback arrives", async () => {
    const { exits, web } = await story([deploy(CRASHES, '--no-wait'), deploy(3, '--rollback')]);
    assert.deepEqual([exits, web], [[0, 0], ['app:3']]);
  });

  it('returns to the version that Swarm had brought back, and not to the one that its plan saw', async () => {
    const outage = deploy({ number: 3, flaw: 'answers-503' }, '--rollback --timeout 60s');
    const { said, web } = await story([deploy(CRASHES, '--no-wait'), outage], { hasStep: true });
    assert.deepEqual(web, ['app:1']);
    assert.match(said(1), /~ web image app:3-answers-503 → app:1/);
    assert.doesNotMatch(said(1), /\(release 2\)/);
  });
});

describe('a migration that damages the data', () => {
  it('is blamed on the release that a person made, and the restore is offered last', async () => {
    const damaging = { number: 2, flaw: 'migration-damages', notes: [NOTES] } as const;
    const steps = [deploy({ number: 1, notes: [NOTES] }), deploy(damaging, '--rollback --timeout 70s')];
    const world = await simulate(scriptedStory({ steps, hasStep: false }));
    const [state, fix, offer, command] = world.commands.at(-1)?.lines.slice(-4) ?? [];
    assert.match(fix ?? '', /run `everswarm deploy shop -f \S+` again/);
    assert.match(
      state ?? '',
      /started the migration migrate.* The rollback has not succeeded: .* Now web is down\. Visitors have had/,
    );
    assert.match(offer ?? '', /To restore shop_notes as well, repeat --restore/);
    assert.equal(command, `  everswarm ${RESTORE}`);
    const { store } = world.aws;
    assert.deepEqual((await store.events(20)).find(({ name }) => name === 'outage')?.down, ['shop_web']);
    const failures = (await store.events(20)).flatMap(({ failure }) => failure ?? []).toReversed();
    assert.deepEqual(
      failures.map(({ number, migration, rollback, command }) => [number, migration, rollback, command]),
      ['begun', 'written', 'failed'].map((rollback) => [2, 'finished', rollback, undefined]),
    );
    assert.deepEqual([failures.at(-1)?.runningRelease, failures.at(-1)?.restore?.command], [1, `everswarm ${RESTORE}`]);

    world.type({ words: RESTORE.split(' '), stack: 'shop' });
    await world.rest();
    assert.match((await store.stackEvents())[0]?.reason ?? '', /^release 4 restored shop_data/);
    assert.deepEqual([world.commands.at(-1)?.exit, world.findings.violations()], [0, []]);
  });
});

describe('an unfinished rollback', () => {
  const mistake: Step = { line: 'rollback shop --to 1', fault: { kind: 'interrupted', after: 1 } };
  const written: Step = { ...mistake, fault: { kind: 'interrupted', after: 2 } };
  const halfDone: Step = { ...mistake, fault: { kind: 'killed', after: 2 }, pause: 60 };
  const cases: readonly (readonly [string, readonly (Step | string)[], string])[] = [
    ['ends with a deployment that changes nothing', [mistake, deploy(3), RESTORE], 'app:2'],
    ['ends with a deployment that repairs its changes', [written, deploy(3), 'rollback shop'], 'app:2'],
    ['keeps the version that it interrupted as a way back', [mistake, deploy(4), 'rollback shop'], 'app:3'],
    ['passes its target on to no other rollback', [halfDone, 'rollback shop'], 'app:2'],
  ];
  for (const [title, steps, image] of cases) {
    it(title, async () => assert.deepEqual((await story([deploy(2), deploy(3), ...steps])).web, [image]));
  }

  it('names its own command, and is resumed by it after a `scale`', async () => {
    const earlier = 'rollback shop --earlier';
    const { said, web } = await story([
      deploy(2),
      deploy(3),
      { ...mistake, line: earlier },
      'scale shop_web=2',
      earlier,
    ]);
    assert.match(said(2), /No service was changed\. To finish, run `everswarm rollback shop --earlier` again\.$/);
    assert.deepEqual(web, ['app:1']);
  });

  it('warns a different rollback if it has stopped services for a restore', async () => {
    const killed: Step = { line: `${RESTORE} --to 1`, fault: { kind: 'killed', after: 4 }, pause: 60 };
    const steps = [deploy(1), deploy(2), deploy(3), killed, { line: 'rollback shop' }];
    const { commands } = await simulate(scriptedStory({ steps, hasStep: true }));
    const warning =
      /on the data of another release\. To finish it, run `everswarm rollback shop --to 1 --restore shop_data`/;
    assert.match(commands.map(outputOf).at(-1) ?? '', warning);
  });
});

describe('a command that stops the database of a running migration', () => {
  for (const [line, hasStep, what] of [
    ['remove shop', true, 'the release step of web'],
    [FROM_BACKUP, false, 'the migration migrate'],
  ] as const) {
    it(`says so before its question: ${line}`, async () => {
      const started = deploy(LONG, hasStep ? '' : '--timeout 30s', { overlap: 30 });
      const { commands } = await simulate(scriptedStory({ steps: [deploy(1), started, { line }], hasStep }));
      assert.match(commands.map(outputOf).at(-1) ?? '', new RegExp(`${what} is still running, and this command would`));
    });
  }
});
