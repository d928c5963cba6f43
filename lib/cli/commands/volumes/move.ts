import * as z from 'zod';
import { moveVolume } from '../../../services/move-volume.ts';
import { CliError } from '../../cli-error.ts';
import { type CommandDefinition, parseOptions } from '../../command.ts';
import { EXIT } from '../../exit-codes.ts';
import { parseTimeout } from '../../option-values.ts';
import { LEADING_STACK, resolveVolumeOperands } from '../services/short-names.ts';
import { createCommandTools } from '../stacks/dialogue.ts';
import { ORDER, ORDER_OPTIONS, printOrders, undoOrders, VOLUME_OPERAND } from './orders.ts';

const OPTIONS = ORDER.extend({ fromBackup: z.boolean().default(false) });

export const moveCommand: CommandDefinition = {
  detail: [
    'Its services stop until the data is there. Volumes that share a service with it move too.',
    'Within a zone, the disk itself moves. To another zone, a snapshot carries the data.',
  ],
  operands: [LEADING_STACK, VOLUME_OPERAND, { syntax: '[home]', what: 'a logical ID that runs services' }],
  options: [
    {
      flags: '--from-backup',
      what: 'use its newest backup, because its zone is down; newer writes are lost',
      destroys: true,
    },
    ...ORDER_OPTIONS,
  ],
  changes: true,
  examples: [
    { line: 'volumes move guestbook_data 10.42.1.10', what: 'move it with all its data' },
    { line: 'volumes move guestbook_data 10.42.1.10 --from-backup', what: 'run it elsewhere while its zone is down' },
  ],
  async run(context, args) {
    const { fromBackup, undo, wait, timeout } = parseOptions(args, OPTIONS);
    const { operands } = args;
    // A home is an IP address, and only `--undo` does without one.
    const hasStack = operands.length > 2 || (undo && /^[a-z]/i.test(operands[1] ?? ''));
    const [names, to] = hasStack ? [operands.slice(0, 2), operands[2]] : [operands.slice(0, 1), operands[1]];
    const volume = await resolveVolumeOperands(context, names, { needsName: context.yes || fromBackup });
    if (undo) return undoOrders(context, (await context.connect()).operator, { volume, command: 'move' });
    if (to === undefined) {
      const remedy = `Name a logical ID from \`everswarm status\`, e.g. \`everswarm volumes move ${volume} 10.42.1.10\`.`;
      throw new CliError(EXIT.usage, 'the IP address of the machine to move the disk to is missing', remedy);
    }
    const options = { volume, to, fromBackup, waits: wait, timeout: parseTimeout(timeout) };
    const moved = await moveVolume(createCommandTools(context), options);
    const { operator } = await context.connect();
    return printOrders(context, operator.cluster, moved);
  },
};
