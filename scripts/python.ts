// Checks the repository's Python files with flake8 (`lint`) or mypy (`types`), except those in `UNCHECKED`.
import { execFileSync, spawnSync } from 'node:child_process';
import { readFileSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

/** The code in these files is older than the checks. New code goes into other files. */
export const UNCHECKED: ReadonlySet<string> = new Set([
  'lab/machines/image/agent/usr/bin/amazon-ssm-agent',
  'lab/machines/image/agent/usr/bin/ssm-agent-worker',
  'lab/machines/image/files/usr/local/lib/everswarm-lab/mesh/main.py',
  'lab/machines/image/files/usr/local/lib/everswarm-lab/mesh/services.py',
  'templates/everswarm/network/forwarding.py',
  'templates/everswarm/network/main.py',
  'templates/everswarm/network/names.py',
  'templates/everswarm/session/apply.py',
  'templates/everswarm/session/data.py',
  'templates/everswarm/session/docker.py',
  'templates/everswarm/session/history.py',
  'templates/everswarm/session/known.py',
  'templates/everswarm/session/messages.py',
  'templates/everswarm/session/plan.py',
  'templates/everswarm/session/state.py',
  'templates/everswarm/terminal/calls.py',
  'templates/everswarm/terminal/connection.py',
  'templates/everswarm/terminal/execute.py',
  'templates/everswarm/terminal/main.py',
  'templates/everswarm/terminal/once.py',
  'templates/everswarm/terminal/removal.py',
  'templates/everswarm/terminal/streams.py',
  'templates/programs/aws.py',
  'templates/programs/images.py',
  'templates/programs/logs.py',
  'templates/programs/software.py',
  'test/e2e/ensembles/flavors/writer/writer.py',
]);

const PACKAGE = 'templates/everswarm/';
/** The version on Amazon Linux 2023. */
const MACHINES_PYTHON = '3.9';

interface Findings {
  readonly passed: boolean;
  /** What the programs printed. */
  readonly text: string;
}

/** The Python files that Git knows or would add, including programs without an extension. */
export function pythonFiles(root: string): readonly string[] {
  const words = ['ls-files', '-z', '--cached', '--others', '--exclude-standard'];
  const listed = new Set(execFileSync('git', words, { cwd: root, encoding: 'utf8' }).split('\0'));
  return [...listed].filter((file) => isPython(join(root, file)));
}

function isPython(path: string): boolean {
  if (statSync(path, { throwIfNoEntry: false })?.isFile() !== true) return false;
  return /\.pyi?$/.test(path) || /^#!.*\bpython/.test(readFileSync(path, 'latin1'));
}

export function checkPython(check: 'lint' | 'types', root: string): Findings {
  const files = pythonFiles(root).filter((file) => !UNCHECKED.has(file));
  const all = programsOf(files).map((program) => (check === 'lint' ? lint(root, program) : checkTypes(root, program)));
  return { passed: all.every(({ passed }) => passed), text: [...new Set(all.map(({ text }) => text))].join('') };
}

/** The package's files are checked together. Each other file stands alone, because several can have the same name. */
function programsOf(files: readonly string[]): readonly (readonly string[])[] {
  return [...Map.groupBy(files, (file) => (file.startsWith(PACKAGE) ? PACKAGE : file)).values()];
}

function lint(root: string, files: readonly string[]): Findings {
  return findingsOf('flake8', ['--isolated', '--max-line-length=120', ...files], root);
}

function checkTypes(root: string, files: readonly string[]): Findings {
  const [first = ''] = files;
  const cache = join('node_modules', '.cache', 'mypy', dirname(first), basename(first, '.py'));
  // A checked file may import an unchecked one.
  const imports = ['--follow-imports=silent', '--allow-untyped-calls'];
  const options = ['--strict', `--python-version=${MACHINES_PYTHON}`, ...imports, '--no-error-summary'];
  return findingsOf('mypy', [...options, `--cache-dir=${cache}`, ...files], root);
}

function findingsOf(program: string, words: readonly string[], cwd: string): Findings {
  const { error, status, stdout, stderr } = spawnSync(program, words, { cwd, encoding: 'utf8' });
  if (error === undefined) return { passed: status === 0, text: stdout + stderr };
  return { passed: false, text: `can't run ${program} (${error.message}). Install it, and put it on the PATH.\n` };
}

if (import.meta.main) {
  const [check] = process.argv.slice(2);
  if (check === 'lint' || check === 'types') {
    const { passed, text } = checkPython(check, fileURLToPath(new URL('..', import.meta.url)));
    process.stderr.write(text);
    process.exitCode = passed ? 0 : 1;
  } else {
    console.error('usage: node scripts/python.ts lint|types');
    process.exitCode = 2;
  }
}
