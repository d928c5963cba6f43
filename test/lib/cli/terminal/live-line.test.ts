import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { withLiveLine } from '../../../../lib/cli/live-world.ts';
import { LiveLine } from '../../../../lib/cli/terminal/live-line.ts';
import { createCliWorld } from '../world.ts';

async function watched(options: { readonly columns?: number } = { columns: 40 }) {
  const cli = await createCliWorld(undefined, { ...options, isWatched: true });
  const notes: string[] = [];
  const terminal = { ...cli.world.terminal, note: (line: string) => void notes.push((cli.live.shown ?? '') + line) };
  const line = new LiveLine(terminal, cli.clock);
  const pass = async (milliseconds: number) => {
    let isOver = false;
    void cli.clock.sleep(milliseconds).then(() => {
      isOver = true;
    });
    await cli.clock.run(() => isOver, milliseconds + 1);
    return cli.live.shown;
  };
  return { cli, terminal, line, notes, pass };
}

describe('the live line', () => {
  it('appears in any command that waits, and is gone before its result', async () => {
    const cli = await createCliWorld(undefined, { columns: 80, isWatched: true });
    const quick = await cli.runFor(60_000, 'cluster', 'history');
    assert.deepEqual(cli.live.all, []);
    const { connect } = cli.world;
    const slow: typeof connect = (place) => cli.clock.sleep(1_900).then(() => connect(place));
    Object.assign(cli.world, { connect: slow });
    assert.deepEqual(await cli.runFor(60_000, 'cluster', 'history'), quick);
    assert.deepEqual([cli.live.all, cli.live.shown], [['· connecting to AWS '], undefined]);
  });

  it('has one line with a clock, and no escape sequence of its step', async () => {
    const { line, pass } = await watched();
    assert.equal(await pass(2_100), '· working  2 s');
    line.step('web:\u001b[2J\nwaiting for something long');
    assert.match((await pass(1_000)) ?? '', /^· web:[ -~\ufffd]{17}… {2}3 s$/);
    line.end();
  });

  it('prints a step in full, once, if it is cut and lasts', async () => {
    const { line, notes, pass } = await watched();
    line.step('db: the controller is paused; resume it');
    await pass(20_000);
    assert.deepEqual(notes, []);
    await pass(100_000);
    assert.deepEqual(notes, ['db: the controller is paused; resume it']);
    line.end();
  });

  it('stays away from a question, and does not count its time', async () => {
    const { cli, terminal, line, pass } = await watched();
    terminal.ask = () => cli.clock.sleep(60_000).then(() => 'y');
    await pass(3_000);
    const answer = line.terminal.ask('Deploy? ');
    assert.equal(await pass(59_000), undefined);
    assert.equal(await pass(3_100), '· working  5 s');
    assert.equal(await answer, 'y');
    line.end();
  });

  it('leaves the terminal to a pager, a shell, a full screen and the reader of a pipe', async () => {
    const { cli, line, pass } = await watched();
    const later = () => cli.clock.sleep(5_000);
    const slow = { ...cli.world, page: () => later().then(() => true), execute: () => later().then(() => 0) };
    const world = withLiveLine(slow, line);
    for (const start of [() => world.page([]), () => world.execute('sh', [])]) {
      void start();
      assert.equal(await pass(4_000), undefined);
      assert.notEqual(await pass(3_000), undefined);
    }
    world.terminal.write('screen');
    assert.equal(await pass(5_000), undefined);

    const piped = await watched({});
    assert.notEqual(await piped.pass(2_000), undefined);
    piped.line.terminal.out('result');
    assert.equal(await piped.pass(5_000), undefined);
  });
});
