import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';

const SCRIPT = join(import.meta.dirname, '../../scripts/format.ts');

/** A repository whose branch `main` has three badly formatted files. */
function createRepository(test: TestContext) {
  const cwd = mkdtempSync(join(tmpdir(), 'everswarm-format-'));
  test.after(() => rmSync(cwd, { recursive: true }));
  const run = (program: string, ...words: string[]) => execFileSync(program, words, { cwd, stdio: 'pipe' });
  const write = (file: string, text = 'run(  1)') => writeFileSync(join(cwd, file), text);
  const commit = () => {
    run('git', 'add', '--all');
    run('git', '-c', 'user.name=Test', '-c', 'user.email=test@example.com', 'commit', '--no-gpg-sign', '-m', 'Add');
  };
  /** Returns the files that are well formatted afterwards. */
  const format = (...words: string[]) => {
    run(process.execPath, SCRIPT, ...words);
    const files = globSync('*.ts', { cwd }).sort();
    return files.filter((file) => readFileSync(join(cwd, file), 'utf8') === 'run(1);\n');
  };
  run('git', 'init', '--initial-branch=main');
  for (const file of ['a.ts', 'b.ts', 'c.ts']) write(file);
  commit();
  return { run, write, commit, format };
}

describe('npm run format', () => {
  it("formats edited and new files and those of the branch's commits, and no others", (test) => {
    const { run, write, commit, format } = createRepository(test);
    run('git', 'switch', '--create', 'topic');
    write('committed.ts');
    commit();
    write('a.ts', 'run(1  )');
    write('-new file.ts');
    run('git', 'rm', 'b.ts');
    assert.deepEqual(format(), ['-new file.ts', 'a.ts', 'committed.ts']);
  });

  it("formats the files of commits on main that aren't pushed yet", (test) => {
    const { run, write, commit, format } = createRepository(test);
    run('git', 'branch', 'pushed');
    run('git', 'branch', '--set-upstream-to=pushed');
    write('committed.ts');
    commit();
    assert.deepEqual(format(), ['committed.ts']);
  });

  it('formats unchanged files only if they are named, or if the settings have changed', (test) => {
    const { write, format } = createRepository(test);
    assert.deepEqual(format(), []);
    assert.deepEqual(format('b.ts'), ['b.ts']);
    write('biome.json', '{}');
    assert.deepEqual(format(), ['a.ts', 'b.ts', 'c.ts']);
  });

  it("fails for a syntax error, but not for a kind of file that Biome doesn't know", (test) => {
    const { write, format } = createRepository(test);
    write('program.py');
    assert.deepEqual(format(), []);
    write('a.ts', 'run(');
    assert.throws(() => format(), { status: 1 });
  });
});
