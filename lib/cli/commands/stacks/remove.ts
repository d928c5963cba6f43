import * as z from 'zod';
import { counted } from '../../../base/text/words.ts';
import { explainPausedRemoval, isSwarmHalted } from '../../../services/commands/halted-swarm.ts';
import { removeStack } from '../../../services/remove.ts';
import { CliError } from '../../cli-error.ts';
import { type CommandDefinition, parseOptions } from '../../command.ts';
import type { CommandContext } from '../../command-context.ts';
import { EXIT, type ExitCode } from '../../exit-codes.ts';
import { wrapAfterLead } from '../../terminal/layout.ts';
import { print } from '../../terminal/output.ts';
import { chooseStackToChange } from '../services/project.ts';
import { MAKE_PUBLIC_OPTION, SKIP_OPTION } from './compose-files.ts';
import { createCommandTools } from './dialogue.ts';

const OPTIONS = z.object({
  deleteDisposable: z.boolean().default(false),
  ifRunning: z.boolean().default(false),
  makePublic: z.array(z.string()).default([]),
  skip: z.array(z.string()).default([]),
});

export const remove: CommandDefinition = {
  detail: [
    'Volumes keep their data. It names the disks that stay, with their price.',
    'Data that a task has outside its volumes is copied to a new disk, which the next deployment mounts.',
    'Its releases are removed, too. So are the runs of its jobs, also those that are under way.',
  ],
  operands: [{ syntax: '[stack]', what: 'e.g. guestbook; --yes needs it [that of your project]' }],
  options: [
    {
      flags: '--delete-disposable',
      what: 'also delete its local `disposable` volumes that no other stack mounts',
      destroys: true,
    },
    { flags: '--if-running', what: 'do nothing if the controller is paused and no machine runs' },
    SKIP_OPTION,
    MAKE_PUBLIC_OPTION,
  ],
  changes: true,
  examples: [{ line: 'remove guestbook', what: 'stop all services of this stack' }],
  async run(context, args) {
    if (context.yes && args.operands.length === 0) {
      throw new CliError(
        EXIT.usage,
        '--yes needs the name of the stack',
        'Name it: `everswarm remove guestbook --yes`.',
      );
    }
    const stack = args.operands[0] ?? (await chooseStackToChange(context));
    context.subject.stack = stack;
    const { ifRunning, deleteDisposable, makePublic, skip } = parseOptions(args, OPTIONS);
    const { operator } = await context.connect();
    if (ifRunning && (await isSwarmHalted(operator))) return reportHalted(context, stack);
    const { services, runs, disks, deletedVolumes } = await removeStack(createCommandTools(context), {
      stack,
      deleteDisposable,
      skip,
      canAsk: !context.yes,
      publicHosts: makePublic,
    }).catch(async (error: unknown) => {
      throw await explainPausedRemoval(error, operator, stack);
    });
    print(context, {
      data: {
        stack,
        removed: services,
        ...(deletedVolumes.length > 0 && { deletedVolumes }),
        ...(runs.length > 0 && { runs }),
        ...(disks.length > 0 && { disks: disks.map(({ words: _, ...disk }) => disk) }),
      },
      lines: () => [
        `Removed ${stack}${runs.length === 0 ? '' : `, and ${counted(runs.length, 'run')} of its jobs`}.`,
        ...(deletedVolumes.length > 0 ? [`Deleted ${deletedVolumes.join(', ')}.`] : []),
        ...disks.flatMap(({ words }) => wrapAfterLead('', words, context.terminal.columns)),
      ],
    });
    return EXIT.done;
  },
};

function reportHalted(context: CommandContext, stack: string): ExitCode {
  const text =
    `Nothing of ${stack} is running, because the cluster has no running machine and its controller is paused. ` +
    `${stack} is not removed: its services start again if you run \`everswarm cluster resume\`.`;
  print(context, {
    data: { stack, removed: [], halted: true },
    lines: () => wrapAfterLead('', text, context.terminal.columns),
  });
  return EXIT.done;
}
