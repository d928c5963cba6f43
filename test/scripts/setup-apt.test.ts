import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { withoutPrograms } from '../support/computer.ts';
import { writeFiles } from '../templates/everswarm/resources/python.ts';

const ROOT = join(import.meta.dirname, '../..');
const SET_UP = "(await import('./scripts/setup/install.mjs')).install('lab')";
const ASK_LAB = "console.log((await import('./lab/machines/real/requirements.ts')).findUnmetNeed())";

/** Debian 13 has no Java 17, and the container forbids namespaces. */
const CONTAINER = {
  unshare: 'exit 1',
  'apt-cache': '[ "$2" = default-jre-headless ] && echo "  Candidate: 2:1.21-76" || echo "  Candidate: (none)"',
  'apt-get': 'echo Unpacking; case "$*" in install*default-jre-headless) /bin/cp "$HOME/new-java" "$HOME/java"; esac',
  'new-java': `echo 'openjdk version "21.0.8"' >&2`,
};

const asRoot = (code: string) => ['--input-type=module', '--eval', `process.getuid = () => 0; ${code}`];

/** Runs code as root on a computer that has only these programs. */
async function runOn(programs: Record<string, string>, code: string, env = {}) {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'everswarm-setup-'));
  const scripts = Object.entries(programs).map(([name, script]) => [name, `#!/bin/sh\n${script}\n`]);
  await writeFiles(folder.path, Object.fromEntries(scripts));
  return spawnSync(process.execPath, asRoot(code), {
    cwd: ROOT,
    encoding: 'utf8',
    env: { PATH: folder.path, HOME: folder.path, ...env },
  });
}

const skip = process.platform === 'linux' ? withoutPrograms('apt-get', 'flock') : 'needs Linux';

describe('root in a container without privileges', { skip }, () => {
  const offline = { ...CONTAINER, 'apt-get': 'echo "E: Failed to fetch" >&2; exit 100' };

  it("gets the Java that its system offers, nothing for real machines, and none of apt's output", async () => {
    const { status, stdout, stderr } = await runOn(CONTAINER, SET_UP);
    assert.deepEqual([status, stderr], [0, '']);
    assert.match(stdout, /^setup: apt-get install default-jre-headless \([^)]+\)\n$/);
  });

  it('gets its packages in two set-ups at once, although apt refuses to run twice', async () => {
    const exclusive = `/bin/mkdir "$HOME/lock" || exit 100; /bin/sleep 0.5; ${CONTAINER['apt-get']}; /bin/rmdir "$HOME/lock"`;
    const words = JSON.stringify(asRoot(SET_UP));
    const start = `(await import('node:child_process')).spawn(process.execPath, ${words}, { stdio: 'inherit' });`;
    const { stdout, stderr } = await runOn({ ...CONTAINER, 'apt-get': exclusive }, start.repeat(2));
    assert.equal(stderr, '');
    assert.match(stdout, /apt-get install default-jre-headless/);
  });

  it('sees why apt fails, and continues like an ordinary user', async () => {
    const { status, stderr } = await runOn(offline, SET_UP);
    assert.equal(status, 0);
    assert.match(stderr, /E: Failed to fetch.*these packages are missing: openjdk/s);
  });

  it("is told why real machines can't run", async () => {
    assert.match((await runOn(CONTAINER, ASK_LAB)).stdout, /^the right to create namespaces/);
  });

  it('fails instead if it must not fall back', async () => {
    for (const code of [SET_UP, ASK_LAB]) {
      const { status, stderr } = await runOn(offline, code, { EVERSWARM_NO_FALLBACK: '1' });
      assert.equal(status, 1);
      assert.match(stderr, /packages are missing|real machines need the right/);
    }
  });
});
