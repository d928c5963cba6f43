import * as z from 'zod';
import { describeEarlierPause, pauseController, resumeController } from '../../../operate/pause.ts';
import { type CommandDefinition, parseOptions } from '../../command.ts';
import { EXIT } from '../../exit-codes.ts';
import { confirm } from '../../terminal/confirm.ts';
import { print } from '../../terminal/output.ts';
import { REASON, REASON_OPTION } from '../change/rollout.ts';

export const pause: CommandDefinition = {
  detail: [
    'The controller repairs nothing until `everswarm cluster resume`. It keeps measuring, so metrics and alarms stay correct.',
  ],
  options: [REASON_OPTION],
  changes: true,
  onOtherVersion: 'warn',
  examples: [{ line: 'cluster pause -r "network maintenance until 15:00"', what: 'tell your colleagues why' }],
  async run(context, args) {
    const { reason } = parseOptions(args, REASON);
    const { operator } = await context.connect();
    await confirm(context, `Pause the controller of ${operator.cluster}? It repairs nothing until you resume it.`);
    const { pause, wasPaused } = await pauseController(operator, reason);
    const outcome = wasPaused ? describeEarlierPause(pause) : `Paused the controller of ${operator.cluster}.`;
    print(context, {
      data: { cluster: operator.cluster, pause },
      lines: () => [`${outcome} Resume it with \`everswarm cluster resume\`.`],
    });
    return EXIT.done;
  },
};

const RESUME_OPTIONS = z.object({ force: z.boolean().default(false) });

export const resume: CommandDefinition = {
  detail: ['The command refuses while you have stopped machines, because the controller would terminate them.'],
  options: [{ flags: '--force', what: 'let the controller terminate and replace stopped machines' }],
  changes: true,
  onOtherVersion: 'warn',
  examples: [{ line: 'cluster resume', what: 'run `everswarm cluster plan` first to see what the controller will do' }],
  async run(context, args) {
    const { force } = parseOptions(args, RESUME_OPTIONS);
    const { operator } = await context.connect();
    const risk = force ? ' It terminates each stopped machine.' : '';
    await confirm(context, `Resume the controller of ${operator.cluster}?${risk}`);
    const was = await resumeController(operator, { isForced: force });
    print(context, {
      data: { cluster: operator.cluster, was },
      lines: () => [`Resumed the controller of ${operator.cluster}. ${was.by} had paused it: ${was.reason}.`],
    });
    return EXIT.done;
  },
};
