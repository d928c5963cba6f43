import { createHash } from 'node:crypto';
import { readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { run } from '../../lab/machines/real/run.ts';

/** A hash of the files in a clone that Git doesn't ignore, committed or not. `paths` are Git's pathspecs. */
export async function treeState(root: string, paths: readonly string[] = []): Promise<string> {
  const words = ['ls-files', '-z', '--cached', '--others', '--exclude-standard', '--', ...paths];
  const files = (await run('git', ['-C', root, ...words])).split('\0').sort();
  const key = createHash('sha256');
  for (const file of files.filter((name) => statSync(join(root, name), { throwIfNoEntry: false })?.isFile())) {
    key.update(`${file}\0`).update(readFileSync(join(root, file)));
  }
  return key.digest('hex').slice(0, 16);
}
