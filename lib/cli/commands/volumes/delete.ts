import * as z from 'zod';
import { deleteVolume } from '../../../services/delete-volume.ts';
import { type CommandDefinition, parseOptions } from '../../command.ts';
import { EXIT } from '../../exit-codes.ts';
import { parseTimeout } from '../../option-values.ts';
import { wrapAfterLead } from '../../terminal/layout.ts';
import { print } from '../../terminal/output.ts';
import { LEADING_STACK, NEEDS_STACK_NAME, resolveVolumeOperands } from '../services/short-names.ts';
import { createCommandTools } from '../stacks/dialogue.ts';
import { ORDER, ORDER_EXITS, TIMEOUT_OPTION, UNDO_OPTION, undoOrders, VOLUME_OPERAND } from './orders.ts';

const OPTIONS = ORDER.omit({ wait: true }).extend({ disk: z.string().optional() });

export const deleteCommand: CommandDefinition = {
  detail: [
    'It refuses while a service uses the volume. Afterwards, a new volume with the name begins empty. ' +
      'If you interrupt it, run it again.',
    "It needs your own permissions to delete volumes and to take and tag snapshots. The controller doesn't have them.",
  ],
  operands: [LEADING_STACK, VOLUME_OPERAND],
  options: [
    { flags: '--disk <id>', what: 'delete only this disk, which the volume no longer has' },
    TIMEOUT_OPTION,
    UNDO_OPTION,
  ],
  changes: true,
  examples: [
    { line: 'volumes delete guestbook_data', what: 'delete the volume' },
    { line: 'volumes delete guestbook_data --disk vol-0a1b2c3d4e5f60718', what: 'delete the disk that a restore left' },
  ],
  async run(context, args) {
    const volume = await resolveVolumeOperands(context, args.operands, NEEDS_STACK_NAME);
    const options = parseOptions(args, OPTIONS);
    const timeout = parseTimeout(options.timeout);
    const { operator } = await context.connect();
    if (options.undo) return undoOrders(context, operator, { volume, command: 'delete' });
    const request = { volume, disk: options.disk, timeout, isAgreed: context.yes };
    const outcome = await deleteVolume(createCommandTools(context), request);
    if (outcome.end === 'needless') {
      const data = { cluster: operator.cluster, volume, deleted: [], lastSnapshots: [] };
      print(context, { data, lines: () => [`No change: ${volume} has nothing left to delete.`] });
      return EXIT.done;
    }
    if (outcome.end !== 'done') return ORDER_EXITS[outcome.end];
    const { deletion, lastSnapshots } = outcome;
    const deleted = deletion.disks.map(({ id }) => id);
    const lastSnapshot = lastSnapshots.at(-1);
    const restoreHint =
      lastSnapshot === undefined
        ? ''
        : ` \`everswarm volumes restore ${volume} --backup ${lastSnapshot}\` brings its data back.`;
    print(context, {
      data: { cluster: operator.cluster, volume, deleted, lastSnapshots },
      lines: () =>
        wrapAfterLead(
          '',
          `Deleted ${deletion.isWhole ? volume : deleted.join(', ')}.${restoreHint}`,
          context.terminal.columns,
        ),
    });
    return EXIT.done;
  },
};
