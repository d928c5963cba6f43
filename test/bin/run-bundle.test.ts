import assert from 'node:assert/strict';
import {
  chmodSync,
  chownSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { run } from '../support/command.ts';

const LAUNCHER = `import { runBundle } from '${import.meta.resolve('../../bin/run-bundle.ts')}';
const [file, folder, milliseconds] = process.argv.slice(1);
performance.now = () => Number(milliseconds);
await runBundle(file, folder);`;

/** A package whose program prints a word. With an argument, it first runs a large function. */
class Installation implements Disposable {
  readonly #home = mkdtempSync(join(tmpdir(), 'everswarm-bundle-'));
  readonly #file = join(this.#home, 'main.js');
  readonly folder = join(this.#home, 'cache', 'everswarm');

  constructor() {
    this.install('zebra');
  }

  install(word: string): void {
    const large = `function large(a) { ${'a = String(a);'.repeat(200)} }`;
    const work = `if (process.argv[4]) large(1); await require('node:timers/promises').setTimeout(1);`;
    writeFileSync(this.#file, `(async function (require) { ${large} ${work} console.log('${word}'); })`);
  }

  async run({ milliseconds = 0, words = [] as string[] } = {}): Promise<string> {
    const all = ['--input-type=module', '--eval', LAUNCHER, this.#file, this.folder, `${milliseconds}`, ...words];
    const { code, stdout, stderr } = await run(process.execPath, all, { cwd: this.#home });
    assert.deepEqual([code, stderr], [0, '']);
    return stdout.trim();
  }

  /** The only file with compiled code. */
  get kept(): string {
    const [name = '', ...others] = readdirSync(this.folder);
    assert.deepEqual(others, []);
    return join(this.folder, name);
  }

  [Symbol.dispose](): void {
    rmSync(this.#home, { recursive: true });
  }
}

describe('the compiled code of the command line', () => {
  it('is private, and grows only after a long command that has run further functions', async () => {
    using own = new Installation();
    await own.run();
    const first = statSync(own.kept);
    assert.deepEqual([statSync(own.folder).mode & 0o777, first.mode & 0o777], [0o700, 0o600]);
    await own.run({ milliseconds: 5_000 });
    await own.run({ words: ['large'] });
    assert.equal(statSync(own.kept).ino, first.ino);
    await own.run({ milliseconds: 5_000, words: ['large'] });
    assert.ok(statSync(own.kept).size > first.size);
  });

  it('gives way to a new version of the same length', async () => {
    using own = new Installation();
    await own.run();
    const before = readFileSync(own.kept);
    own.install('camel');
    assert.equal(await own.run(), 'camel');
    assert.notDeepEqual(readFileSync(own.kept), before);
  });

  const DAMAGES: Readonly<Record<string, (bytes: Buffer) => Buffer>> = {
    'is empty': () => Buffer.alloc(0),
    'is cut off': (bytes) => bytes.subarray(0, -10),
    'has other bytes': (bytes) => bytes.fill('w', bytes.indexOf('zebra'), bytes.indexOf('zebra') + 1),
  };
  for (const [what, damage] of Object.entries(DAMAGES)) {
    it(`is replaced if it ${what}`, async () => {
      using own = new Installation();
      await own.run();
      const damaged = damage(readFileSync(own.kept));
      writeFileSync(own.kept, damaged);
      assert.equal(await own.run(), 'zebra');
      assert.notDeepEqual(readFileSync(own.kept), damaged);
    });
  }

  it('is replaced if another user can have written it', async () => {
    using own = new Installation();
    await own.run();
    const shares = [() => chmodSync(own.kept, 0o620), () => chmodSync(own.kept, 0o602)];
    if (process.getuid?.() === 0) shares.push(() => chownSync(own.kept, 1, 1));
    for (const share of shares) {
      share();
      await own.run();
      const { uid, mode } = statSync(own.kept);
      assert.deepEqual([uid, mode & 0o777], [process.getuid?.(), 0o600]);
    }
  });

  it('stops no command if it has no place, and leaves no draft', async () => {
    using own = new Installation();
    await own.run();
    const { kept } = own;
    rmSync(kept);
    mkdirSync(kept);
    assert.deepEqual([await own.run(), own.kept], ['zebra', kept]);
    rmSync(own.folder, { recursive: true });
    writeFileSync(own.folder, '');
    assert.equal(await own.run(), 'zebra');
  });

  it('is never mixed up between commands that end at once', async () => {
    using own = new Installation();
    assert.deepEqual(await Promise.all([own.run(), own.run(), own.run()]), ['zebra', 'zebra', 'zebra']);
    const { ino } = statSync(own.kept);
    await own.run();
    assert.equal(statSync(own.kept).ino, ino);
  });
});
