// `npm run format` formats the files that differ from the branch `main`, because all files take Biome far longer.
// `npm run format -- PATH…` formats these paths instead. Flags, such as `--unsafe`, go to Biome.
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

const BIOME = fileURLToPath(import.meta.resolve('@biomejs/biome/bin/biome'));
const EVERYTHING = ['.'];

/** Returns `undefined` if Git fails, for example outside of a repository. */
function git(...words: readonly string[]): string | undefined {
  const { status, stdout } = spawnSync('git', words, { encoding: 'utf8' });
  return status === 0 ? stdout : undefined;
}

function findPathsToFormat(): readonly string[] {
  // The remote branch comes first, because a contributor may have committed to the local `main`.
  const base = (git('merge-base', 'HEAD', 'main@{upstream}') ?? git('merge-base', 'HEAD', 'main'))?.trim() ?? 'HEAD';
  const changed = git('diff', '--name-only', '--relative', '-z', base, '--');
  const untracked = git('ls-files', '--others', '--exclude-standard', '-z');
  if (changed === undefined || untracked === undefined) return EVERYTHING;
  const files = `${changed}${untracked}`.split('\0').filter((file) => existsSync(file));
  // New settings also apply to the files that haven't changed.
  return files.includes('biome.json') ? EVERYTHING : files.map((file) => `./${file}`);
}

function runBiome(words: readonly string[]): void {
  const { status, error } = spawnSync(process.execPath, [BIOME, 'check', '--write', ...words], { stdio: 'inherit' });
  if (error !== undefined) throw error;
  process.exitCode = status ?? 1;
}

const given = process.argv.slice(2);
const hasPaths = given.some((word) => !word.startsWith('-'));
if (hasPaths) runBiome(given);
else {
  const paths = findPathsToFormat();
  if (paths.length > 0) runBiome(['--no-errors-on-unmatched', ...given, ...paths]);
  else console.log('No file has changed. To format all files, run: npm run format -- .');
}
