import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { MachineLost } from '../../../services/release/managers.ts';
import { createShopWorld } from './shop-world.ts';

const FAILS = { 1: 'running', 2: 'failed' } as const;

/** A stack whose releases 1 and 2 have the images `web:1` and `web:2`. */
async function createShop() {
  const it = await createShopWorld('services:\n  web: { image: nginx }\n');
  const release = (image: string, ...words: string[]) => {
    it.giveImage('web', image);
    return it.deploy(...words);
  };
  for (const image of ['web:1', 'web:2']) assert.equal((await release(image)).exit, 0);
  const run = async (...words: string[]) => {
    const ended = await it.runFor(3_600_000, ...words);
    return { ...ended, text: [...ended.out, ...ended.notes].join('\n') };
  };
  return {
    ...{ ...it, release, run },
    image: () => it.service('web').spec.TaskTemplate?.ContainerSpec?.Image,
    async states() {
      const all: { state: string }[] = JSON.parse((await run('releases', '-o', 'json')).out.join(''));
      return all.map(({ state }) => state);
    },
    /** Another person begins the next release. @returns a function that ends it */
    lock() {
      const [newest] = it.releases.of('shop');
      const number = it.releases.of('shop').length + 1;
      const about = JSON.stringify({
        number,
        id: 'x',
        by: 'bob@ci',
        changes: [],
        hasSpecs: false,
        isSame: true,
        migrations: [],
      });
      const own = { stack: 'shop', name: 'other', after: newest?.Name, force: true, drop: [] };
      it.releases.answer({ action: 'begin', ...own, about, data: it.releases.of('shop').at(-1)?.Data });
      return () => it.releases.answer({ action: 'end', ...own, end: 'good' });
    },
  };
}

describe('a second deployment of a stack', () => {
  it('says for whom it waits, and plans again', async () => {
    const shop = await createShop();
    void shop.clock.sleep(60_000).then(shop.lock());
    const before = shop.actions().length;
    const { exit, notes } = await shop.release('web:3');
    assert.equal(exit, 0);
    assert.match(notes[0] ?? '', /^Waiting until release 3 of shop by bob@ci has ended/);
    const actions = shop
      .actions()
      .slice(before)
      .filter((action) => action !== 'previous' && action !== 'look');
    assert.deepEqual(actions.slice(0, 4), ['plan', 'plan', 'begin', 'apply']);
  });

  it('gives up after its timeout, and changes nothing', async () => {
    const shop = await createShop();
    shop.lock();
    const { exit, text } = await shop.release('web:3', '--timeout', '30s', '--rollback');
    assert.deepEqual([exit, shop.image()], [3, 'web:2']);
    assert.match(text, /error: release 3 of shop by bob@ci is still under way/);
  });

  for (const image of ['web:3', 'web:2']) {
    it(`does not exit with 0 if another release overtakes it, and undoes nothing (${image})`, async () => {
      const shop = await createShop();
      shop.hooks.onState = () => {
        if (shop.releases.of('shop')[0]?.Name !== 'other') shop.lock();
        return { tasks: [] };
      };
      const { exit, text } = await shop.release(image, '--rollback');
      assert.deepEqual([exit, shop.image()], [1, image]);
      assert.match(text, /error: release \d, by bob@ci, has taken shop over/);
    });
  }
});

describe('the end of a release', () => {
  it('stays a success if its answer is lost, and the next release begins at once', async () => {
    const shop = await createShop();
    const answer = shop.releases.answer.bind(shop.releases);
    shop.releases.answer = (request) => {
      const answered = answer(request);
      if (request.action !== 'end') return answered;
      shop.releases.answer = answer;
      shop.lock();
      throw new MachineLost();
    };
    const { exit, text } = await shop.release('web:3');
    assert.deepEqual([exit, (await shop.states())[1]], [0, 'succeeded'], text);
  });
});

describe('a release whose leader dies just before it takes the lock', () => {
  const NO_LEADER = { refused: 'The swarm does not have a leader' };

  /** The manager dies at the first such request, and the others have no leader for some seconds. */
  async function createHeadless(at: string, seconds = 15) {
    const shop = await createShop();
    const answer = shop.releases.answer.bind(shop.releases);
    let electedAt: number | undefined;
    const before = shop.actions().length;
    shop.releases.answer = (request) => {
      if (request.action === at && electedAt === undefined) {
        // The command needs 30 s to notice it.
        electedAt = shop.clock.monotonic() + (30 + seconds) * 1000;
        throw new MachineLost();
      }
      if (shop.clock.monotonic() < (electedAt ?? 0)) return NO_LEADER;
      // Locks have expired by then.
      return { ...answer({ ...request, force: true }), isBusy: false };
    };
    const steps = () => {
      const all = shop.actions().slice(before);
      const first = all.includes('apply') ? all.slice(0, all.indexOf('apply') + 1) : all;
      const own = first.filter((action) => ['plan', 'begin', 'apply'].includes(action));
      return own.filter((action, index) => action !== 'begin' || own[index - 1] !== 'begin');
    };
    return { ...shop, steps };
  }

  it('waits for the election, and plans again on the new manager', async () => {
    const shop = await createHeadless('begin');
    const { exit, text } = await shop.release('web:3');
    assert.deepEqual([exit, shop.image(), shop.steps()], [0, 'web:3', ['plan', 'begin', 'plan', 'apply']], text);
  });

  it('does the same as a rollback', async () => {
    const shop = await createHeadless('begin');
    const { exit, text } = await shop.run('rollback', 'shop', '--yes');
    assert.deepEqual([exit, shop.image(), shop.steps()], [0, 'web:1', ['plan', 'begin', 'plan', 'apply']], text);
  });

  it('also plans again if the leader dies while it checks the lock of a killed command', async () => {
    const shop = await createHeadless('previous');
    shop.lock();
    const { exit, text } = await shop.release('web:3');
    assert.deepEqual([exit, shop.steps()], [0, ['plan', 'begin', 'plan', 'apply']], text);
  });

  it('gives up and changes nothing if no leader comes', async () => {
    const shop = await createHeadless('begin', 3_000);
    const { exit, text } = await shop.release('web:3');
    assert.deepEqual([exit, shop.image(), shop.steps()], [1, 'web:2', ['plan', 'begin']]);
    assert.match(text, /does not have a leader/);
  });
});

