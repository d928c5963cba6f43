import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { parse } from 'yaml';
import { partOf, runsIn } from '../tiers.ts';
import { batches } from './batches.ts';

const ROOT = join(import.meta.dirname, '../..');
const FILES = globSync('test/**/*.test.ts', { cwd: ROOT }).filter((file) => runsIn('ci', file));
const read = (file: string) => readFileSync(join(ROOT, file), 'utf8');

/** Runs `.ci/run` with an `npm` that only prints its arguments. */
function listCommands(...parts: readonly string[]): readonly string[] {
  const script = 'node() { :; }; npm() { echo "npm $*"; }; source .ci/run';
  return execFileSync('bash', ['-c', script, 'bash', ...parts], { cwd: ROOT, encoding: 'utf8' })
    .trim()
    .split('\n');
}

/** Replaces a command that runs tests with the files that it runs. */
function expandTests(command: string): readonly string[] {
  const match = /^npm test -- --ci(?: --part (\w+))?$/.exec(command);
  if (match === null) return [command];
  const [, part] = match;
  return FILES.filter((file) => part === undefined || partOf(file) === part);
}

function readWorkflowParts(): readonly string[] {
  const expression = parse(read('.github/workflows/ci.yaml')).jobs.checks.strategy.matrix.part;
  const [, list = '[]'] = /\|\| '(\[.*\])'/.exec(expression) ?? [];
  return JSON.parse(list);
}

describe('.ci/run', () => {
  it('runs everything if no part is named', () => {
    assert.deepEqual(listCommands(), ['npm run typecheck', 'npm run lint', 'npm test -- --ci']);
  });

  it("runs each check and each test file in exactly one of the workflow's jobs, and something in each job", () => {
    const jobs = readWorkflowParts().map((part) => listCommands(part).flatMap(expandTests));
    assert.deepEqual(jobs.flat().sort(), listCommands().flatMap(expandTests).sort());
    assert.ok(jobs.every(({ length }) => length > 0));
  });

  it('starts each shared cluster in only one part', () => {
    const divided = batches(FILES, read).filter(({ files }) => new Set(files.map(partOf)).size > 1);
    assert.deepEqual(divided, [], 'Give the files of these batches one part in test/tiers.ts.');
  });
});

describe('npm test -- --ci --part', () => {
  const runPart = (part: string) => {
    const words = ['test/run.ts', '--ci', '--part', part, 'test/runner/tiers.test.ts'];
    return execFileSync(process.execPath, words, { cwd: ROOT, encoding: 'utf8', stdio: 'pipe' });
  };

  it("runs a file in the file's own part, and not in another part", () => {
    assert.match(runPart('rest'), /✔ 1\/1 /);
    assert.throws(() => runPart('faults'), { status: 1, stderr: /in the part "faults"/ });
  });
});
