import * as z from 'zod';
import { counted } from '../../../base/text/words.ts';
import { logDecision, type Operator } from '../../../operate/operator.ts';
import { endingData } from '../../../services/commands/check-data.ts';
import { deleteLocalVolumes, disposableVolumes } from '../../../services/commands/disposable-volumes.ts';
import { isUnderWay, removeWithRuns, runsOfStack } from '../../../services/commands/jobs/runs.ts';
import { readStayingDisks, readVolumeFacts } from '../../../services/disks/read-facts.ts';
import { startsBeforeRemoval, writeMarks } from '../../../services/plan/record/first-starts.ts';
import { isOfStack } from '../../../services/rules/disks/services.ts';
import { findLeftovers, removeLocalNetworks } from '../../../services/swarm/leftovers.ts';
import { withSession } from '../../../services/swarm/session.ts';
import { readServices, unknownStack } from '../../../services/swarm/stack-state.ts';
import { readUsers, type VolumeUser } from '../../../services/swarm/volume-users.ts';
import { CliError } from '../../cli-error.ts';
import { type CommandDefinition, optionsOf } from '../../command.ts';
import type { CommandContext } from '../../command-context.ts';
import { EXIT } from '../../exit-codes.ts';
import { ownPrices } from '../../system/own-prices.ts';
import { confirm } from '../../terminal/confirm.ts';
import { wrapAfterLead } from '../../terminal/layout.ts';
import { print, printWarnings } from '../../terminal/output.ts';
import { stackToChange } from '../services/project.ts';

const OPTIONS = z.object({ deleteDisposable: z.boolean().default(false) });

export const remove: CommandDefinition = {
  detail: [
    'Volumes keep their data. It names the disks that stay, with their price.',
    'Its question names the data without a disk, which is lost.',
    'Its releases are removed, too. So are the runs of its jobs, also those that are under way.',
  ],
  operands: [{ syntax: '[stack]', what: 'e.g. shop; --yes needs it [that of your project]' }],
  options: [
    {
      flags: '--delete-disposable',
      what: 'also delete its local `disposable` volumes that no other stack mounts',
      destroys: true,
    },
  ],
  changes: true,
  examples: [{ line: 'remove shop', what: 'stop all services of this stack' }],
  async run(context, given) {
    if (context.yes && given.operands.length === 0) {
      throw new CliError(EXIT.usage, '--yes needs the name of the stack', 'Name it: `everswarm remove shop --yes`.');
    }
    const stack = given.operands[0] ?? (await stackToChange(context));
    const { operator, secrets, containers } = await context.connect();
    const { deleteDisposable } = optionsOf(given, OPTIONS);
    const { names, runs, disks, doomed } = await withSession(operator, async (session) => {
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
      const starts = await startsBeforeRemoval({ operator, session, containers }, stack);
      printWarnings(context, starts.warnings);
      const doomed = await askToRemove(context, operator, { stack, users: await readUsers(session), deleteDisposable });
      await writeMarks(session, starts.marks);
      const { exitCode, stderr, runs: removed } = await removeWithRuns(session, read, stack);
      await removeLocalNetworks(operator, stack, left?.managers ?? []);
      // Newer engines fail if they find nothing, and the jobs may have been all.
      const hadOnlyJobs = left === undefined && all.every((one) => one.stack !== stack || one.jobLabels);
      if (exitCode === 0 || (hadOnlyJobs && (await findLeftovers(operator, session, stack)).kinds.length === 0)) {
        return { names: services, runs: removed, disks: staying, doomed };
      }
      throw new CliError(EXIT.failed, `${stack} is not removed completely: ${stderr.trim()}`, 'Run the command again.');
    });
    await logDecision(operator, { name: 'remove-stack', subject: stack, reason: 'removed' });
    if ((await secrets?.record(stack))?.isUsed) {
      context.terminal.note(
        `note: the stored secrets of ${stack} stay, until \`everswarm secrets remove ${stack} --all\``,
      );
    }
    if (doomed.length > 0) await deleteVolumes(context, operator, doomed);
    print(context, {
      data: {
        stack,
        removed: names,
        ...(doomed.length > 0 && { deletedVolumes: doomed }),
        ...(runs.length > 0 && { runs }),
        ...(disks.length > 0 && { disks: disks.map(({ words: _, ...disk }) => disk) }),
      },
      lines: () => [
        `Removed ${stack}${runs.length === 0 ? '' : `, and ${counted(runs.length, 'run')} of its jobs`}.`,
        ...(doomed.length > 0 ? [`Deleted ${doomed.join(', ')}.`] : []),
        ...disks.flatMap(({ words }) => wrapAfterLead('', words, context.terminal.columns)),
      ],
    });
    return EXIT.done;
  },
};

/** Says what happens to the data without a disk, and asks. @returns the local volumes to delete */
async function askToRemove(
  context: CommandContext,
  operator: Operator,
  { stack, users, deleteDisposable }: { stack: string; users: readonly VolumeUser[]; deleteDisposable: boolean },
): Promise<readonly string[]> {
  const ending = await endingData(
    operator,
    users.filter((user) => isOfStack(user, stack)),
  );
  printWarnings(
    context,
    ending.map(({ warning }) => warning),
  );
  const doomed: string[] = [];
  for (const { volume, obstacle } of disposableVolumes(stack, users)) {
    const why = obstacle === undefined ? 'unless you add --delete-disposable' : `because ${obstacle}`;
    if (deleteDisposable && obstacle === undefined) doomed.push(volume);
    else context.terminal.note(`The disposable volume ${volume} stays on its machines, ${why}.`);
  }
  const lost = [...ending.flatMap(({ places }) => places), ...doomed];
  const loss = lost.length === 0 ? '' : `, and lose the data in ${lost.join(', ')}`;
  await confirm(context, `Remove ${stack} from ${operator.cluster}${loss}?`);
  return doomed;
}

async function deleteVolumes(context: CommandContext, operator: Operator, volumes: readonly string[]): Promise<void> {
  const left = await deleteLocalVolumes(operator, volumes, await readVolumeFacts(operator, ownPrices(context.world)));
  if (left.length === 0) return;
  const found = `the stack is removed, but ${left.join(', ')} may still have ${volumes.join(', ')}`;
  throw new CliError(EXIT.failed, found, `Run \`docker volume rm ${volumes.join(' ')}\` there.`);
}
