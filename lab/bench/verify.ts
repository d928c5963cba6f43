// Runs `npm run verify:aws` against a lab with real machines, and prints its report: npm run bench -- verify
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { labVariables, programIn } from '../cli/environment.ts';
import { DEFAULT_DOCKER } from '../machines/image/recipe.ts';
import { readState } from '../state.ts';
import { withLab } from './with-lab.ts';

const PROGRAM = fileURLToPath(new URL('../../scripts/verify-aws/main.ts', import.meta.url));

if (parseArgs({ options: { help: { type: 'boolean', short: 'h' } } }).values.help) {
  console.log('Usage: npm run bench -- verify\n\nRuns `npm run verify:aws` in a lab with real machines.');
  process.exit();
}

/** Long enough to be measured. */
const settings = { pendingMilliseconds: 1_000, agentLostMilliseconds: 20_000, terminateHow: 'clean' } as const;
const options = { name: `verify-${process.pid}`, docker: DEFAULT_DOCKER, settings };

await withLab(options, { say: console.error }, async (directory, lab) => {
  const access = (await readState(lab.stateDirectory)) ?? { endpoint: lab.endpoint };
  const report = join(directory, 'report.md');
  const [program, ...words] = programIn(access, [process.execPath, PROGRAM, '--yes', '--report', report]);
  const inherited = Object.entries(process.env).filter(([name]) => !name.startsWith('AWS_'));
  const env = { ...Object.fromEntries(inherited), ...labVariables(access), AWS_EC2_METADATA_DISABLED: 'true' };
  const child = spawn(program, words, { env, stdio: 'inherit' });
  process.once('exit', () => child.kill('SIGKILL'));
  [process.exitCode] = await once(child, 'close');
  console.log(await readFile(report, 'utf8'));
});
