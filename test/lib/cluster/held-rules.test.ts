import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { HELD_RULES } from '../../../lib/cluster/held-rules.ts';

const LIB = fileURLToPath(new URL('../../../lib', import.meta.url));

test('the product uses every listed rule, so the runbook explains none that is gone', () => {
  const sources = ['controller/plan', 'cluster', 'services/project/secrets'].flatMap((folder) =>
    readdirSync(join(LIB, folder), { recursive: true, encoding: 'utf8' })
      .filter((name) => name.endsWith('.ts') && name !== 'held-rules.ts')
      .map((name) => readFileSync(join(LIB, folder, name), 'utf8')),
  );
  assert.deepEqual(
    HELD_RULES.filter((rule) => !sources.some((text) => text.includes(`'${rule}'`))),
    [],
  );
  assert.equal(new Set(HELD_RULES).size, HELD_RULES.length);
});
