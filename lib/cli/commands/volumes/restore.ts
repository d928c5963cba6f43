import * as z from 'zod';
import { restoreVolume } from '../../../services/restore-volume.ts';
import { CliError } from '../../cli-error.ts';
import { type CommandDefinition, parseOptions } from '../../command.ts';
import { EXIT } from '../../exit-codes.ts';
import { parseTimeout } from '../../option-values.ts';
import { LEADING_STACK, NEEDS_STACK_NAME, resolveVolumeName, resolveVolumeOperands } from '../services/short-names.ts';
import { createCommandTools } from '../stacks/dialogue.ts';
import { ORDER, ORDER_OPTIONS, printOrders, undoOrders, VOLUME_OPERAND } from './orders.ts';

const TEXT = z.string().optional();
const OPTIONS = ORDER.extend({ backup: TEXT, disk: TEXT, from: TEXT, to: TEXT, again: z.boolean().default(false) });

export const restoreCommand: CommandDefinition = {
  detail: [
    'Its services stop for a moment. The Swarm and all other volumes stay as they are. ' +
      'Its present disk is kept, so --disk undoes a restore.',
    'It also works for a deleted volume. After `cdk destroy` and a new deployment, it takes the disk that was left.',
  ],
  operands: [LEADING_STACK, VOLUME_OPERAND],
  options: [
    { flags: '--backup <id>', what: 'the snapshot, as `everswarm volumes NAME` lists it [the newest]' },
    { flags: '--disk <id>', what: 'a disk that the volume had, instead of a backup' },
    { flags: '--from <volume>', what: 'copy another volume, as it is now or as in --backup' },
    { flags: '--to <home>', what: 'the logical ID that gets the disk [its home]' },
    {
      flags: '--again',
      what: 'repeat a restore that is done; newer writes are lost',
      destroys: true,
    },
    ...ORDER_OPTIONS,
  ],
  changes: true,
  examples: [
    { line: 'volumes restore guestbook_data', what: 'return to the newest backup' },
    {
      line: 'volumes restore guestbook_data --disk vol-0a1b2c3d4e5f60718',
      what: 'return to the disk that it had before',
    },
    { line: 'volumes restore staging_data --from guestbook_data', what: "give staging a copy of production's data" },
    {
      line: 'volumes restore guestbook_data --from demo/guestbook_data',
      what: 'take the newest backup of the cluster demo',
    },
  ],
  async run(context, args) {
    const volume = await resolveVolumeOperands(context, args.operands, NEEDS_STACK_NAME);
    const { backup, disk, from: typed, to, again, undo, wait, timeout } = parseOptions(args, OPTIONS);
    const from = typed === undefined ? undefined : await resolveVolumeName(context, typed, NEEDS_STACK_NAME);
    if (disk !== undefined && (backup ?? from) !== undefined) {
      const other = backup === undefined ? '--from' : '--backup';
      throw new CliError(EXIT.usage, `both ${other} and --disk are given`, 'Use one of them.');
    }
    if (from === volume) throw new CliError(EXIT.usage, `--from names ${volume} itself`, 'Name another volume.');
    const { operator } = await context.connect();
    if (undo) return undoOrders(context, operator, { volume, command: 'restore' });
    const options = { volume, backup, disk, from, to, again, waits: wait, timeout: parseTimeout(timeout) };
    return printOrders(context, operator.cluster, await restoreVolume(createCommandTools(context), options));
  },
};
