import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'node:test';

const ROOT = join(import.meta.dirname, '..');
const EXPORTED_TYPE = /^export (?:abstract )?(?:interface|type|class) (\w+)/gm;

it('each exported type of lib has a name of its own', () => {
  const types = globSync('lib/**/*.ts', { cwd: ROOT }).flatMap((file) => {
    const text = readFileSync(join(ROOT, file), 'utf8');
    return [...text.matchAll(EXPORTED_TYPE)].map(([, name]) => ({ name, file }));
  });
  assert.ok(types.length > 1000);
  const shared = [...Map.groupBy(types, ({ name }) => name).values()].filter((namesakes) => namesakes.length > 1);
  assert.deepEqual(shared, [], 'Name each type after what it holds, such as ReleaseRecord.');
});
