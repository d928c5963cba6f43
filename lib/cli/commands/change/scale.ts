import { STACK_NAME } from '../../../base/names.ts';
import { suggest } from '../../../base/text/suggest.ts';
import { proposeScale } from '../../../operate/change/scale.ts';
import { OperateError } from '../../../operate/errors.ts';
import { loadSpecAndRecords } from '../../../operate/situation.ts';
import { UnknownServiceError } from '../../../services/commands/choose-service.ts';
import { CliError } from '../../cli-error.ts';
import { type CommandDefinition, parseOptions, type TypedArguments } from '../../command.ts';
import type { CommandContext } from '../../command-context.ts';
import { EXIT, type ExitCode } from '../../exit-codes.ts';
import { assertScaleMeansGroups } from '../ambiguous-words.ts';
import { LEADING_STACK, nameInStack } from '../services/short-names.ts';
import { SKIP_OPTION, VERBOSE_OPTION } from '../stacks/compose-files.ts';
import { changeServices } from '../stacks/restart.ts';
import { applyProposal, FOLLOW, FOLLOW_OPTIONS } from './carry-out.ts';

export const scale: CommandDefinition = {
  detail: [
    'As `deploy` does, it waits for another release, shows a plan, asks, and exits with 1 if the new tasks fail.',
    'The next `deploy` returns the service to the number in the Compose file. Set `deploy.replicas` there to keep it.',
    'It refuses a second task for a disk, a job, and a service whose replicas follow its CPU. You can stop the last ' +
      'kind with 0.',
    'The name of a group of machines means `everswarm cluster scale`. ' +
      'If a service has that name too, `scale` refuses, and prints both commands.',
  ],
  operands: [
    LEADING_STACK,
    { syntax: '<name=number...>', what: 'services with their number of replicas, or groups of machines' },
  ],
  options: [
    SKIP_OPTION,
    { flags: '--no-wait', what: "don't wait until the tasks or machines run" },
    { flags: '--timeout <time>', what: 'how long to wait, e.g. 90s, 30m or 2h [10m; for machines 30m]' },
    VERBOSE_OPTION,
  ],
  changes: true,
  examples: [
    { line: 'scale web=3', what: "run three replicas of the service web of this directory's project" },
    { line: 'scale guestbook_worker=0 -y', what: 'stop a service, without a question' },
  ],
  async run(context, args) {
    const [first = '', ...others] = args.operands;
    if (STACK_NAME.test(first) && others[0]?.includes('=')) {
      const operands = others.map((word) => nameInStack(first, word));
      return await changeServices(context, args, parseSizes({ ...args, operands }));
    }
    const numbers = parseSizes(args);
    const { committed } = await loadSpecAndRecords((await context.connect()).operator);
    const groups = [...numbers.keys()].filter((name) => Object.hasOwn(committed.spec.groups, name));
    if (groups.length > 0) await assertScaleMeansGroups(context, args, { numbers, groups });
    if (groups.length === numbers.size) return await changeGroups(context, args);
    if (groups.length > 0) {
      const services = [...numbers.keys()].filter((name) => !groups.includes(name)).join(', ');
      const message = `${groups.join(', ')} names machines, and ${services} does not`;
      throw new OperateError('UnknownGroup', message, 'Scale groups and services in separate commands.');
    }
    return await changeServices(context, args, numbers).catch((error: unknown) => {
      if (!(error instanceof OperateError) || !['UnknownService', 'NoSwarm'].includes(error.code)) throw error;
      const names = Object.keys(committed.spec.groups).sort();
      const [suggestion] = [...numbers.keys()].flatMap((name) => suggest(name, names) ?? []);
      const remedy = suggestion
        ? `Did you mean ${suggestion}?`
        : `${error.remedy} The groups of machines are: ${names.join(', ')}.`;
      const message =
        error instanceof UnknownServiceError ? `there is no service or group "${error.given}"` : error.message;
      throw new OperateError(error.code, message, remedy);
    });
  },
};

export const scaleGroups: CommandDefinition = {
  detail: [
    'It works only for groups that declare a `size`, not for groups with `logicalIds`.',
    'The next `cdk deploy` applies its own file again, so change the size there too.',
  ],
  operands: [{ syntax: '<group=number...>', what: 'one or more groups with their new size, e.g. workers=8' }],
  options: FOLLOW_OPTIONS,
  changes: true,
  examples: [
    { line: 'cluster scale workers=8', what: 'run eight workers' },
    { line: 'cluster scale web=4 batch=0 -y', what: 'change two groups without a question' },
  ],
  run: changeGroups,
};

async function changeGroups(context: CommandContext, args: TypedArguments): Promise<ExitCode> {
  const [follow, sizes] = [parseOptions(args, FOLLOW), parseSizes(args)];
  const connection = await context.connect();
  const proposal = await proposeScale(connection.operator, sizes, { ask: true });
  return await applyProposal(context, connection, proposal, follow);
}

function parseSizes({ operands }: TypedArguments): ReadonlyMap<string, number> {
  const numbers = new Map<string, number>();
  for (const text of operands) {
    const [, name, number] = /^([a-z0-9][\w.-]*)=(\d{1,5})$/i.exec(text) ?? [];
    if (name === undefined) {
      const remedy = 'Write it like web=3 for a service, or workers=8 for a group of machines.';
      throw new CliError(EXIT.usage, `"${text}" is not a name and a number`, remedy);
    }
    if (numbers.has(name)) throw new CliError(EXIT.usage, `${name} has two sizes`, 'Name each service or group once.');
    numbers.set(name, Number(number));
  }
  return numbers;
}
