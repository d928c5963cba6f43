import * as z from 'zod';
import { formatAge } from '../../../base/text/words.ts';
import { describeDiskOrder, ordersToWithdraw, withdrawDiskOrders } from '../../../operate/disks/disk-orders.ts';
import type { Operator } from '../../../operate/operator.ts';
import { loadSpecAndRecords } from '../../../operate/situation.ts';
import type { GivenOrders } from '../../../services/disks/orders/carry-out-orders.ts';
import type { CommandContext } from '../../command-context.ts';
import { EXIT, type ExitCode } from '../../exit-codes.ts';
import { confirm } from '../../terminal/confirm.ts';
import { wrapAfterLead } from '../../terminal/layout.ts';
import { note, print } from '../../terminal/output.ts';
import { FOLLOW } from '../change/carry-out.ts';

export const VOLUME_OPERAND = { syntax: '<volume>', what: 'its name, as `everswarm volumes` lists it' } as const;

export const UNDO_OPTION = { flags: '--undo', what: 'withdraw the order, while it is open' } as const;
export const TIMEOUT_OPTION = {
  flags: '--timeout <time>',
  what: 'how long to wait, e.g. 90s, 30m or 2h [30m]',
} as const;

/** Options of the commands that ask the controller to do something with a volume, such as `volumes move`. */
export const ORDER_OPTIONS = [
  { flags: '--no-wait', what: "don't wait until the controller has done it" },
  TIMEOUT_OPTION,
  UNDO_OPTION,
] as const;

export const ORDER = FOLLOW.extend({ undo: z.boolean().default(false) });

export const ORDER_EXITS = {
  done: EXIT.done,
  withdrawn: EXIT.failed,
  held: EXIT.notWhole,
  timeout: EXIT.notWhole,
  interrupted: EXIT.interrupted,
} as const;

export const ORDER_GIVEN = 'Gave the order. `everswarm volumes` shows its progress.';

export function printOrders(
  context: CommandContext,
  cluster: string,
  { orders, followed, result }: GivenOrders,
): ExitCode {
  if (orders.length === 0) {
    const lines = () => wrapAfterLead('', `No change: ${result}`, context.terminal.columns);
    print(context, { data: { cluster, orders, done: true }, lines });
    return EXIT.done;
  }
  const isDone = followed?.end === 'done';
  const last = isDone ? `Done after ${formatAge(followed.milliseconds)}. ${result}` : ORDER_GIVEN;
  print(context, {
    data: { cluster, orders, done: isDone },
    lines: () => (isDone || followed === undefined ? wrapAfterLead('', last, context.terminal.columns) : []),
  });
  return ORDER_EXITS[followed?.end ?? 'done'];
}

/** Runs `--undo`: cancels the pending requests (orders) about a volume. @param command the subcommand, e.g. `move` */
export async function undoOrders(
  context: CommandContext,
  operator: Operator,
  { volume, command }: { readonly volume: string; readonly command: string },
): Promise<ExitCode> {
  const orders = ordersToWithdraw((await loadSpecAndRecords(operator)).records, volume, command);
  for (const order of orders) note(context, `${order.volume}: ${order.by} asked to ${describeDiskOrder(order)}.`);
  await confirm(
    context,
    `Withdraw the order${orders.length === 1 ? '' : 's'} about ${orders.map((order) => order.volume).join(', ')}?`,
  );
  const withdrawn = await withdrawDiskOrders(operator, orders);
  const isWithdrawn = (name: string) => withdrawn.some((withdrawnOrder) => withdrawnOrder.volume === name);
  const messages = orders.map(({ volume: name }) =>
    isWithdrawn(name)
      ? `Withdrew the order. ${name} continues with the data that it has.`
      : `Too late: the controller has carried out the order about ${name} already.`,
  );
  print(context, {
    data: { cluster: operator.cluster, withdrawn },
    lines: () => messages.flatMap((text) => wrapAfterLead('', text, context.terminal.columns)),
  });
  return withdrawn.length === orders.length ? EXIT.done : EXIT.failed;
}
