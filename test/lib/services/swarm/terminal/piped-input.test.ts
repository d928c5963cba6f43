import assert from 'node:assert/strict';
import { PassThrough, Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { describe, it } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { withPipedInput } from '../../../../../lib/services/swarm/terminal/piped-input.ts';
import { NoShellError, type OperatorStreams } from '../../../../../lib/services/swarm/terminal/streams.ts';

type Start = (streams: OperatorStreams) => Promise<number>;

function run(input: AsyncIterable<Buffer>, start: Start, warnings: string[] = []): Promise<number> {
  const streams = {
    input,
    isTerminal: false,
    size: () => ({ rows: 24, columns: 80 }),
    onResize: () => () => {},
    onInterrupt: () => () => {},
    write: async () => {},
  };
  return withPipedInput(streams, start, (warning) => warnings.push(warning));
}

/** A task in an image without a shell. */
function withoutShell(command: () => Promise<number>): Start {
  return ({ input }) => (input === undefined ? command() : Promise.reject(new NoShellError('no shell')));
}

function failing(code: string): Readable {
  return new Readable({
    read() {
      this.destroy(Object.assign(new Error(code), { code }));
    },
  });
}

describe('the piped input of a one-off task', () => {
  it('arrives whole, also if it begins after the task', async () => {
    const late = new PassThrough();
    const code = await run(late, async ({ input }) => {
      late.write('one ');
      await nextTurn();
      late.end('two');
      assert.equal(await text(input ?? assert.fail('no input')), 'one two');
      return 7;
    });
    assert.equal(code, 7);
  });

  it('needs no pipe if it is empty, or closed as by nohup', async () => {
    for (const empty of [Readable.from([]), failing('EBADF')])
      assert.equal(await run(empty, async ({ input }) => (input === undefined ? 0 : 1)), 0);
  });

  it("doesn't look empty if it can't be read", async () => {
    const reading: Start = async ({ input }) => (input === undefined ? 0 : (await text(input)).length);
    await assert.rejects(run(failing('EIO'), reading), { code: 'EIO' });
  });

  it("keeps the command from running if it can't get the content", async () => {
    const start = withoutShell(() => assert.fail('the command ran'));
    await assert.rejects(run(Readable.from([Buffer.from('a row')]), start), NoShellError);
  });

  it('lets the command run without a shell while it is silent, with a warning', async () => {
    const warnings: string[] = [];
    const start = withoutShell(async () => 7);
    assert.equal(await run(new PassThrough(), start, warnings), 7);
    assert.deepEqual(warnings, ['the command gets no input, because the image has no /bin/sh']);
  });

  it('fails if content comes while the command runs without it', async () => {
    const late = new PassThrough();
    const start = withoutShell(async () => {
      late.write('a row');
      await nextTurn();
      return 0;
    });
    await assert.rejects(run(late, start), /ended with exit code 0, but did not get your input/);
  });
});
