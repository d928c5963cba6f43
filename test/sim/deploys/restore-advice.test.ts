import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { HOUR } from '../../../lib/base/time.ts';
import { createShop } from '../../lib/cli/bad-day/trial.ts';
import type { Flaw } from './model/programs.ts';
import { ADVISED_RESTORE, RESTORE } from './scripts/script.ts';
import { deploy, story } from './scripts/stories.ts';

const atStart = (number: number, flaw?: Flaw, flags = '') =>
  deploy({ number, flaw, migratesAtStart: true }, `--prune ${flags}`);
const HARMLESS_FIRST =
  /Fix the cause, .* may not start again\. A corrected release keeps all data\. .* loses the writes since .*shop_data$/;

describe('an app that migrates while it starts', () => {
  it('hears nothing of its snapshot while releases and rollbacks work', async () => {
    const { exits, said } = await story([atStart(2), atStart(3), 'rollback shop']);
    assert.deepEqual(exits, [0, 0, 0]);
    assert.doesNotMatch(said(1) + said(2), /snapshot|--restore/);
  });

  for (const [what, failing] of [
    ['deployment', [atStart(3, 'drops-column-and-crashes', '--no-rollback')]],
    ['undo', [atStart(3, 'drops-column-and-crashes', '--rollback')]],
    ['rollback', [atStart(3, 'drops-column'), 'rollback shop']],
  ] as const) {
    it(`gets its data back by the advice of a failed ${what}, and takes the next release`, async () => {
      const { exits, said, web, dataOf } = await story([atStart(2), ...failing, ADVISED_RESTORE, atStart(4)]);
      assert.match(said(-3), HARMLESS_FIRST);
      assert.deepEqual(
        { exits: exits.slice(-3), web, work: dataOf().work },
        { exits: [1, 0, 0], web: ['app:4'], work: ['seed', 'app:1', 'app:2', 'app:4'] },
      );
    });
  }

  for (const [what, failing] of [
    ['the previous version runs again', [atStart(3, 'crashes')]],
    ['the same release has failed before', [1, 2].map(() => atStart(3, 'drops-column-and-crashes'))],
  ] as const) {
    it(`is only asked about a restore, and not in the last line, if ${what}`, async () => {
      const { exits, said, web } = await story([atStart(2), ...failing, ADVISED_RESTORE, atStart(4)]);
      assert.match(said(-3), /Did the new version damage data\?.* --restore shop_data Fix the cause/);
      assert.deepEqual([exits.slice(-3), web], [[1, 0, 0], ['app:4']]);
    });
  }

  it('is also offered the snapshot from before its first failure, if the old task has kept serving', async () => {
    const compose = (version: number) => `services:
  db: { image: "store:1", restart: always, volumes: ["data:/data"] }
  web:
    image: app:${version === 3 ? '3-drops-column-and-crashes' : version}
    command: [migrate-and-serve]
    restart: always
    healthcheck: { test: [CMD, "true"] }
    ports: ["80"]
volumes: { data: }`;
    const shop = await createShop({ compose });
    assert.doesNotMatch((await shop.run('deploy shop')).text, /--backup/);
    const { text } = await shop.run('deploy shop');
    await shop.prepare(/everswarm (rollback .* --backup .*)/.exec(text)?.[1] ?? assert.fail(text));
    assert.deepEqual(shop.world.swarm.serving('shop_web'), ['app:2']);
  });

  for (const flags of ['--no-rollback', '--rollback']) {
    it(`is first offered its own snapshot, long after a failure that has left a worker changed ${flags}`, async () => {
      const earlier = { ...atStart(3, 'crashes', '--no-rollback'), pause: 1200 };
      const failing = atStart(4, 'drops-column-and-crashes', flags);
      const { said, dataOf } = await story([atStart(2), earlier, failing, ADVISED_RESTORE]);
      assert.match(said(-2), /first command uses a snapshot from \d+ s ago.* second command .* from 2\d min ago/);
      assert.match(said(-2), /--restore shop_data --backup snap-00000003 everswarm rollback shop --restore shop_data$/);
      assert.ok(dataOf().work.includes('app:3-crashes'), 'the writes between the two releases are lost');
    });
  }

  it('still gets the older snapshot from a plain `--restore` after two failures', async () => {
    const { said } = await story([
      atStart(2),
      atStart(3, 'crashes', '--no-rollback'),
      atStart(4, 'drops-column-and-crashes', '--no-rollback'),
      RESTORE,
    ]);
    assert.match(said(-1), /shop_data returns to snap-00000002, from before release 3/);
  });

  it('keeps all data with the corrected release that is advised first', async () => {
    const { web, dataOf } = await story([atStart(2, 'drops-column-and-crashes'), atStart(3)]);
    assert.deepEqual([web, dataOf().work], [['app:3'], ['seed', 'app:1', 'app:2-drops-column-and-crashes', 'app:3']]);
  });
});

