import assert from 'node:assert/strict';
import { type ChildProcess, type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { createServer as createHttpServer } from 'node:http';
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { buffer } from 'node:stream/consumers';
import { after, before, describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { programMachine } from './program-machine.ts';

const PROGRAM = fileURLToPath(new URL('./forward-program.ts', import.meta.url));
const portOf = (server: Server) => (server.address() as AddressInfo).port;
const linesOf = (input: NodeJS.ReadableStream) => createInterface({ input })[Symbol.asyncIterator]();

/** The container is a process of this computer, so it has the ports of this test. Each test continues from the last. */
describe('everswarm forward, with the program of a machine', () => {
  const resources = new AsyncDisposableStack();
  const echo = createServer({ allowHalfOpen: true }, (socket) => socket.on('error', () => {}).pipe(socket));
  const other = createServer();
  let container: ChildProcess;
  let program: ChildProcessWithoutNullStreams;
  let notes: AsyncIterator<string>;
  const local: number[] = [];
  const open = (which: number) => connect({ host: '127.0.0.1', port: local[which] ?? 0, allowHalfOpen: true });
  const echoed = (data: Buffer) => buffer(open(0).end(data));
  const nextNote = async () => (await notes.next()).value;
  const openOther = async (): Promise<[Socket, Socket]> => {
    const here = open(1);
    return [here, (await once(other, 'connection'))[0]];
  };

  before(async () => {
    const folder = await mkdtemp(join(tmpdir(), 'everswarm-forward-'));
    resources.defer(() => rm(folder, { recursive: true }));
    container = spawn('sleep', ['600']);
    const engine = createHttpServer((_, response) => response.end(JSON.stringify({ State: { Pid: container.pid } })));
    await once(engine.listen(join(folder, 'engine')), 'listening');
    for (const server of [echo, other]) await once(server.listen(0, '127.0.0.1'), 'listening');
    const env = await programMachine(resources, join(folder, 'engine'));
    program = spawn(process.execPath, [PROGRAM, `${portOf(echo)}`, `${portOf(other)}`], { env });
    resources.defer(() => {
      for (const one of [container, program]) one.kill('SIGKILL');
      for (const server of [engine, echo, other]) server.close();
    });
    notes = linesOf(program.stderr);
    assert.equal(await nextNote(), 'Only this computer can connect. Ctrl-C ends it.');
    const lines = linesOf(program.stdout);
    for (const _ of [echo, other])
      local.push(Number(/^127\.0\.0\.1:(\d+) → shop_db:\d+$/.exec((await lines.next()).value ?? '')?.[1]));
  });
  after(() => resources.disposeAsync());

  it('passes many connections at once, each whole, also after the end of its input', async () => {
    const sent = [0, 1, 700_000, ...Array.from({ length: 20 }, () => 2_000)].map((size) => randomBytes(size));
    const got = await Promise.all(sent.map(echoed));
    assert.ok(got.every((data, index) => data.equals(sent[index] ?? Buffer.alloc(1))));
  });

  it('serves others while one program reads nothing', async () => {
    const [here, there] = await openOther();
    there.on('error', () => {}).pause();
    here.write(randomBytes(400_000));
    assert.equal(String(await echoed(Buffer.from('hello'))), 'hello');
    here.resetAndDestroy();
    await once(there.resume(), 'end').catch(() => {});
    there.destroy();
  });

  it('breaks a connection off if the container does', async () => {
    const [here, there] = await openOther();
    there.resetAndDestroy();
    await assert.rejects(buffer(here), { code: 'ECONNRESET' });
  });

  it('says that nothing listens, and continues', async () => {
    const port = portOf(other);
    other.close();
    await assert.rejects(buffer(open(1)), { code: 'ECONNRESET' });
    assert.match(
      await nextNote(),
      new RegExp(`^can't reach port ${port} of shop_db: nothing listens there\\. The task `),
    );
  });

  it('finds the next task after one has ended', async () => {
    container.kill();
    container = spawn('sleep', ['600']);
    assert.equal(await nextNote(), 'shop_db: its task has ended. The next connection looks for a task again.');
    assert.equal(String(await echoed(Buffer.from('again'))), 'again');
    assert.equal(await nextNote(), 'shop_db: connected again');
  });

  it('ends with Ctrl-C, also with an open connection', async () => {
    const here = open(0).on('error', () => {});
    here.write('a');
    await once(here, 'data');
    program.kill('SIGINT');
    await once(program, 'exit');
    assert.equal(await nextNote(), undefined);
    here.destroy();
  });
});
