import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'node:test';
import { fileURLToPath } from 'node:url';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const PAGE = ['dev/defences.md', 'security.md']
  .map((page) => readFileSync(join(ROOT, 'docs', page), 'utf8'))
  .join('\n');

it('docs/security.md names only tests that exist', () => {
  const named = [...PAGE.matchAll(/`([\w/-]+(?:\.long)?\.test\.ts)`/g)].map(([, path = '']) => path);
  assert.ok(named.length > 15);
  assert.deepEqual(
    named.filter((path) => !existsSync(join(ROOT, 'test', path))),
    [],
  );
});

it('docs/security.md names a test for each claim about a worker or a permission', () => {
  const defended = PAGE.slice(0, PAGE.indexOf('\n## What is not defended'));
  const claims = defended.match(/^- \*\*.*(?:\n {2}.*)*/gm) ?? [];
  assert.ok(claims.length > 10);
  assert.deepEqual(
    claims.filter((claim) => !claim.includes('.test.ts`')),
    [],
  );
});
