import * as z from 'zod';
import { age } from '../../../base/text/words.ts';
import {
  giveDiskOrders,
  orderInWords,
  ordersToWithdraw,
  withdrawDiskOrders,
} from '../../../operate/disks/disk-orders.ts';
import type { Operator } from '../../../operate/operator.ts';
import { pauseWarning } from '../../../operate/pause.ts';
import { loadMemory } from '../../../operate/situation.ts';
import type { PlannedOrders, VolumePlan } from '../../../services/disks/orders/proposal.ts';
import type { CommandContext } from '../../command-context.ts';
import { EXIT, type ExitCode } from '../../exit-codes.ts';
import { timeoutOf } from '../../option-values.ts';
import { confirm } from '../../terminal/confirm.ts';
import { wrapAfterLead, wrapList } from '../../terminal/layout.ts';
import { print } from '../../terminal/output.ts';
import { FOLLOW } from '../change/carry-out.ts';
import { followOrders, note } from './follow-orders.ts';

export const VOLUME_OPERAND = { syntax: '<volume>', what: 'its name, as `everswarm volumes` lists it' } as const;

export const UNDO_OPTION = { flags: '--undo', what: 'withdraw the order, while it is open' } as const;
export const TIMEOUT_OPTION = {
  flags: '--timeout <time>',
  what: 'how long to wait, e.g. 90s, 30m or 2h [30m]',
} as const;

/** Options of the commands that give orders about volumes. */
export const ORDER_OPTIONS = [
  { flags: '--no-wait', what: "don't wait until the controller has done it" },
  TIMEOUT_OPTION,
  UNDO_OPTION,
] as const;

export const ORDER = FOLLOW.extend({ undo: z.boolean().default(false) });

/** Prints a plan and asks. @throws CliError if the answer is no */
export async function confirmPlan(context: CommandContext, plan: VolumePlan): Promise<void> {
  const { paint, terminal, format } = context;
  const { columns } = terminal;
  const list = (title: string, mark: string, texts: readonly string[]) =>
    texts.length === 0
      ? []
      : [
          title,
          ...wrapList(
            texts.map((text) => ({ lead: mark, text })),
            columns,
          ),
          '',
        ];
  const lines = [
    ...wrapAfterLead('', plan.headline, columns),
    '',
    ...list(paint('strong', 'What happens'), '-', plan.steps),
    ...list(paint('bad', 'Consider first'), paint('bad', '!'), plan.warnings),
  ];
  // With `-o json`, the person must still see what the question is about.
  for (const line of lines) format === 'table' ? terminal.out(line) : terminal.note(line);
  await confirm(context, plan.question);
}

/** A plan whose orders need a step after the person has agreed. */
interface LateOrders extends Omit<PlannedOrders, 'orders'> {
  prepare(): Promise<PlannedOrders['orders']>;
}

/** Shows a plan, asks, gives the orders, and prints the progress until the controller has carried them out. */
export async function carryOutOrders(
  context: CommandContext,
  operator: Operator,
  { plan, options }: { readonly plan: PlannedOrders | LateOrders; readonly options: z.output<typeof FOLLOW> },
): Promise<ExitCode> {
  const timeout = timeoutOf(options.timeout);
  const { pause } = (await loadMemory(operator)).records;
  if (pause !== undefined) note(context, `note: ${pauseWarning(pause)}`);
  await confirmPlan(context, plan);
  const orders = await giveDiskOrders(operator, 'orders' in plan ? plan.orders : await plan.prepare());
  const waits = options.wait && pause === undefined;
  const followed = waits ? await followOrders(context, operator, { orders, timeout }) : undefined;
  const isDone = followed?.end === 'done';
  const last = isDone
    ? `Done after ${age(followed.milliseconds)}. ${plan.result}`
    : 'Gave the order. `everswarm volumes` shows its progress.';
  print(context, {
    data: { cluster: operator.cluster, orders, done: isDone },
    lines: () => (isDone || !waits ? wrapAfterLead('', last, context.terminal.columns) : []),
  });
  return followed?.exit ?? EXIT.done;
}

/** Carries out `--undo`. @param command the subcommand, e.g. `move` */
export async function undoOrders(
  context: CommandContext,
  operator: Operator,
  { volume, command }: { readonly volume: string; readonly command: string },
): Promise<ExitCode> {
  const orders = ordersToWithdraw((await loadMemory(operator)).records, volume, command);
  for (const order of orders) note(context, `${order.volume}: ${order.by} asked to ${orderInWords(order)}.`);
  await confirm(context, orders.length === 1 ? 'Withdraw this order?' : 'Withdraw these orders?');
  const withdrawn = await withdrawDiskOrders(operator, orders);
  const isWithdrawn = (name: string) => withdrawn.some((one) => one.volume === name);
  const said = orders.map(({ volume: name }) =>
    isWithdrawn(name)
      ? `Withdrew the order. ${name} continues with the data that it has.`
      : `Too late: the order about ${name} is carried out.`,
  );
  print(context, {
    data: { cluster: operator.cluster, withdrawn },
    lines: () => said.flatMap((text) => wrapAfterLead('', text, context.terminal.columns)),
  });
  return withdrawn.length === orders.length ? EXIT.done : EXIT.failed;
}
