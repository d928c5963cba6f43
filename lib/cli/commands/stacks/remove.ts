import { counted } from '../../../base/text/words.ts';
import { logDecision } from '../../../operate/operator.ts';
import { endingData } from '../../../services/commands/check-data.ts';
import { isUnderWay, removeWithRuns, runsOfStack } from '../../../services/commands/jobs/runs.ts';
import { readStayingDisks } from '../../../services/disks/read-facts.ts';
import { findLeftovers, removeLocalNetworks } from '../../../services/swarm/leftovers.ts';
import { withSession } from '../../../services/swarm/session.ts';
import { readServices, unknownStack } from '../../../services/swarm/stack-state.ts';
import { CliError } from '../../cli-error.ts';
import type { CommandDefinition } from '../../command.ts';
import { EXIT } from '../../exit-codes.ts';
import { ownPrices } from '../../system/own-prices.ts';
import { confirm } from '../../terminal/confirm.ts';
import { wrapAfterLead } from '../../terminal/layout.ts';
import { print, printWarnings } from '../../terminal/output.ts';

export const remove: CommandDefinition = {
  detail: [
    'Volumes keep their data. It names the disks that stay, with their price.',
    'Its releases are removed, too. So are the runs of its jobs, also those that are under way.',
  ],
  operands: [{ syntax: '<stack>', what: 'e.g. shop' }],
  changes: true,
  examples: [{ line: 'remove shop', what: 'stop all services of this stack' }],
  async run(context, given) {
    const stack = given.operands[0] ?? '';
    const { operator, secrets } = await context.connect();
    const { names, runs, disks } = await withSession(operator, async (session) => {
      const read = await readServices(session);
      const all = read.services;
      const services = all.filter((service) => service.stack === stack).map(({ name }) => name);
      const left = services.length === 0 ? await findLeftovers(operator, session, stack) : undefined;
      if (left?.kinds.length === 0) throw unknownStack(stack, all);
      context.terminal.note(
        left === undefined
          ? `${stack} has ${counted(services.length, 'service')}: ${services.join(', ')}`
          : `${stack} has no services, but a deployment has left ${left.kinds.map((kind) => `${kind}s`).join(', ')}`,
      );
      for (const { runOf } of runsOfStack(read, stack).filter(isUnderWay)) {
        context.terminal.note(`A run of ${runOf} is under way, and will be stopped.`);
      }
      const staying = await readStayingDisks(operator, session, { stack, prices: ownPrices(context.world) });
      printWarnings(context, await endingData(operator, session, stack));
      await confirm(context, `Remove ${stack} from ${operator.cluster}?`);
      const { exitCode, stderr, runs: removed } = await removeWithRuns(session, read, stack);
      await removeLocalNetworks(operator, stack, left?.managers ?? []);
      // Newer engines fail if they find nothing, and the jobs may have been all.
      const hadOnlyJobs = left === undefined && all.every((one) => one.stack !== stack || one.jobLabels);
      if (exitCode === 0 || (hadOnlyJobs && (await findLeftovers(operator, session, stack)).kinds.length === 0)) {
        return { names: services, runs: removed, disks: staying };
      }
      throw new CliError(EXIT.failed, `${stack} is not removed completely: ${stderr.trim()}`, 'Run the command again.');
    });
    await logDecision(operator, { name: 'remove-stack', subject: stack, reason: 'removed' });
    if ((await secrets?.record(stack))?.isUsed) {
      context.terminal.note(
        `note: the stored secrets of ${stack} stay, until \`everswarm secrets remove ${stack} --all\``,
      );
    }
    print(context, {
      data: {
        stack,
        removed: names,
        ...(runs.length > 0 && { runs }),
        ...(disks.length > 0 && { disks: disks.map(({ words: _, ...disk }) => disk) }),
      },
      lines: () => [
        `Removed ${stack}${runs.length === 0 ? '' : `, and ${counted(runs.length, 'run')} of its jobs`}.`,
        ...disks.flatMap(({ words }) => wrapAfterLead('', words, context.terminal.columns)),
      ],
    });
    return EXIT.done;
  },
};
