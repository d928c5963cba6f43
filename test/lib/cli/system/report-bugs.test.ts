import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { it } from 'node:test';

const MODULE = import.meta.resolve('../../../../lib/cli/system/report-bugs.ts');

it('prints stray errors without a stack trace, and ends only for an exception', () => {
  const program = `(await import('${MODULE}')).reportStrayErrors();
    Promise.reject(new TypeError('first'));
    setTimeout(() => { setTimeout(console.log, 0, 'continues'); throw new Error('second'); });`;
  const { status, stdout, stderr } = spawnSync(process.execPath, ['--input-type=module'], { input: program });
  assert.match(`${stderr}`, /^error: unexpected TypeError: first\n.*\nerror: unexpected Error: second\n.*\n$/);
  assert.deepEqual([status, `${stdout}`], [1, '']);
});
