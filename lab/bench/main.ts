// `npm run bench -- NAME [options]`
import { table } from '../cli/output.ts';
import { BENCHMARKS } from './benchmarks.ts';

const HELP = [
  'Usage: npm run bench -- NAME [options]',
  '',
  'Runs a benchmark on real engines, which need Linux and root.',
  '',
  ...table(
    ['NAME', 'what it measures'],
    [...BENCHMARKS].map(([name, [, about]]) => [name, about]),
  ),
].join('\n');

// The benchmark reads the remaining arguments.
const [name = '--help'] = process.argv.splice(2, 1);
const [program] = BENCHMARKS.get(name) ?? [];
if (program !== undefined) await import(`./${program}`).catch(explainUsage);
else if (name === '--help' || name === '-h') console.log(HELP);
else {
  console.error(`There is no benchmark "${name}". Use a name from this list.\n\n${HELP}`);
  process.exitCode = 2;
}

function explainUsage(error: unknown): void {
  if (!(error instanceof TypeError && 'code' in error && String(error.code).startsWith('ERR_PARSE_ARGS_'))) throw error;
  console.error(`${error.message}. The options of "${name}" are in lab/bench/${program}.`);
  process.exitCode = 2;
}
