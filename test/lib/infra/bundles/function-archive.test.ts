import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { openProjectFolder } from '../../../../lib/cli/init/folder.ts';
import { openFunctionArchive, packFunctions } from '../../../../lib/infra/bundles/function-archive.ts';
import { cachedBundles } from '../../../../lib/infra/bundles/functions.ts';
import { run } from '../../../support/command.ts';

test("an unpacked function's stack trace has our files and lines, and the SDK's names", async (t) => {
  const { path: root, write } = openProjectFolder(mkdtempSync(join(tmpdir(), 'everswarm-functions-')));
  t.after(() => rmSync(root, { recursive: true }));
  write('lib/fail.ts', "export function failToLaunch(): void {\n  throw new Error('no capacity');\n}\n");
  write('node_modules/sdk/index.js', 'export function sendRequest(work) { work(); }');
  write(
    'lambdas/launch/index.ts',
    "import { failToLaunch } from '../../lib/fail.ts';\nimport { sendRequest } from 'sdk';\nsendRequest(failToLaunch);\n",
  );
  write('templates/boot.sh.hbs', '');

  packFunctions(cachedBundles(root), root);
  openFunctionArchive(root)('launch', join(root, 'task'));

  const { stderr } = await run(process.execPath, ['--enable-source-maps', 'task/index.mjs'], { cwd: root });
  assert.match(
    stderr,
    /at failToLaunch \(.*lib\/fail\.ts:2:9\)\n +at sendRequest \(.*index\.mjs:.*\n.*launch\/index\.ts:3:/,
  );
  assert.ok(existsSync(join(root, 'task/templates/boot.sh.hbs')));
});
