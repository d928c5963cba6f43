import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Frame } from '../../../../../lib/services/swarm/terminal/frames.ts';
import type { MachineTerminal } from '../../../../../lib/services/swarm/terminal/open-terminal.ts';
import { type OperatorStreams, passStreams } from '../../../../../lib/services/swarm/terminal/streams.ts';

const MEGABYTE = 2 ** 20;
const pause = () => new Promise((resolve) => setTimeout(resolve, 5));

/** A machine that says these frames, one after the other, and records what it gets. */
function machine(says: () => AsyncGenerator<Frame, never>) {
  const got: Frame[] = [];
  const frames = says();
  const terminal: MachineTerminal = {
    instanceId: 'i-1',
    send: async (kind, content = '') => {
      got.push({ kind, content: Buffer.from(Buffer.isBuffer(content) ? content : String(content)) });
    },
    receive: async () => (await frames.next()).value,
    close: () => {},
  };
  const bytesOf = (kind: string) =>
    got.reduce((sum, frame) => sum + (frame.kind === kind ? frame.content.length : 0), 0);
  return { terminal, got, bytesOf };
}

const streams = (own: Partial<OperatorStreams>): OperatorStreams => ({
  input: undefined,
  isTerminal: false,
  size: () => ({ rows: 24, columns: 80 }),
  onResize: () => () => {},
  onInterrupt: () => () => {},
  write: async () => {},
  ...own,
});

const frame = (kind: string, content: string): Frame => ({ kind, content: Buffer.from(content) });

describe('the streams of a command', () => {
  it('hold back input that the command does not read', async () => {
    const before: number[] = [];
    const { terminal, got, bytesOf } = machine(async function* () {
      while (bytesOf('I') < 262_144) await pause();
      await pause();
      before.push(bytesOf('I'));
      yield frame('C', '100000');
      while (bytesOf('I') < 262_144 + 90_000) await pause();
      yield frame('C', `${MEGABYTE}`);
      while (got.at(-1)?.kind !== 'E') await pause();
      yield frame('Z', '{"code":4}');
      throw new Error('the command has ended');
    });
    const input = (async function* () {
      for (let part = 0; part < 16; part++) yield Buffer.alloc(MEGABYTE / 16);
    })();
    assert.equal(await passStreams(terminal, streams({ input })), 4);
    assert.deepEqual([before, bytesOf('I')], [[262_144], MEGABYTE]);
  });

  it('fail if the input can not be read, and do not tell the command that it is complete', async () => {
    const closed = Promise.withResolvers<never>();
    const { terminal, got } = machine(async function* () {
      yield frame('C', '1');
      return await closed.promise;
    });
    const input = (async function* () {
      yield Buffer.from('a');
      throw new Error('EIO: i/o error, read');
    })();
    const passing = passStreams({ ...terminal, close: () => closed.reject(new Error('closed')) }, streams({ input }));
    await assert.rejects(passing, { code: 'SessionLost', message: /can't read the input: EIO/ });
    assert.deepEqual(
      got.map(({ kind }) => kind),
      ['I'],
    );
  });

  it('let the command continue only when its output is written', async () => {
    let written = 0;
    const { terminal, got } = machine(async function* () {
      yield frame('O', 'abc');
      yield frame('X', 'de');
      yield frame('Z', '{"code":0}');
      throw new Error('the command has ended');
    });
    const write: OperatorStreams['write'] = async (_to, bytes) => {
      assert.equal(got.length, written);
      await pause();
      written += 1;
      assert.ok(bytes.length > 0);
    };
    assert.equal(await passStreams(terminal, streams({ write })), 0);
    assert.deepEqual(
      got.map(({ kind, content }) => `${kind}${content}`),
      ['C3', 'C2'],
    );
  });
});
