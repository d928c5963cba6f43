import { execFileSync } from 'node:child_process';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { inspectLocal } from '../../../../../lib/cli/system/inspect-local.ts';
import type { ComposeFiles } from '../../../../../lib/services/model/options.ts';

/** A real folder with these files and symbolic links. */
export function folderWith(files: Readonly<Record<string, string>>, links: Readonly<Record<string, string>> = {}) {
  const path = realpathSync(mkdtempSync(join(tmpdir(), 'everswarm-leaks-')));
  const at = (name: string): string => {
    mkdirSync(dirname(join(path, name)), { recursive: true });
    return join(path, name);
  };
  for (const [name, text] of Object.entries(files)) writeFileSync(at(name), text);
  for (const [name, target] of Object.entries(links)) symlinkSync(target, at(name));
  return {
    path,
    /** Makes a repository of a folder in it. */
    track(folder: string, ...names: readonly string[]): void {
      for (const words of [['init', '--quiet'], ...names.map((name) => ['add', '--force', name])]) {
        execFileSync('git', words, { cwd: join(path, folder), stdio: 'ignore' });
      }
    },
    [Symbol.dispose]: () => rmSync(path, { recursive: true }),
  };
}

/** @param home the folder of the test */
export function localFilesIn(home: string, file = 'compose.yaml', envFiles: readonly string[] = []): ComposeFiles {
  return {
    ...{ paths: [join(home, file)], stack: 'shop', environment: { HOME: home }, inspect: inspectLocal },
    envFiles: envFiles.map((name) => join(home, name)),
    read: async (path) => (existsSync(path) ? readFileSync(path) : undefined),
  };
}
