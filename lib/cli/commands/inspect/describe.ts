import { describeMachineOrGroup as describeOne } from '../../../operate/overview/describe.ts';
import { type CommandDefinition, requiredOperand } from '../../command.ts';
import { EXIT } from '../../exit-codes.ts';
import { print } from '../../terminal/output.ts';
import { groupLines, machineLines } from '../../views/describe-view.ts';

export const describe: CommandDefinition = {
  detail: ['It asks the machine itself, and adds its latest events.'],
  operands: [
    { syntax: '<node|group>', what: 'a group, or the address, instance id or node id (or its start) of a machine' },
  ],
  examples: [
    { line: 'machine describe 10.42.0.10', what: 'a manager' },
    { line: 'machine describe workers', what: 'a group' },
  ],
  async run(context, args) {
    const name = requiredOperand(args);
    const { operator } = await context.connect();
    const description = await describeOne(operator, name);
    const { paint, terminal, world } = context;
    const viewOptions = { paint, columns: terminal.columns, now: world.clock.now() };
    print(context, {
      data: description,
      lines: () =>
        description.kind === 'machine' ? machineLines(description, viewOptions) : groupLines(description, viewOptions),
    });
    return EXIT.done;
  },
};
