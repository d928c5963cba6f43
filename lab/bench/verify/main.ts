// Runs `npm run verify:aws` against a lab, and prints its report: npm run bench -- verify
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { errorMessage } from '../../../lib/aws/errors.ts';
import { labVariables, programIn } from '../../cli/environment.ts';
import { table } from '../../cli/output.ts';
import { UsageError } from '../../cli/usage-error.ts';
import type { Lab } from '../../lab.ts';
import { DEFAULT_DOCKER } from '../../machines/image/recipe.ts';
import { readState } from '../../state.ts';
import { withLab } from '../with-lab.ts';
import { PLANTED_FAULTS } from './faults.ts';
import { findLeftovers } from './leftovers.ts';

const PROGRAM = fileURLToPath(new URL('../../../scripts/verify-aws/main.ts', import.meta.url));

const HELP = [
  'Usage: npm run bench -- verify [--fault NAME] [--report FILE]',
  '',
  'Runs `npm run verify:aws` in a new lab, and checks that it has removed everything.',
  '',
  '  --fault NAME    break the lab first, to see whether the report shows the cause',
  '  --report FILE   write the report to this file instead of printing it',
  '',
  ...table(
    ['NAME', 'machines', 'what is broken'],
    Object.entries(PLANTED_FAULTS).map(([name, { fleet, about }]) => [name, fleet, about]),
  ),
].join('\n');

/** Long enough to be measured. */
const DELAYS = { pendingMilliseconds: 1_000, agentLostMilliseconds: 20_000, terminateHow: 'clean' } as const;

const options = readOptions();
if (options.help) {
  console.log(HELP);
  process.exit();
}
const fault = options.fault === undefined ? undefined : PLANTED_FAULTS[options.fault];
const labOptions = {
  name: `verify-${process.pid}`,
  docker: DEFAULT_DOCKER,
  fleet: fault?.fleet ?? 'real',
  settings: { ...DELAYS, ...fault?.settings },
};

await withLab(labOptions, { say: console.error }, async (directory, lab) => {
  fault?.plant(lab);
  const report = options.report ?? join(directory, 'report.md');
  process.exitCode = await runVerify(lab, report);
  if (options.report === undefined) console.log(await readFile(report, 'utf8'));
  const leftovers = await findLeftovers(lab);
  if (leftovers.length > 0) throw new Error(`The run has left this in the lab: ${JSON.stringify(leftovers, null, 2)}`);
  console.log('The lab has no stack, machine, disk, snapshot, bucket, load balancer or log group left.');
});

/** Ends the process if the command line is wrong. */
function readOptions() {
  try {
    const { values } = parseArgs({
      options: { fault: { type: 'string' }, report: { type: 'string' }, help: { type: 'boolean', short: 'h' } },
    });
    if (values.fault !== undefined && !Object.hasOwn(PLANTED_FAULTS, values.fault)) {
      throw new UsageError(`There is no fault "${values.fault}". Use a name from the list below.`);
    }
    if (values.report !== undefined && !existsSync(dirname(values.report))) {
      throw new UsageError(`--report is "${values.report}", but its folder doesn't exist. Create the folder first.`);
    }
    return values;
  } catch (error) {
    console.error(`${errorMessage(error)}\n\n${HELP}`);
    process.exit(2);
  }
}

/** @returns the exit code of `verify:aws` */
async function runVerify(lab: Lab, report: string): Promise<number> {
  const access = (await readState(lab.stateDirectory)) ?? { endpoint: lab.endpoint };
  const [program, ...words] = programIn(access, [process.execPath, PROGRAM, '--yes', '--report', report]);
  const inherited = Object.entries(process.env).filter(([name]) => !name.startsWith('AWS_'));
  const env = {
    ...Object.fromEntries(inherited),
    // Simulated machines have no Docker to build with, and the run must not use this computer's.
    ...labVariables({ docker: 'false', ...access }),
    AWS_EC2_METADATA_DISABLED: 'true',
  };
  const child = spawn(program, words, { env, stdio: 'inherit' });
  process.once('exit', () => child.kill('SIGKILL'));
  const [code] = await once(child, 'close');
  return code ?? 1;
}
