import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { EventRecord } from '../../../../../lib/aws/store/events.ts';
import { createCliWorld, type TestCli } from '../../world.ts';

const event = (at: number, name: string): EventRecord => ({
  at,
  kind: 'action',
  name,
  subject: 'demo',
  reason: 'a test',
  fence: 1,
});

async function logged(names: readonly string[]): Promise<TestCli> {
  const it = await createCliWorld();
  const now = it.clock.now();
  await it.store.log(names.map((name, index) => event(now - (names.length - index) * 60_000, name)));
  return it;
}

const namesIn = (lines: readonly string[]) => lines.map((line) => / (\w+) demo: a test$/.exec(line)?.[1]);

describe('everswarm events', () => {
  it('shows the newest events in order, limited by --limit and --since', async () => {
    const it = await logged(['a', 'b', 'c', 'd']);
    assert.deepEqual(namesIn((await it.run('events')).out), ['a', 'b', 'c', 'd']);
    assert.deepEqual(namesIn((await it.run('events', '-n', '2')).out), ['c', 'd']);
    assert.deepEqual(namesIn((await it.run('events', '--since', '3m')).out), ['b', 'c', 'd']);
    const [first] = JSON.parse((await it.run('events', '-o', 'json')).out.join('\n'));
    assert.deepEqual([first.name, first.at], ['a', new Date(it.clock.now() - 240_000).toISOString()]);
  });

  it('follows new events until it is interrupted, and prints each once, even several of one millisecond', async () => {
    const it = await logged(['a', 'b']);
    const running = it.runFor(20_000, 'events', '--follow', '-n', '1');
    await it.clock.sleep(2_000);
    const at = it.clock.now();
    await it.store.log([event(at, 'c'), event(at, 'd')]);
    await it.clock.sleep(4_000);
    await it.store.log([event(at, 'e')]);
    const { exit, out } = await running;
    assert.equal(exit, 0);
    assert.deepEqual(namesIn(out), ['b', 'c', 'd', 'e']);
  });

  it('shows the same trouble once, where it came last, but each thing that a person did', async () => {
    const it = await logged([]);
    const error = (at: number, name: string): EventRecord => ({ ...event(at, name), kind: 'error' });
    const at = (minutes: number) => it.clock.now() - minutes * 60_000;
    await it.store.log([event(at(9), 'a'), error(at(8), 'X'), event(at(7), 'a'), error(at(6), 'Y'), error(at(5), 'X')]);
    const titles = (await it.run('events')).out.map((line) => /^\S+ +\S (.*): a test$/.exec(line)?.[1]);
    assert.deepEqual(titles, ['a demo', 'a demo', 'error Y demo', 'error X demo (2 times in 3 min)']);
  });

  const step = (at: number, name: string): EventRecord => ({ ...event(at, name), subject: 'volume db' });

  it('folds steps into one line, which counts once for --limit; --all and -o json have each', async () => {
    const it = await logged(['a']);
    await it.store.log(['createDisk', 'linkDisks', 'labelDisks'].map((name) => step(it.clock.now(), name)));
    const { out, notes } = await it.run('events', '-n', '2');
    assert.match(out.join('\n'), /^.* · a demo: a test\n.* ✓ volume db has a new disk \(3 steps\)$/);
    assert.deepEqual(notes, ['`everswarm cluster events --all` shows the steps.']);
    assert.equal((await it.run('events', '--all')).out.length, 4);
    assert.equal(JSON.parse((await it.run('events', '-o', 'json')).out.join('')).length, 4);
  });

  it('follows a piece of work with one line when it begins, and one when it is done', async () => {
    const it = await logged([]);
    const running = it.runFor(20_000, 'events', '--follow');
    for (const name of ['createDisk', 'attachDisk', 'linkDisks', 'labelDisks']) {
      await it.clock.sleep(3_000);
      await it.store.log([step(it.clock.now(), name)]);
    }
    assert.deepEqual(
      (await running).out.map((line) => line.slice(line.indexOf('  ') + 2)),
      ['… creating a disk for volume db', '✓ volume db has a new disk (4 steps in 9 s)'],
    );
  });

  it('prints one line of JSON for each event with --follow -o json', async () => {
    const it = await logged(['a', 'b']);
    const { out } = await it.runFor(5_000, 'events', '--follow', '-o', 'json');
    assert.deepEqual(
      out.map((line) => JSON.parse(line).name),
      ['a', 'b'],
    );
  });

  it('appear in the description of their machine, but not of one with a similar address', async () => {
    const it = await createCliWorld();
    const about = (subject: string): EventRecord => ({ ...event(it.clock.now(), 'seen'), subject });
    await it.store.log([about('10.42.1.10'), about('10.42.1.1'), about('10.42.1.100')]);
    const { out } = await it.run('describe', '10.42.1.10', '-o', 'json');
    const { events } = JSON.parse(out.join('\n'));
    assert.deepEqual(
      events.map(({ subject }: EventRecord) => subject),
      ['10.42.1.10'],
    );
  });
});
