import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { readOriginMarks, readProjectCommit } from '../../../../../lib/cli/system/ask-git.ts';
import { compareMarks, nameOfGitRemote, readMarks } from '../../../../../lib/services/compose/read/origin.ts';
import { createGitProject } from '../../../../support/git-project.ts';

const PROJECTS = `
project() {
  mkdir -p $1/docker $1/other/docker; echo $1 > $1/docker/a; echo $1 > $1/other/docker/a
  git -C $1 init -q; git -C $1 remote add origin $2; git -C $1 add -A
  for message in first second; do
    git -C $1 -c user.name=a -c user.email=a@example.com commit -q --allow-empty -m $message
  done
}
project shop https://me:secret@example.com/team/shop.git
project blog https://example.com/team/blog.git
project namesake https://example.com/rival/shop.git
git clone -q shop colleague
git clone -q shop fork; git -C fork remote set-url origin git@example.com:ann/my-shop.git
git clone -q --depth 1 file://$PWD/shop local-ci
git clone -q --depth 1 file://$PWD/shop ci; git -C ci remote set-url origin ssh://git@alias:22/team/Shop
git clone -q --depth 1 file://$PWD/blog blog-ci; git -C blog-ci remote set-url origin https://example.com/team/blog
mkdir -p plain/docker copy/docker`;

describe('the marks of a project', () => {
  it('tell its clones from other projects, and have no password', async () => {
    await using folder = await mkdtempDisposable(join(tmpdir(), 'everswarm-origin-'));
    execFileSync('sh', ['-ec', PROJECTS], { cwd: folder.path });
    const of = (name: string) => readOriginMarks(join(folder.path, name, 'docker'));
    const shop = await of('shop');
    assert.doesNotMatch(JSON.stringify(shop), /secret|example/);
    for (const name of ['colleague', 'fork', 'local-ci', 'ci', 'plain']) {
      assert.deepEqual(
        [compareMarks(shop, await of(name)), compareMarks(await of(name), shop)],
        ['same', 'same'],
        name,
      );
    }
    for (const name of ['blog', 'blog-ci', 'namesake', 'shop/other'])
      assert.equal(compareMarks(shop, await of(name)), 'other', name);
    assert.equal(compareMarks(await of('plain'), await of('copy')), 'moved');
  });

  it('come from Git if .gitignore lists only what may be tracked, but not in an ignored folder', async () => {
    using shop = createGitProject({ '.gitignore': '*\n!*.yaml\n', 'compose.yaml': 'shop', 'ignored/compose.yaml': '' });
    using blog = createGitProject({ '.gitignore': '*\n!*.yaml\n', 'compose.yaml': 'blog' });
    const marks = await readOriginMarks(shop.linux.folder);
    assert.equal(compareMarks(marks, await readOriginMarks(shop.windows.folder)), 'same');
    assert.equal(compareMarks(marks, await readOriginMarks(blog.linux.folder)), 'other');
    assert.match(`${await readProjectCommit(shop.linux.folder)}`, /^[0-9a-f]{7}$/);

    const ignored = join(shop.linux.folder, 'ignored');
    assert.deepEqual(
      [(await readOriginMarks(ignored)).roots, await readProjectCommit(ignored)],
      [undefined, undefined],
    );
  });

  it('never have a part of the login in an address', async () => {
    const word = fc.stringMatching(/^[a-z]{1,8}$/);
    await fc.assert(
      fc.property(word, fc.array(word, { minLength: 1, maxLength: 3 }), (secret, path) => {
        assert.equal(
          nameOfGitRemote(`https://me:0${secret}@example.com/${path.join('/')}.git`),
          path.slice(-2).join('/'),
        );
      }),
    );
  });

  it('are read from any label without an error', async () => {
    await fc.assert(fc.property(fc.oneof(fc.string(), fc.json()), (text) => readMarks(text)?.path !== null));
    assert.equal(readMarks('{"path":1}'), undefined);
  });
});
