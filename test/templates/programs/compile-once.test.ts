import assert from 'node:assert/strict';
import { chmod, chown, readdir, readFile, stat, truncate, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { StubMachine } from '../../lib/aws/machine.ts';

const PROGRAM = fileURLToPath(new URL('../../../templates/programs/compile_once.py', import.meta.url));
const keptOn = ({ paths }: StubMachine): string => join(paths.run, 'kept');

/** Runs a program that prints this word. */
async function print(machine: StubMachine, word: string, before = ''): Promise<string> {
  const command = `python3 -IS '${PROGRAM}' '${keptOn(machine)}' '${machine.paths.run}' 3< <(echo 'print("${word}")')`;
  const { code, stdout, stderr } = await machine.run(`umask 077\n${before}\n${command}`);
  assert.deepEqual([code, stderr], [0, '']);
  return stdout.trim();
}

/** The kept code of the program that prints `fresh` prints `saved`. That shows which one runs. */
async function withMarkedCode(): Promise<StubMachine> {
  const machine = await StubMachine.create();
  await print(machine, 'fresh');
  const bytes = await readFile(keptOn(machine));
  bytes.write('saved', bytes.lastIndexOf('fresh'));
  await writeFile(keptOn(machine), bytes);
  return machine;
}

describe('the compiled code of a program', () => {
  it('runs until the source changes', async () => {
    await using machine = await withMarkedCode();
    assert.deepEqual([await print(machine, 'fresh'), await print(machine, 'other')], ['saved', 'other']);
  });

  const FLAWS: Readonly<Record<string, (path: string) => Promise<void>>> = {
    'others may write it': (path) => chmod(path, 0o602),
    'it is cut off': async (path) => truncate(path, (await stat(path)).size - 10),
    'another Python has made it': (path) => writeFile(path, '4', { flag: 'r+' }),
    ...(process.getuid?.() === 0 && { 'another user owns it': (path: string) => chown(path, 1, 1) }),
  };
  for (const [flaw, cause] of Object.entries(FLAWS)) {
    it(`does not run if ${flaw}`, async () => {
      await using machine = await withMarkedCode();
      await cause(keptOn(machine));
      assert.equal(await print(machine, 'fresh'), 'fresh');
    });
  }

  it('leaves no file if it finds no room', async () => {
    await using machine = await StubMachine.create();
    assert.equal(await print(machine, 'fresh', 'ulimit -f 0'), 'fresh');
    assert.deepEqual(await readdir(machine.paths.run), []);
  });

  it('is never mixed up between commands of two versions that run at once', async () => {
    await using machine = await StubMachine.create();
    const words = ['old', 'new', 'old', 'new', 'old', 'new'];
    assert.deepEqual(await Promise.all(words.map((word) => print(machine, word))), words);
    assert.deepEqual(await readdir(machine.paths.run), ['kept']);
  });
});
