import { backUpVolume } from '../../../services/back-up-volume.ts';
import { type CommandDefinition, parseOptions } from '../../command.ts';
import { EXIT } from '../../exit-codes.ts';
import { parseTimeout } from '../../option-values.ts';
import { wrapAfterLead } from '../../terminal/layout.ts';
import { print } from '../../terminal/output.ts';
import { FOLLOW } from '../change/carry-out.ts';
import { LEADING_STACK, resolveVolumeOperands } from '../services/short-names.ts';
import { createCommandTools } from '../stacks/dialogue.ts';
import { TIMEOUT_OPTION, VOLUME_OPERAND } from './orders.ts';

export const backupCommand: CommandDefinition = {
  detail: [
    'The backup has the data of this moment, and the services keep running. It stays until you delete it.',
    'AWS needs minutes to complete it, or hours for much new data. Only a restore must wait for that.',
    'It is neither locked nor copied to another Region: `lock` and `copyTo` protect only the scheduled backups.',
  ],
  operands: [LEADING_STACK, VOLUME_OPERAND],
  options: [{ flags: '--no-wait', what: "don't wait until the backup is complete" }, TIMEOUT_OPTION],
  changes: true,
  examples: [{ line: 'volumes backup guestbook_data', what: 'take a backup before a risky change' }],
  async run(context, args) {
    const volume = await resolveVolumeOperands(context, args.operands, { needsName: context.yes });
    const options = parseOptions(args, FOLLOW);
    const timeout = parseTimeout(options.timeout);
    const { operator } = await context.connect();
    const waiting = { waits: options.wait, timeout };
    const { backup, isComplete, isInterrupted, unprotected } = await backUpVolume(
      createCommandTools(context),
      volume,
      waiting,
    );
    const state = isComplete ? 'is complete' : `is not complete yet; \`everswarm volumes ${volume}\` shows when it is`;
    print(context, {
      data: {
        cluster: operator.cluster,
        volume,
        backup,
        done: isComplete,
        ...(unprotected && { nextProtectedAt: unprotected.nextProtectedAt }),
      },
      lines: () => [
        ...wrapAfterLead('', `The backup ${state}. It costs money until you delete it.`, context.terminal.columns),
        `  to return to it:  everswarm volumes restore ${volume} --backup ${backup}`,
        `  to delete it:     aws ec2 delete-snapshot --snapshot-id ${backup}`,
        ...(unprotected ? wrapAfterLead('', unprotected.text, context.terminal.columns) : []),
      ],
    });
    if (isComplete || !options.wait) return EXIT.done;
    return isInterrupted ? EXIT.interrupted : EXIT.notWhole;
  },
};
