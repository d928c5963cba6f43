import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { createHash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { describe, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { ExecEngine } from './exec-engine.ts';
import { programMachine } from './program-machine.ts';

const PROGRAM = fileURLToPath(new URL('./exec-program.ts', import.meta.url));
const described = (bytes: Buffer) => `${bytes.length} bytes, ${createHash('sha256').update(bytes).digest('hex')}`;

/** A lab whose machine runs the real program on this computer, and a folder. */
async function createWorld(resources: AsyncDisposableStack) {
  const folder = await mkdtemp(join(tmpdir(), 'everswarm-exec-'));
  resources.defer(() => rm(folder, { recursive: true }));
  const socket = join(folder, 'engine');
  const engine = resources.use(await ExecEngine.listen(socket));
  return { folder, engine, env: await programMachine(resources, socket) };
}

/**
 * Runs a line of a shell, which must copy the file `in` to `out` with `exec_in`. The shell's own input ends
 * three seconds after the command in the container, when the agent would have closed the session.
 */
async function copies(
  size: number,
  line: string,
  prepare?: (engine: ExecEngine, folder: string) => void,
): Promise<void> {
  await using resources = new AsyncDisposableStack();
  const { folder, engine, env } = await createWorld(resources);
  prepare?.(engine, folder);
  const data = randomBytes(size);
  await writeFile(join(folder, 'in'), data);
  const script = `exec_in() { "$0" '${PROGRAM}' exec web sh -c "cd '${folder}'; $1; exit 7"; echo "exit $?" >&2; }; ${line}`;
  const shell = spawn('sh', ['-c', script, process.execPath], { cwd: folder, env });
  void engine.ended.then(() => sleep(3_000)).then(() => shell.stdin.end());
  const [errors] = await Promise.all([text(shell.stderr), once(shell, 'exit')]);
  assert.deepEqual([described(await readFile(join(folder, 'out'))), errors], [described(data), 'exit 7\n']);
}

/** Reads nothing until the command has ended, and then reads slowly. */
const LATE_READER = '{ cat <&3; for _ in $(seq 8); do dd bs=16k count=1 2> /dev/null; sleep 0.1; done; cat; } > out';

describe('everswarm exec, with the program of a machine', { concurrency: true }, () => {
  it('passes an empty input and an empty output', () => copies(0, 'exec_in cat < in > out'));

  it('passes a file to a command that reads late, and back', () =>
    copies(1_000_000, 'exec_in "sleep 1; cat" < in > out'));

  it('keeps the output for a reader that begins after the command has ended', () =>
    copies(140_000, `exec 3<&0; exec_in "cat in" < /dev/null | ${LATE_READER}`));

  it('saves the output that the engine would drop after the end of the command', () =>
    copies(1_000_000, `exec 3<&0; exec_in "cat in" < /dev/null | ${LATE_READER}`));

  it('passes what a quiet command writes while the machine asks whether it has ended', () =>
    copies(100, 'exec_in "until [ -e asked ]; do sleep 0.1; done; cat in" < /dev/null > out', (engine, folder) => {
      engine.onQuestion = async () => {
        await writeFile(join(folder, 'asked'), '');
        await engine.ended;
      };
    }));
});
