import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';

/** A repository with these files in one commit. Files whose names begin with `run` are executable. */
export function createGitProject(files: Readonly<Record<string, string | Uint8Array>>) {
  const work = realpathSync(mkdtempSync(join(tmpdir(), 'everswarm-git-')));
  const open = (folder: string) => ({
    folder,
    git: (...words: string[]) =>
      execFileSync(
        'git',
        ['-c', 'user.name=test', '-c', 'user.email=test@example.com', '-c', 'commit.gpgSign=false', ...words],
        { cwd: folder, stdio: 'pipe' },
      ),
    write(name: string, content: string | Uint8Array): void {
      mkdirSync(dirname(join(folder, name)), { recursive: true });
      writeFileSync(join(folder, name), content, { mode: /(^|\/)run/.test(name) ? 0o755 : 0o644 });
    },
  });
  const linux = open(join(work, 'linux'));
  for (const [name, content] of Object.entries(files)) linux.write(name, content);
  for (const line of ['init', 'config core.autocrlf false', 'add --all', 'commit -m first'])
    linux.git(...line.split(' '));
  linux.git('clone', '-c', 'core.autocrlf=true', '.', '../windows');
  const windows = open(join(work, 'windows'));
  windows.git('config', 'core.fileMode', 'false');
  return { linux, windows, [Symbol.dispose]: () => rmSync(work, { recursive: true }) };
}
