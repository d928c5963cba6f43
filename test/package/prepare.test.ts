import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'node:test';

const ROOT = join(import.meta.dirname, '../..');

test('the package.json in Git has the script that builds an installation from Git', () => {
  // The file itself proves nothing, because each `npm pack` of another test removes the script and puts it back.
  const staged = execFileSync('git', ['show', ':./package.json'], { cwd: ROOT, encoding: 'utf8' });
  assert.equal(
    JSON.parse(staged).scripts.prepare,
    'node scripts/prepare.mjs',
    'A failed `npm pack` leaves package.json without the script "prepare". Run: npm run postpack && git add package.json',
  );
});
