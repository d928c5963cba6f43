import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync, globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { BENCHMARKS } from '../../../lab/bench/benchmarks.ts';

const ROOT = join(import.meta.dirname, '../../..');
const bench = (...words: string[]) =>
  spawnSync(process.execPath, [join(ROOT, 'lab/bench/main.ts'), ...words], { encoding: 'utf8' });

describe('npm run bench', () => {
  it('gives a benchmark the words after its name', () => {
    const { status, stdout } = bench('outage', '--help');
    assert.equal(status, 0);
    assert.match(stdout, /^Usage: npm run bench -- outage /);
  });

  it('refuses an unknown name, and lists the known ones', () => {
    const { status, stderr } = bench('volume');
    assert.equal(status, 2);
    assert.match(stderr, /no benchmark "volume".*\nvolumes /s);
  });

  it('refuses an unknown option in one line, and says where the known ones are', () => {
    const { status, stderr } = bench('deploy', '--round');
    assert.equal(status, 2);
    assert.match(stderr, /^Unknown option '--round'.* lab\/bench\/deploy\/main\.ts\.\n$/);
  });

  it('refuses an unknown fault before it starts a lab, and lists the known ones', () => {
    const { status, stderr } = bench('verify', '--fault', 'docker');
    assert.equal(status, 2);
    assert.match(stderr, /no fault "docker".*\ndocker-fails /s);
  });

  it('has a program for each name, also for those in the docs and the npm scripts', () => {
    const named = globSync(['docs/**/*.md', 'package.json'], { cwd: ROOT })
      .flatMap((file) => [...readFileSync(join(ROOT, file), 'utf8').matchAll(/ bench -- ([a-z-]+)/g)])
      .map(([, name = '']) => name);
    assert.ok(named.length > 0);
    for (const name of [...BENCHMARKS.keys(), ...named]) {
      const [program] = BENCHMARKS.get(name) ?? assert.fail(`There is no benchmark ${name}.`);
      assert.ok(existsSync(join(ROOT, 'lab/bench', program)), program);
    }
  });
});
