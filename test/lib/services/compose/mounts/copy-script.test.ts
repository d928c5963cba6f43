import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import * as fs from 'node:fs';
import { tmpdir, userInfo } from 'node:os';
import { dirname, join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { COPY_SCRIPT } from '../../../../../lib/services/compose/mounts/writable/script.ts';

type Files = Readonly<Record<string, string>>;

function scene(context: TestContext) {
  const root = fs.mkdtempSync(join(tmpdir(), 'everswarm-copy-'));
  context.after(() => fs.rmSync(root, { recursive: true }));
  const [project, volume, outside] = [join(root, 'project'), join(root, 'volume'), join(root, 'outside')];
  for (const folder of [volume, outside]) fs.mkdirSync(folder);
  const write = (folder: string, files: Files): void => {
    for (const [name, content] of Object.entries(files)) {
      fs.mkdirSync(dirname(join(folder, name)), { recursive: true });
      fs.writeFileSync(join(folder, name), content);
    }
  };
  const read = (folder: string): Files => {
    const names = fs.readdirSync(folder, { recursive: true, encoding: 'utf8' });
    const files = names.filter((name) => name !== '.everswarm-files' && fs.lstatSync(join(folder, name)).isFile());
    return Object.fromEntries(files.map((name) => [name, fs.readFileSync(join(folder, name), 'utf8')]));
  };
  let former: Files = {};
  /** @returns the files that stay as a service has made them */
  const deploy = (
    files: Files,
    deleted = Object.keys(former).filter((name) => !(name in files)),
  ): readonly string[] => {
    former = files;
    fs.rmSync(project, { recursive: true, force: true });
    write(project, files);
    const { uid, gid } = userInfo();
    const words = ['-c', COPY_SCRIPT, 'copy', project, volume, `${uid}:${gid}`, '777', ...deleted];
    return execFileSync('sh', words, { encoding: 'utf8' }).match(/(?<=^kept ).*/gm) ?? [];
  };
  return { volume, outside, write, read, deploy };
}

describe('the step that copies files into a volume', { skip: process.platform !== 'linux' }, () => {
  it('adds, changes and removes files with any name', (context) => {
    const { volume, read, deploy } = scene(context);
    const first = { '-a b/$(x) *\\n.txt': '1', 'gone/deep/b': '1', swap: '1', empty: '' };
    const second = { '-a b/$(x) *\\n.txt': '2', 'swap/c': '2', empty: '' };
    for (const files of [first, second, first]) assert.deepEqual([deploy(files), read(volume)], [[], files]);
    deploy(second);
    assert.equal(fs.existsSync(join(volume, 'gone')), false);
    assert.equal(fs.statSync(join(volume, 'swap')).mode & 0o777, 0o777);
  });

  it('keeps what a service has written, and names a change that does not arrive', (context) => {
    const { volume, write, read, deploy } = scene(context);
    deploy({ changed: '1', removed: '1', same: '1', 'app.db': '1' });
    const own = { changed: 'own', removed: 'own', same: 'own', added: 'own', 'app.db-wal': 'own' };
    write(volume, own);
    const kept = deploy({ changed: '2', same: '1', added: '2', 'app.db': '2' });
    assert.deepEqual(kept.toSorted(), ['added', 'app.db', 'changed', 'removed']);
    assert.deepEqual(read(volume), { ...own, 'app.db': '1' });
  });

  it('deletes only a file that its command names, and that it has copied', (context) => {
    const { volume, write, read, deploy } = scene(context);
    deploy({ a: '1', '*': '1', upload: '1' });
    write(volume, { own: '1' });
    assert.deepEqual([deploy({ a: '1' }, ['*', 'own']), read(volume)], [[], { a: '1', upload: '1', own: '1' }]);
  });

  it('brings a file that a service has deleted back only with a change', (context) => {
    const { volume, read, deploy } = scene(context);
    deploy({ a: '1', b: '1' });
    for (const name of ['a', 'b']) fs.rmSync(join(volume, name));
    assert.deepEqual([deploy({ a: '1', b: '2' }), read(volume)], [[], { b: '2' }]);
  });

  it('fills the empty files that read-only copies have left, but none that a service has emptied', (context) => {
    const { volume, write, read, deploy } = scene(context);
    write(volume, { a: '' });
    assert.deepEqual([deploy({ a: '1' }), read(volume)], [[], { a: '1' }]);
    write(volume, { a: '' });
    assert.deepEqual([deploy({ a: '2' }), read(volume)], [['a'], { a: '' }]);
  });

  it('finishes a run that was cut off before its record', (context) => {
    const { volume, write, read, deploy } = scene(context);
    deploy({ a: '1', b: '1' });
    write(volume, { a: '2', '.everswarm-new': 'half' });
    assert.deepEqual([deploy({ a: '2', b: '2' }), read(volume)], [[], { a: '2', b: '2' }]);
  });

  it('follows no link, and no path of its record, out of the volume', (context) => {
    const { volume, outside, write, read, deploy } = scene(context);
    deploy({ 'folder/a': '1', 'folder/b': '1', file: '1' });
    write(outside, { a: '1', b: '1' });
    const record = join(volume, '.everswarm-files');
    const hash = fs.readFileSync(record, 'utf8').slice(0, 64);
    fs.appendFileSync(record, `${hash} ./../outside/a\n${hash} ${outside}/a\n`);
    const link = (name: string, to: string): void => {
      fs.rmSync(join(volume, name), { recursive: true, force: true });
      fs.symlinkSync(join(outside, to), join(volume, name));
    };
    for (const [name, to] of Object.entries({ folder: '', file: 'a', '.everswarm-new': 'a' })) link(name, to);
    assert.deepEqual(deploy({ 'folder/a': '2', 'folder/c': '2', file: '2' }, ['folder/b', '../outside/a']), [
      'file',
      'folder/a',
      'folder/c',
    ]);
    link('.everswarm-files', '');
    deploy({ file: '3' });
    assert.deepEqual(read(outside), { a: '1', b: '1' });
  });
});
