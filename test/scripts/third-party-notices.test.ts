import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, it } from 'node:test';
import { openProjectFolder } from '../../lib/cli/init/folder.ts';
import { formatNotices, readBundledPackages } from '../../scripts/third-party-notices.ts';

const { path: root, write } = openProjectFolder(mkdtempSync(join(tmpdir(), 'everswarm-notices-')));
after(() => rmSync(root, { recursive: true }));

/** Installs a package, and returns one of its source files. */
function install(folder: string, manifest: object, files: Record<string, string> = {}): string {
  const name = folder.split('node_modules/').at(-1);
  write(`node_modules/${folder}/package.json`, JSON.stringify({ name, version: '1.0.0', ...manifest }));
  for (const [file, text] of Object.entries(files)) write(`node_modules/${folder}/${file}`, text);
  return `node_modules/${folder}/lib/index.js`;
}

const noticesFor = (...sources: readonly string[]) => formatNotices(readBundledPackages(root, sources));

describe('the notices for bundled packages', () => {
  it('name each version of a package, also inside another package, and print a shared text once', () => {
    const files = { 'LICENSE.md': 'Copyright Ann' };
    const outer = install('@ann/outer', { license: 'MIT' }, files);
    const old = install('@ann/outer/node_modules/inner', { license: 'MIT', version: '0.1.0' }, files);
    const text = noticesFor('lib/own.ts', install('inner', { license: 'MIT' }, files), old, outer, outer);
    const titles = '@ann/outer 1.0.0 (MIT)\ninner 0.1.0 (MIT)\ninner 1.0.0 (MIT)';
    assert.deepEqual(text.split('\n\n').slice(1), [titles, `${'='.repeat(80)}\n${titles}`, 'Copyright Ann\n']);
  });

  it("contain the file NOTICE, as Apache's licence asks", () => {
    const source = install('apache', { license: 'Apache-2.0' }, { LICENSE: 'The licence', NOTICE: 'The notice' });
    assert.match(noticesFor(source), /The licence\n\nThe notice\n$/);
  });

  it('take the copyright from the README of a package without a licence file', () => {
    const source = install('readme', { license: 'MIT' }, { 'README.md': '# A\n\nUnder MIT. Copyright (c) 2025 Bo\n' });
    assert.match(noticesFor(source), /^Copyright \(c\) 2025 Bo$/m);
  });

  it('stop the build at a licence that nobody has read, or whose copyright is missing', () => {
    const copyleft = install('copyleft', { license: 'AGPL-3.0' }, { LICENSE: 'The licence' });
    assert.throws(() => noticesFor(copyleft), /copyleft 1\.0\.0 is bundled, but its licence is "AGPL-3\.0"/);
    assert.throws(() => noticesFor(install('silent', {})), /silent 1\.0\.0 .* its licence is not stated/);
    assert.throws(() => noticesFor(install('bare', { license: 'MIT' })), /bare 1\.0\.0 .* has no licence file/);
  });
});
