// Checks Everswarm's assumptions on a real AWS account: npm run verify:aws -- --help

import { readFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { z } from 'zod';
import { systemClock } from '../../lib/base/system-clock.ts';
import { CliError } from '../../lib/cli/cli-error.ts';
import { EXIT, type ExitCode } from '../../lib/cli/exit-codes.ts';
import { explainError } from '../../lib/cli/explain.ts';
import { adoptDefaultRegion, systemWorld } from '../../lib/cli/system/system-world.ts';
import { textOnly } from '../../lib/cli/terminal/terminal.ts';
import { createClients, readAccount } from './account.ts';
import { MACHINE_TYPES, type MachineType } from './announcement.ts';
import { BACKUP_HOURS } from './cluster/scheduled-backup.ts';
import { interruption } from './interruption.ts';
import { namesOf, newCluster, removeCommand } from './names.ts';
import { removeRun } from './removal/remove.ts';
import { verify } from './verify.ts';

const HELP = `Usage: npm run verify:aws -- [options]

Checks Everswarm on your AWS account: creates a small cluster, deploys and restores a project, terminates and replaces
the machines, and removes it all again. It needs Docker. First it says what it will do and what that costs, and asks.

  --region <region>   the AWS Region [AWS_REGION, AWS_DEFAULT_REGION, or that of the profile]
  --profile <name>    the AWS CLI profile [AWS_PROFILE]
  --instance-type <t> t4g.small, or c6g.medium for an account with only 5 vCPUs [t4g.small].
                      AWS's free plan refuses c6g.medium: upgrade the plan first, or get more vCPUs
  --backup            also wait until AWS takes a scheduled backup, up to ${BACKUP_HOURS * 60} minutes more
  --report <file>     the report, for a GitHub issue [everswarm-on-aws.md]
  --remove <name>     only remove what an earlier run has left
  -y, --yes           start without asking
  -h, --help          print this help`;

const { version } = z
  .object({ version: z.string() })
  .parse(JSON.parse(readFileSync(new URL('../../package.json', import.meta.url), 'utf8')));
const world = systemWorld(version);
const terminal = textOnly(world.terminal);

try {
  process.exitCode = await main();
} catch (error) {
  const explanation = explainError(error, terminal.noteColor, world.connection);
  if (explanation === undefined) throw error;
  for (const line of [explanation.message, explanation.remedy ?? []].flat().join('\n').split('\n')) terminal.note(line);
  process.exitCode = explanation.exit;
}

async function main(): Promise<ExitCode> {
  const options = readOptions();
  if (options.help) {
    for (const line of HELP.split('\n')) terminal.out(line);
    return EXIT.done;
  }
  const names = namesOf(options.remove ?? newCluster(Math.random));
  if (names === undefined) {
    const remedy = 'Use the name that the run has printed, for example verify-1a2b3c.';
    throw new CliError(EXIT.usage, `--remove is "${options.remove}"`, remedy);
  }
  adoptDefaultRegion(process.env);
  // The SDK and the CDK both read these.
  if (options.region !== undefined) process.env['AWS_REGION'] = options.region;
  if (options.profile !== undefined) process.env['AWS_PROFILE'] = options.profile;
  const common = { names, clients: createClients(), world, clock: systemClock };
  if (options.remove === undefined) {
    const type = machineType(options['instance-type']);
    const listen = (): AbortSignal => interruption(terminal, systemClock, names);
    return verify(
      {
        ...common,
        type,
        awaitsBackup: options.backup,
        terminal,
        interruption: listen,
        version,
        reportFile: options.report,
      },
      options,
    );
  }
  const left = await removeRun({ ...common, account: await readAccount(common.clients), tell: terminal.out });
  if (left === undefined) return EXIT.done;
  throw new CliError(EXIT.failed, left, `Fix the reason and run again: ${removeCommand(names)}`);
}

function machineType(name: string): MachineType {
  const known = Object.keys(MACHINE_TYPES) as MachineType[];
  const type = known.find((one) => one === name);
  if (type !== undefined) return type;
  throw new CliError(EXIT.usage, `--instance-type is "${name}"`, `Use ${known.join(' or ')}.`);
}

function readOptions() {
  const { values } = parseArgs({
    options: {
      region: { type: 'string' },
      profile: { type: 'string' },
      'instance-type': { type: 'string', default: 't4g.small' },
      report: { type: 'string', default: 'everswarm-on-aws.md' },
      backup: { type: 'boolean', default: false },
      remove: { type: 'string' },
      yes: { type: 'boolean', short: 'y', default: false },
      help: { type: 'boolean', short: 'h', default: false },
    },
  });
  return values;
}
