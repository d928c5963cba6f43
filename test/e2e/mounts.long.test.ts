import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { LIST_MOUNTS, writeProject } from '../../lab/bench/mounts/project.ts';
import { runEverswarm } from '../../lab/cli/run-everswarm.ts';
import { canRunRealMachines } from '../../lab/state.ts';
import { sharedCluster } from './deployed-cluster.ts';

/** It saves by a rename, as Node-RED does, and changes an owner, as Redis does. */
const SAVES = `
services:
  app:
    image: busybox
    stop_grace_period: 0s
    command: >-
      sh -ec 'cd /data; echo saved > new; mv new flows.json; chown -R 999 .; cp theme/style.css at-start; exec sleep 1d'
    volumes: [./data:/data]
`;

describe('mounted files on real engines', { skip: !canRunRealMachines() }, () => {
  const { get, lastTests } = sharedCluster('containers');

  it('arrive with their contents and modes, and update only the service that mounts them', async (context) => {
    const cwd = await mkdtemp(join(tmpdir(), 'everswarm-mounts-'));
    context.after(() => rm(cwd, { recursive: true, force: true }));
    await writeProject(cwd, 20_000);
    const everswarm = (...words: readonly string[]) =>
      runEverswarm(words, { ...get().stage.lab.state, cwd, env: { PWD: cwd } });
    const deployed = await everswarm('deploy', 'mounts', '--yes');
    assert.equal(deployed.code, 0, deployed.stdout + deployed.stderr);

    const line = async (target: string, mode: number, source: string): Promise<string> => {
      const content = await readFile(join(cwd, source));
      return `${target} ${mode} ${content.length} ${createHash('md5').update(content).digest('hex')} -`;
    };
    const expected = await Promise.all([
      line('/etc/site.conf', 644, 'site.conf'),
      line('/seen/large/rows.sql', 644, 'large/rows.sql'),
      line('/usr/sbin/hello', 755, 'scripts/hello'),
      ...['a.conf', 'deep/er/logo.png', 'empty.conf', 'link.conf'].map((name) =>
        line(`/var/spool/${name}`, 644, `conf/${name}`),
      ),
      line('/var/spool/server.key', 600, 'conf/server.key'),
    ]);
    const seen = await everswarm('exec', 'mounts_web', 'sh', '-c', `${LIST_MOUNTS}; /usr/sbin/hello`);
    assert.deepEqual(
      seen.stdout.split('\n').filter((one) => !/\/$|^$/.test(one)),
      [...expected, 'hello'],
    );

    await writeFile(join(cwd, 'conf/a.conf'), 'a new content\n');
    const { stdout, stderr } = await everswarm('deploy', 'mounts');
    assert.match(stdout, /~ web +file \/var\/spool\/a\.conf changed\n/);
    assert.match(stdout, /unchanged: other/);
    assert.doesNotMatch(stdout + stderr, /a new content/);
  });

  it('fill a volume, where a change arrives unless the service has changed the file', async (context) => {
    const cwd = await mkdtemp(join(tmpdir(), 'everswarm-mounts-'));
    context.after(() => rm(cwd, { recursive: true, force: true }));
    const write = (content: string) =>
      Promise.all(['flows.json', 'theme/style.css'].map((name) => writeFile(join(cwd, 'data', name), content)));
    await mkdir(join(cwd, 'data/theme'), { recursive: true });
    await Promise.all([write('one'), writeFile(join(cwd, 'compose.yaml'), SAVES)]);
    for (const words of [
      ['init', '-q'],
      ['add', '.'],
    ])
      execFileSync('git', words, { cwd });
    const everswarm = async (...words: readonly string[]): Promise<string> => {
      const { code, stdout, stderr } = await runEverswarm(words, { ...get().stage.lab.state, cwd, env: { PWD: cwd } });
      assert.equal(code, 0, stdout + stderr);
      return stdout + stderr;
    };
    const seen = () => everswarm('exec', 'saves_app', 'cat', '/data/flows.json', '/data/at-start');
    await everswarm('deploy', 'saves', '--yes');
    assert.match(await everswarm('deploy', 'saves'), /nothing to change/);

    await write('two');
    assert.match(await everswarm('deploy', 'saves', '--yes'), /a service has changed flows\.json in \.\/data/);
    assert.match(await seen(), /saved\ntwo/);
    await everswarm('rollback', 'saves', '--yes');
    assert.match(await seen(), /saved\none/);
    await everswarm('remove', 'saves', '--yes');
    await everswarm('volumes', 'delete', 'saves_folder.data', '--yes');
  });

  lastTests();
});
