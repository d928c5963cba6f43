import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { cpSync, readdirSync, readFileSync, renameSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { exportedVariables } from '../../lab/cli/environment.ts';
import { DEFAULT_DOCKER } from '../../lab/machines/image/recipe.ts';
import { unfitHost } from '../lab/machines/unfit-host.ts';
import { packedPackage } from '../package/packed.ts';
import { run } from '../support/command.ts';
import { createGitProject } from '../support/git-project.ts';
import { startWindows, unfitForWine } from '../support/wine.ts';
import { deployedCluster } from './deployed-cluster.ts';
import { IDLE } from './stack-commands.ts';

const SPEC = `cluster: demo
network: { cidr: 10.42.0.0/16 }
groups:
  managers: { flavor: swarm-manager, allocation: { logicalIds: [10.42.0.10] } }
`;
const FILES = {
  'compose.yaml': `name: shop
services:
  web: { ${IDLE}, volumes: ["./my conf:/conf:ro"], secrets: [pin, fixed] }
secrets:
  pin: { file: ./pin.txt }
  fixed: { file: ./pin.txt, name: "\${FIXED:-fixed}" }
`,
  'pin.txt': '1234\n',
  'my conf/site.conf': 'a\nb\n',
  'my conf/run.sh': '#!/bin/sh\necho runs\n',
};
/** `init` ignores fewer files if Git tracks them, and this Windows has no Git to ask. */
const WITHOUT_GIT = { GIT_DIR: 'missing' };
const PROGRAM = '../package/dist/bin/everswarm.js';

describe('the package on Windows', { skip: (await unfitHost()) || unfitForWine() }, () => {
  const { get } = deployedCluster('windows', DEFAULT_DOCKER, SPEC);
  let windows: Awaited<ReturnType<typeof startWindows>>;
  const at = (...path: string[]) => join(windows.folder, ...path);

  /** Runs Node.js in a copy of the project. Only the copy `windows` gets Node.js for Windows. */
  async function node(copy: string, line: string, more = {}): Promise<string> {
    const env = { ...exportedVariables(get().lab.endpoint), AWS_EC2_METADATA_DISABLED: 'true', ...more };
    const options = { cwd: at(copy), env };
    const words = line.split(' ');
    const { code, stdout, stderr } = await (copy === 'windows'
      ? windows.node(words, options)
      : run(process.execPath, words, options));
    assert.equal(code, 0, stdout + stderr);
    return stdout + stderr;
  }
  const assertSameFile = (path: string) =>
    assert.ok(readFileSync(at('windows', path)).equals(readFileSync(at('linux', path))), path);

  before(async () => {
    windows = await startWindows();
    await run('tar', ['xzf', (await packedPackage()).tarball], { cwd: windows.folder });
    symlinkSync(join(import.meta.dirname, '..', '..', 'node_modules'), at('node_modules'));
    using project = createGitProject(FILES);
    for (const copy of ['linux', 'windows']) cpSync(project.linux.folder, at(copy), { recursive: true });
    cpSync(project.windows.folder, at('crlf'), { recursive: true });
  });
  after(() => windows?.stop());

  it('writes the same files with `init`', async () => {
    for (const copy of ['linux', 'windows'])
      await node(
        copy,
        `${PROGRAM} init --yes --email none --plain-http --no-install --name demo --machines 1`,
        WITHOUT_GIT,
      );
    for (const path of [
      'swarm.yaml',
      'cdk.json',
      'package.json',
      ...readdirSync(at('linux', '.everswarm')).map((file) => `.everswarm/${file}`),
      '.gitignore',
      '.gitattributes',
      '.dockerignore',
    ])
      assertSameFile(path);
  });

  it("starts the project's own copy without npm", async () => {
    assert.match(await node('windows', '.everswarm/run.mjs docs quorum-lost'), /^quorum-lost/);
  });

  it('prints the same `config`', async () => {
    const print = async (copy: string) => (await node(copy, `${PROGRAM} config`)).replace(/^ +file: .*/gm, '');
    for (const copy of ['windows', 'crlf']) assert.equal(await print(copy), await print('linux'));
  });

  it('synthesises the same template', async () => {
    for (const copy of ['linux', 'windows'])
      await node(copy, '../package/dist/bin/installed-app.js', { CDK_OUTDIR: 'cdk.out', CDK_VALIDATION: 'false' });
    assertSameFile('cdk.out/Everswarm-demo.template.json');
  });

  it('prints a long page of the manual without a pager', async () => {
    writeFileSync(at('terminal.cjs'), 'Object.assign(process.stdout, { isTTY: true, rows: 30, columns: 120 })');
    assert.match(
      await node('windows', `-r ../terminal.cjs ${PROGRAM} docs secrets`, { PAGER: '' }),
      /everswarm secrets set/,
    );
  });

  it('changes nothing that Linux has deployed', async () => {
    await node('linux', `${PROGRAM} deploy --yes`);
    for (const copy of ['windows', 'crlf']) assert.match(await node(copy, `${PROGRAM} deploy`), /nothing to change/);
  });

  it('passes every byte of a file through a container', async () => {
    const bytes = randomBytes(50_000);
    writeFileSync(at('windows', 'sent'), bytes);
    for (const command of ['exec', 'run']) {
      await node('windows', `${PROGRAM} ${command} --stdin sent --stdout ${command}.dump web cat`);
      assert.ok(readFileSync(at('windows', `${command}.dump`)).equals(bytes));
    }
  });

  it("keeps Windows' line ends that run already, and replaces a broken script as the plan says", async () => {
    const deploy = (copy: string, option = '') => node(copy, `${PROGRAM} deploy old --yes${option}`, { FIXED: 'old' });
    // Without Git, the files are sent as version 0.3.0 sent them.
    renameSync(at('crlf', '.git'), at('git'));
    await deploy('crlf');
    renameSync(at('git'), at('crlf', '.git'));
    // Only --verbose repeats the note of the last release.
    for (const said of [await deploy('crlf'), await deploy('linux', ' --verbose')]) {
      assert.match(said, /nothing to change/);
      assert.match(said, /run\.sh.*To replace such a file/);
    }
    writeFileSync(at('crlf', 'my conf', 'run.sh'), '# a comment\r\n', { flag: 'a' });
    await deploy('crlf');
    assert.equal(await node('linux', `${PROGRAM} exec --stdin pin.txt old_web /conf/run.sh`), 'runs\n');
  });
});
