import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { MINUTE, SECOND } from '../../../lib/base/time.ts';
import { runCli } from '../../../lib/cli/run.ts';
import type { ManagerTimeouts } from '../../../lib/operate/manager-timeouts.ts';
import type { Product } from './command.ts';
import { scriptedStory } from './scripts/play.ts';
import { RESTORE } from './scripts/script.ts';
import { deploy, story } from './scripts/stories.ts';
import { simulate } from './simulate.ts';

const LONG = { number: 2, flaw: 'migration-takes-900s' } as const;

describe('a release step that takes longer than the default timeout', () => {
  for (const flags of ['', '--timeout 2h']) {
    it(`is followed by a successful release with ${flags || 'no options'}`, async () => {
      const { exits, web, dataOf } = await story([deploy(LONG, flags)], { hasStep: true });
      const image = `app:2-${LONG.flaw}`;
      assert.deepEqual([exits, web, dataOf().work.at(-1)], [[0], [image], image]);
    });
  }

  it('is ended by an explicit timeout of the same length', async () => {
    const { exits, web, said } = await story([deploy(LONG, '--timeout 10m')], { hasStep: true });
    assert.deepEqual([exits, web], [[3], ['app:1']]);
    assert.match(said(0), /did not end within --timeout/);
  });

  it('leaves the timeout in force for a version that never answers', async () => {
    const broken = deploy({ number: 2, flaw: 'migration-takes-900s-answers-503' }, '--rollback');
    const { exits, web } = await story([broken], { hasStep: true });
    assert.notEqual(exits[0], 0);
    assert.deepEqual(web, ['app:1']);
  });

  it('leaves the command time to wait for a slow manager', async () => {
    let timeouts: ManagerTimeouts | undefined;
    const product: Product = (cli, words) => {
      const connect: typeof cli.connect = (place, given) => {
        timeouts = given;
        return cli.connect(place, given);
      };
      return runCli({ ...cli, connect }, words);
    };
    let timeLeft = 0;
    await simulate(
      (world, ledger) => {
        world.swarm.on('write', ({ name }) => {
          if (name === 'shop_web') timeLeft = timeouts?.left ?? 0;
        });
        return scriptedStory({ steps: [deploy(1), deploy(LONG)], hasStep: true })(world, ledger);
      },
      { product },
    );
    assert.notEqual(timeLeft, 0);
  });
});

describe('a migration that other services wait for', () => {
  const NEARLY_TOO_LONG = { number: 2, flaw: 'migration-takes-570s-slow' } as const;

  it('leaves those services their whole default timeout', async () => {
    const { exits, web } = await story([deploy(NEARLY_TOO_LONG, '--rollback')]);
    assert.deepEqual([exits, web], [[0], [`app:2-${NEARLY_TOO_LONG.flaw}`]]);
  });

  it('shares an explicit timeout with those services', async () => {
    assert.deepEqual((await story([deploy(NEARLY_TOO_LONG, '--no-rollback --timeout 10m')])).exits, [3]);
  });

  it('keeps running after the default timeout, and the repeated command finishes the release', async () => {
    const { exits, dataOf } = await story([deploy(LONG, '--rollback'), 'deploy shop']);
    assert.deepEqual(exits, [3, 0]);
    assert.deepEqual(dataOf().work, ['seed', 'app:1', `app:2-${LONG.flaw}`]);
  });
});

describe('a snapshot that AWS completes just before the timeout of `rollback --restore`', () => {
  const slowSnapshot = { snapshotDuration: 30 * MINUTE + 20 * SECOND };
  const slowStop = [deploy({ number: 2, flaw: 'stops-slowly' }, '', { pause: 60 })];

  it('leaves the rest of the restore its whole default timeout', async () => {
    const { exits, web } = await story([...slowStop, RESTORE], slowSnapshot);
    assert.deepEqual([exits, web], [[0, 0], ['app:1']]);
  });

  it('shares an explicit timeout with the rest of the restore', async () => {
    const { exits, said } = await story([...slowStop, `${RESTORE} --timeout 30m`], slowSnapshot);
    assert.deepEqual(exits, [0, 3]);
    assert.match(said(-1), /The data is not restored yet/);
  });
});
