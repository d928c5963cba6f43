import assert from 'node:assert/strict';
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { openProjectFolder } from '../../lib/cli/init/folder.ts';
import { detectProjectLayout, planCdkFiles } from '../../lib/cli/init/project-files.ts';
import { run } from '../support/command.ts';

for (const hasPackages of [true, false]) {
  test(`commands and the CDK work in a fresh clone ${hasPackages ? 'with' : 'without'} a package.json`, async (t) => {
    const work = openProjectFolder(mkdtempSync(join(tmpdir(), 'everswarm-clone-')));
    t.after(() => rmSync(work.path, { recursive: true, force: true }));
    const [project, clone] = [openProjectFolder(join(work.path, 'shop')), join(work.path, 'my clone')];
    const env = { npm_config_offline: 'true', npm_config_cache: join(work.path, 'cache'), NODE_ENV: 'production' };
    async function succeed(cwd: string, program: string, ...words: string[]) {
      const ended = await run(program, words, { cwd, env });
      assert.equal(ended.code, 0, ended.stderr);
      return ended;
    }
    /** Gives the project a small package in Everswarm's place, and pulls that into the clone. */
    async function update(version: number): Promise<void> {
      const layout = detectProjectLayout(project.read);
      const copy = `.everswarm/everswarm-${version}.tgz`;
      const source = `file:${copy.slice(layout.home.length)}`;
      for (const { path, after } of planCdkFiles(project.read, layout, { source, versions: {} })) {
        project.write(path, after.replace(/"aws-cdk": "",?/, ''));
      }
      work.write('package/package.json', '{ "name": "everswarm", "version": "0.1.0" }');
      work.write('package/dist/bin/everswarm.js', `console.log('${version}', ...process.argv.slice(2))`);
      work.write('package/dist/bin/installed-app.js', `console.log('app ${version}')`);
      await succeed(work.path, 'tar', 'czf', join(project.path, copy), 'package');
      await succeed(join(project.path, layout.home), 'npm', 'install', '--package-lock-only', '--no-audit');
      cpSync(project.path, clone, { recursive: true });
    }
    const deploy = () => succeed(clone, process.execPath, '.everswarm/run.mjs', 'deploy', '--yes');

    if (hasPackages) project.write('package.json', '{ "name": "shop" }');
    await update(1);
    assert.equal((await deploy()).stdout, '1 deploy --yes\n');
    assert.equal((await deploy()).stderr, '', 'it installs only once');

    // The CDK gives the command in cdk.json to a shell. This is the first command of every rescue.
    const synthesise = () => succeed(clone, 'sh', '-c', JSON.parse(project.read('cdk.json') ?? '').app);
    rmSync(join(clone, detectProjectLayout(project.read).home, 'node_modules'), { recursive: true });
    assert.equal((await synthesise()).stdout, 'app 1\n');
    assert.equal(detectProjectLayout(project.read).home, hasPackages ? '.everswarm/' : '');
    if (!hasPackages) return;
    await update(2);
    assert.equal((await deploy()).stdout, '2 deploy --yes\n');
  });
}

test('an update gives the cdk.json of 0.2.0 the launcher, and leaves a command of the user alone', () => {
  const appAfter = (app: string, source: string) => {
    const files: Readonly<Record<string, string>> = {
      'cdk.json': JSON.stringify({ app }),
      'package.json': '{ "devDependencies": { "everswarm": "file:old.tgz" } }',
      '.everswarm/run.mjs': 'await import(program);',
    };
    const read = (path: string) => files[path];
    const [settings] = planCdkFiles(read, detectProjectLayout(read), { source, versions: {} });
    return JSON.parse(settings?.after ?? '').app;
  };
  const installed = 'node_modules/everswarm/dist/bin/installed-app.js';
  assert.equal(appAfter(`node ${installed}`, 'file:new.tgz'), `node .everswarm/run.mjs --cdk-app ${installed}`);
  assert.equal(appAfter(`node ${installed}`, 'file:old.tgz'), `node ${installed}`);
  assert.equal(appAfter('npx tsx .everswarm/app.ts', 'file:new.tgz'), 'npx tsx .everswarm/app.ts');
});