describe('routine snapshots beside that of a migration', () => {
  it('are listed by a restore, but are not its default', async () => {
    const { said } = await story([atStart(2), deploy(3), `${RESTORE} --to 1`]);
    assert.match(
      said(-1),
      /returns to snap-00000002, from before release 3 .* --backup snap-00000001 before release 2/,
    );
  });

  it("don't distract a rollback's advice from a database's new image", async () => {
    const compose = (version: number) => `services:
  db: { image: "nginx:${version === 3 ? 2 : 1}", restart: always, volumes: ["data:/data"] }
  cache: { image: "store:1", restart: always, volumes: ["cache:/data"] }
  web: { image: "nginx:${Math.min(version, 2)}", restart: always, depends_on: [cache] }
volumes: { data: , cache: }`;
    const shop = await createShop({ compose });
    await shop.prepare('deploy shop');
    assert.match((await shop.run('rollback shop --to 1')).text, /--restore shop_data/);
  });

  it('leave room for it while EBS is slow', async () => {
    const releases = [2, 3, 4, 5, 6].map((number) => ({ ...atStart(number), pause: 15 }));
    const { said } = await story([...releases, deploy(7)], { snapshotDuration: HOUR });
    assert.match(said(2), /skips its routine snapshot of shop_data: 2 earlier snapshots are still pending/);
    assert.match(said(-1), /took the snapshot snap-00000003/);
  });

  it('only delay it, if the migration follows within 15 s', async () => {
    const { said } = await story([atStart(2, undefined, '--no-wait'), deploy(3)], { snapshotDuration: HOUR });
    assert.match(said(-1), /waiting up to .* took the snapshot snap-00000002/);
    assert.doesNotMatch(said(-1), /without a snapshot/);
  });
});

it("a routine snapshot doesn't wait for the flush of a slow machine", async () => {
  const compose = (version: number) => `services:
  db: { image: "store:1", restart: always, volumes: ["data:/data"] }
  web: { image: "nginx:${version}", restart: always }
volumes: { data: }`;
  const shop = await createShop({ compose });
  const { exit, text } = await shop.run('deploy shop', { delay: () => 8 });
  assert.match(text, /note: a disk was not flushed within 3 s/);
  assert.deepEqual([exit, shop.world.disks.snapshots.length], [0, 2]);
});

describe('the restore that is advised after a migration', () => {
  for (const [what, hasStep, steps] of [
    ['a failed release step', true, [deploy({ number: 2, flaw: 'migration-fails' })]],
    ['a failed undo', false, [deploy({ number: 2, flaw: 'migration-damages' }, '--rollback --timeout 70s')]],
    ["a rollback's plan", false, [deploy(2), 'rollback shop']],
  ] as const) {
    it(`leaves data on which the next release runs: ${what}`, async () => {
      const { exits, web, dataOf } = await story([...steps, ADVISED_RESTORE, deploy(3)], { hasStep });
      assert.deepEqual(
        { exits: exits.slice(-2), web, work: dataOf().work },
        { exits: [0, 0], web: ['app:3'], work: ['seed', 'app:1', 'app:3'] },
      );
    });
  }
});

describe('a release that has started nothing', () => {
  it('offers no restore, nor does the next rollback, and it works when it is repeated', async () => {
    const shop = await createShop();
    const failed = await shop.run('deploy shop', { denied: 'StartSession' });
    assert.match(failed.text, /took the snapshot.*No service was changed/s);
    assert.doesNotMatch(failed.text + (await shop.run('rollback shop')).text, /--restore/);
    await shop.prepare('deploy shop');
    assert.deepEqual(shop.world.swarm.serving('shop_web'), ['nginx:3']);
  });

  it('offers no restore if another command removes its release step while the step waits for a machine', async () => {
    const waiting = deploy(2, '', { fault: { kind: 'stalled', after: 3 }, overlap: 15 });
    const { exits, said, dataOf } = await story([waiting, RESTORE], { hasStep: true });
    assert.deepEqual({ exits, work: dataOf().work }, { exits: [1, 0], work: ['seed', 'app:1'] });
    assert.match(said(0), /the task is pending.* can't run \.\/migrate/);
    assert.doesNotMatch(said(0), /--restore|started the release step/);
  });

  it("doesn't become the snapshot of the restore that is advised for a later image", async () => {
    const compose = (version: number) => `services:
  db: { image: "store:1", restart: always, volumes: ["data:/data"] }
  web:
    image: app:${version === 4 ? '4-crashes' : version}
    restart: always
    ${version === 3 ? 'deploy: { labels: { everswarm.release: up } }' : ''}
volumes: { data: }`;
    const shop = await createShop({ compose });
    await shop.run('deploy shop', { denied: 'StartSession' });
    shop.files.set('compose.yaml', compose(4));
    assert.match((await shop.run('deploy shop --no-rollback')).text, /--restore shop_data --backup snap-00000003/);
  });

  const NO_ROOM = 'deploy: { placement: { constraints: [node.labels.room==yes] } }';
  const AFTER_MIGRATION = 'depends_on: { migrate: { condition: service_completed_successfully } }';
  for (const [what, services] of [
    ['a new image', `web: { image: "nginx:3", restart: always, ${NO_ROOM} }`],
    ['a migration', `web: { image: "nginx:3", ${AFTER_MIGRATION} }\n  migrate: { image: "nginx:3", ${NO_ROOM} }`],
  ]) {
    for (const flag of ['--rollback', '--no-rollback']) {
      it(`offers no restore if ${what} finds no machine, with ${flag}`, async () => {
        const compose = (version: number) => `services:
  db: { image: "store:1", restart: always, volumes: ["data:/data"] }
  ${version === 3 ? services : 'web: { image: "nginx:1", restart: always }'}
volumes: { data: }`;
        const shop = await createShop({ compose });
        const { exit, text } = await shop.run(`deploy shop --timeout 30s ${flag}`);
        assert.notEqual(exit, 0);
        assert.equal(shop.world.disks.snapshots.length, 1, text);
        assert.doesNotMatch(text, /--restore/);
      });
    }
  }
});
