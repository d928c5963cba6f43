import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'node:test';
import { pathToFileURL } from 'node:url';
import { countCommitsBehind, listAncestors, readProjectCommit } from '../../../../../lib/cli/system/ask-git.ts';
import { findOlderCommit } from '../../../../../lib/services/plan/checks/older-commit.ts';
import { KEPT, type ReleaseRecord } from '../../../../../lib/services/swarm/answers.ts';
import { CREATED_AT } from '../../samples.ts';

it('finds a checkout that is behind the running commit, even if its Git lacks that commit', async (test) => {
  const top = await mkdtemp(join(tmpdir(), 'everswarm-commits-'));
  test.after(() => rm(top, { recursive: true }));
  const settings = ['user.name=Ada', 'user.email=ada@example.com', 'commit.gpgsign=false'].flatMap((one) => [
    '-c',
    one,
  ]);
  const git = (line: string) => execFileSync('git', [...settings, ...line.split(' ')], { cwd: top, stdio: 'pipe' });
  const kept: ReleaseRecord[] = [];
  async function release(clone: string) {
    const [commit, ancestors] = await Promise.all([
      readProjectCommit(join(top, clone)),
      listAncestors(join(top, clone)),
    ]);
    const number = kept.length + 1;
    const about = {
      number,
      id: 'a',
      by: 'ada',
      commit,
      ancestors,
      changes: [],
      hasSpecs: true,
      isSame: false,
      migrations: [],
    };
    const Labels = { 'everswarm.kept': 'good', 'everswarm.kept.about': JSON.stringify(about) };
    kept.unshift(KEPT.parse({ Name: `kept-${number}`, at: CREATED_AT, Labels }));
  }
  async function judge(clone: string) {
    const folder = join(top, clone);
    const commit = await readProjectCommit(folder);
    const older = await findOlderCommit(kept, {
      commit,
      countCommitsBehind: (other) => countCommitsBehind(folder, other),
    });
    return older && (older.behind ?? 'behind');
  }
  git('init main');
  for (const name of ['a', 'b', 'c']) {
    git(`-C main commit --allow-empty -m ${name}`);
    git(`clone --depth 1 ${pathToFileURL(join(top, 'main'))} ci-${name}`);
    await release(`ci-${name}`);
  }
  assert.deepEqual(await Promise.all(['ci-a', 'ci-b', 'ci-c', 'main'].map(judge)), [
    'behind',
    'behind',
    undefined,
    undefined,
  ]);
  git('-C main checkout HEAD~2');
  assert.equal(await judge('main'), 2);
  for (const clone of ['main', 'ci-a']) {
    git(`-C ${clone} commit --allow-empty -m branch`);
    assert.equal(await judge(clone), undefined);
  }
});