describe('the releases of a stack', () => {
  it('say who has changed what, and `services` names the newest', async () => {
    const shop = await createShop();
    const { text } = await shop.run('releases', 'shop');
    assert.match(
      text,
      /^shop\n {2}2 {2}succeeded {2}\S+, by ana@laptop\n {5}web: image web:2\n {2}1 .*\n {5}web: added\n.* --to 1$/,
    );
    assert.match((await shop.run('services')).text, /\nshop runs release 2: \d+ s ago, by ana@laptop$/);
    assert.match((await shop.run('releases', 'shops')).text, /Did you mean shop/);
  });

  it('are the last ten, and a rollback reaches the oldest, and returns from there', async () => {
    const shop = await createShop();
    for (let number = 3; number <= 12; number++) await shop.release(`web:${number}`);
    assert.equal((await shop.states()).length, 10);
    assert.equal((await shop.run('rollback', 'shop', '--to', '3', '--yes')).exit, 0);
    assert.equal(shop.image(), 'web:3');
    assert.match((await shop.run('rollback', 'shop', '--yes')).text, /nothing to change/);
    await shop.run('rollback', 'shop', '--to', '12', '--yes');
    assert.equal(shop.image(), 'web:12');
    assert.match((await shop.run('releases')).text, /rollback to release 12; web: image web:12/);
  });

  it('refuse a return to a failed or unknown one, and name the good ones', async () => {
    const shop = await createShop();
    shop.lives['web'] = FAILS;
    await shop.release('web:3', '--timeout', '20s');
    const failed = await shop.run('rollback', 'shop', '--to', '3');
    assert.equal(failed.exit, 1);
    assert.match(failed.text, /release 3: it did not succeed\n +The good ones are: 2, 1\./);
    assert.equal((await shop.run('rollback', 'shop', '--to', '9')).exit, 2);
    assert.equal((await shop.run('rollback', 'shop', '--to', 'last')).exit, 2);
  });

  it('let a rollback take the lock, with a warning', async () => {
    const shop = await createShop();
    shop.lock();
    const { exit, text } = await shop.run('rollback', 'shop', '--yes');
    assert.deepEqual([exit, shop.image()], [0, 'web:1']);
    assert.match(text, /warning: release 3 of shop by bob@ci is under way; this stops its command/);
    assert.deepEqual(await shop.states(), ['succeeded', 'abandoned', 'succeeded', 'succeeded']);
  });
});

describe('deploy --rollback', () => {
  it('undoes its own failed release, and still fails', async () => {
    const shop = await createShop();
    shop.lives['web'] = FAILS;
    shop.hooks.onState = () => void delete shop.lives['web'];
    const { exit, out } = await shop.release('web:3', '--rollback', '--timeout', '20s', '-o', 'json');
    assert.deepEqual([exit, shop.image()], [1, 'web:2']);
    const { release, rollback } = JSON.parse(out.join(''));
    assert.deepEqual([release, rollback.release, rollback.succeeded], [3, 4, true]);
    assert.deepEqual(await shop.states(), ['succeeded', 'failed', 'succeeded', 'succeeded']);
  });

  it('keeps a release that is only slow', async () => {
    const shop = await createShop();
    shop.lives['web'] = { 0: 'starting' };
    shop.hooks.onState = () => void delete shop.lives['web'];
    const { exit } = await shop.release('web:3', '--rollback', '--timeout', '20s');
    assert.deepEqual([exit, shop.image()], [3, 'web:3']);
    assert.deepEqual(await shop.states(), ['timed out', 'succeeded', 'succeeded']);
  });

  it('leaves the good release alone if the file is refused, or if it has changed nothing', async () => {
    const shop = await createShop();
    shop.hooks.onState = () => ({ tasks: [] });
    assert.equal((await shop.release('web:2', '--rollback', '--timeout', '20s')).exit, 3);
    for (const path of ['compose.yaml', `${process.cwd()}/compose.yaml`]) shop.files.set(path, 'services: [');
    assert.equal((await shop.deploy('--rollback')).exit, 2);
    assert.equal(shop.image(), 'web:2');
  });
});
