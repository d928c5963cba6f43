import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'node:test';
import { countCommitsBehind, readProjectCommit } from '../../../../../lib/cli/system/ask-git.ts';
import { warnOfOlderCommit } from '../../../../../lib/services/plan/checks/older-commit.ts';
import { KEPT } from '../../../../../lib/services/swarm/answers.ts';
import { CREATED_AT } from '../../samples.ts';

it('a plan warns only of a checkout that is behind the running commit', async (test) => {
  const folder = await mkdtemp(join(tmpdir(), 'everswarm-commits-'));
  test.after(() => rm(folder, { recursive: true }));
  const settings = ['user.name=Ada', 'user.email=ada@example.com', 'commit.gpgsign=false'].flatMap((one) => [
    '-c',
    one,
  ]);
  const git = (line: string) => execFileSync('git', [...settings, ...line.split(' ')], { cwd: folder, stdio: 'pipe' });
  const warningsWith = async (running: string) => {
    const about = {
      number: 4,
      id: 'a',
      by: 'ada',
      commit: running,
      changes: [],
      hasSpecs: true,
      isSame: false,
      migrations: [],
    };
    const Labels = { 'everswarm.kept': 'good', 'everswarm.kept.about': JSON.stringify(about) };
    const kept = [KEPT.parse({ Name: 'kept-4', at: CREATED_AT, Labels })];
    const commit = await readProjectCommit(folder);
    return (
      await warnOfOlderCommit({ kept }, { commit, countCommitsBehind: (other) => countCommitsBehind(folder, other) })
    ).join();
  };
  git('init');
  for (const message of ['a', 'b', 'c']) git(`commit --allow-empty -m ${message}`);
  const newest = (await readProjectCommit(folder)) ?? assert.fail();
  assert.equal(await warningsWith(newest), '');
  git('checkout HEAD~2');
  assert.match(await warningsWith(`${newest}+`), new RegExp(`is 2 commits behind ${newest}, which release 4`));
  assert.equal(await warningsWith('0123abc'), '');
  git('commit --allow-empty -m branch');
  assert.equal(await warningsWith(newest), '');
});
