import * as z from 'zod';
import { OperateError } from '../../../operate/errors.ts';
import { chooseServices } from '../../../services/commands/choose-service.ts';
import { readUsage } from '../../../services/commands/usage/read-usage.ts';
import type { UsageOverview } from '../../../services/commands/usage/usage-overview.ts';
import { type CommandDefinition, parseOptions } from '../../command.ts';
import { EXIT } from '../../exit-codes.ts';
import { keepDrawing } from '../../terminal/keep-drawing.ts';
import { print } from '../../terminal/output.ts';
import { topLines } from '../../views/top-view.ts';
import { joinStackAndName, LEADING_STACK, MAY_MEAN_MAIN_STACK, resolveServiceName } from '../services/short-names.ts';

const OPTIONS = z.object({ watch: z.boolean().default(false) });

export const top: CommandDefinition = {
  detail: [
    'It shows what they use beside what they reserve, and their limits. CPU is counted in processors, as in a Compose ' +
      'file. Memory is counted as by `docker stats`.',
    'It names burstable machines, such as t4g.small, that are busy enough to pay for CPU credits.',
  ],
  operands: [LEADING_STACK, { syntax: '[name]', what: 'a stack or a service' }],
  options: [{ flags: '-w, --watch', what: 'keep refreshing until interrupted' }],
  examples: [
    { line: 'top', what: 'show all services and machines' },
    { line: 'top guestbook --watch', what: 'watch the services of a stack, and their machines' },
    { line: 'top guestbook_web', what: 'show each task of a service' },
    { line: 'top -o json', what: 'print the figures for a program' },
  ],
  async run(context, args) {
    const { watch } = parseOptions(args, OPTIONS);
    const typed = joinStackAndName(args.operands);
    const name = typed === undefined ? undefined : await resolveServiceName(context, typed, MAY_MEAN_MAIN_STACK);
    const { paint, terminal } = context;
    const { operator, region } = await context.connect();
    const read = () => readUsage(operator, name === undefined ? undefined : (all) => chooseServices(all, name));
    const lines = (usage: UsageOverview, rows?: number) =>
      topLines(usage, { paint, columns: terminal.columns, rows, region, name });
    if (watch) {
      const instead = 'Run `everswarm top -o json` in a loop.';
      // While the managers elect a leader, none can list the services, so such an error doesn't end `--watch`.
      const isTransient = (error: unknown) => error instanceof OperateError;
      await keepDrawing(context, { pauseSeconds: 5, slowAfterSeconds: 5, instead, read, isTransient, lines });
    } else {
      const usage = await read();
      print(context, { data: usage, lines: () => lines(usage) });
    }
    return EXIT.done;
  },
};
