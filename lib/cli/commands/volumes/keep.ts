import * as z from 'zod';
import { formatAge } from '../../../base/text/words.ts';
import { ordersToWithdraw, withdrawDiskOrders } from '../../../operate/disks/disk-orders.ts';
import type { Operator } from '../../../operate/operator.ts';
import { loadSpecAndRecords } from '../../../operate/situation.ts';
import { keepVolume } from '../../../services/keep-volume.ts';
import { CliError } from '../../cli-error.ts';
import { type CommandDefinition, parseOptions } from '../../command.ts';
import type { CommandContext } from '../../command-context.ts';
import { EXIT, type ExitCode } from '../../exit-codes.ts';
import { parseTimeout } from '../../option-values.ts';
import { confirm } from '../../terminal/confirm.ts';
import { wrapAfterLead } from '../../terminal/layout.ts';
import { note, print } from '../../terminal/output.ts';
import { LEADING_STACK, resolveVolumeList } from '../services/short-names.ts';
import { SKIP_OPTION } from '../stacks/compose-files.ts';
import { createCommandTools } from '../stacks/dialogue.ts';
import { parseDiskSize } from './disk-size.ts';
import { ORDER, ORDER_EXITS, ORDER_GIVEN, ORDER_OPTIONS } from './orders.ts';

const OPTIONS = ORDER.extend({
  from: z.string().optional(),
  empty: z.boolean().default(false),
  size: z.string().optional(),
  home: z.string().optional(),
  skip: z.array(z.string()).default([]),
});

export const keepCommand: CommandDefinition = {
  detail: [
    'The other local volumes of its services get disks too. The machines keep their copies under another name.',
    'For a folder of a container, it makes and compares a copy before the container ends.',
    'If you interrupt it, run it again to continue.',
  ],
  operands: [
    LEADING_STACK,
    { syntax: '<volume...>', what: 'its name, or folders of one service, such as guestbook_web:/app/uploads' },
  ],
  options: [
    { flags: '--from <machine>', what: 'the address or instance id of the machine that has the data [the only one]' },
    { flags: '--empty', what: 'begin without data', destroys: true },
    { flags: '--size <size>', what: 'the size of the disk, e.g. 20G [10 GiB]' },
    { flags: '--home <logical ID>', what: 'where the disk and its services stay [one that fits]' },
    SKIP_OPTION,
    ...ORDER_OPTIONS,
  ],
  changes: true,
  examples: [
    { line: 'volumes keep guestbook_data', what: 'move the data of this volume to a disk' },
    { line: 'volumes keep guestbook_data --from 10.42.0.10 --size 50G', what: 'choose one of several copies' },
    { line: 'volumes keep guestbook_web:/app/uploads', what: 'move this folder of the running task to a disk' },
  ],
  async run(context, args) {
    const { size, undo, wait, timeout, ...chosen } = parseOptions(args, OPTIONS);
    if (chosen.empty && chosen.from !== undefined) {
      throw new CliError(EXIT.usage, '--from and --empty contradict each other', 'Use one of them.');
    }
    const sizeGiB = size === undefined ? undefined : parseDiskSize('--size', size);
    const operands = await resolveVolumeList(context, args.operands, { needsName: context.yes || chosen.empty });
    const named = operands.join(' and ');
    const verb = operands.length === 1 ? 'has a disk' : 'have disks';
    if (undo && (operands.length > 1 || named.includes(':'))) {
      throw new CliError(
        EXIT.usage,
        `--undo takes one volume, not ${named}`,
        'Use the name that `everswarm volumes` lists.',
      );
    }
    const timeoutMs = parseTimeout(timeout);
    const { operator } = await context.connect();
    if (undo) return await withdraw(context, operator, named);
    const options = { ...chosen, operands, sizeGiB, waits: wait, timeout: timeoutMs };
    const { end, home, services, orders, milliseconds } = await keepVolume(createCommandTools(context), options);
    const results: Partial<Record<typeof end, string>> = {
      needless: `${named} ${verb} already, at ${home}.`,
      ordered: ORDER_GIVEN,
      done: `Done after ${formatAge(milliseconds)}. ${named} ${verb} at ${home}.`,
    };
    const result = results[end];
    print(context, {
      data: { cluster: operator.cluster, orders, services, done: end === 'done' || end === 'needless' },
      lines: () => (result === undefined ? [] : wrapAfterLead('', result, context.terminal.columns)),
    });
    return end === 'needless' || end === 'ordered' ? EXIT.done : ORDER_EXITS[end];
  },
};

/**
 * Runs `volumes keep --undo`, which cancels the move of a local volume to a disk. The services stay stopped, because
 * with the local volume they could start on a machine without the data.
 */
async function withdraw(context: CommandContext, operator: Operator, volume: string): Promise<ExitCode> {
  const orders = ordersToWithdraw((await loadSpecAndRecords(operator)).records, volume, 'keep');
  const again = `\`everswarm volumes keep ${volume}\``;
  note(context, `The machines keep their copies. The services stay stopped until you run ${again} again.`);
  await confirm(context, `Withdraw the order about ${orders.map((order) => order.volume).join(', ')}?`);
  const withdrawn = await withdrawDiskOrders(operator, orders);
  const isAll = withdrawn.length === orders.length;
  const message = isAll ? 'Withdrew the order.' : 'Too late: the order is no longer open.';
  print(context, { data: { cluster: operator.cluster, withdrawn }, lines: () => [message] });
  return isAll ? EXIT.done : EXIT.failed;
}
