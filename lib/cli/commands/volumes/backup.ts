import { readDiskSituation, recordOf, refuseUnknown } from '../../../operate/disks/disk-situation.ts';
import { OperateError } from '../../../operate/errors.ts';
import { watcherOf } from '../../../services/disks/orders/follow-orders.ts';
import { awaitSnapshots, takeBackup } from '../../../services/disks/orders/take-snapshots.ts';
import { type CommandDefinition, optionsOf } from '../../command.ts';
import { EXIT } from '../../exit-codes.ts';
import { timeoutOf } from '../../option-values.ts';
import { wrapAfterLead } from '../../terminal/layout.ts';
import { note, print } from '../../terminal/output.ts';
import { FOLLOW } from '../change/carry-out.ts';
import { volumeNamed } from '../services/project.ts';
import { commandToolsOf } from '../stacks/dialogue.ts';
import { TIMEOUT_OPTION, VOLUME_OPERAND } from './orders.ts';

export const backupCommand: CommandDefinition = {
  detail: [
    'The backup has the data of this moment, and the services keep running. It stays until you delete it.',
    'AWS needs minutes to complete it, or hours for much new data. Only a restore must wait for that.',
  ],
  operands: [VOLUME_OPERAND],
  options: [{ flags: '--no-wait', what: "don't wait until the backup is complete" }, TIMEOUT_OPTION],
  changes: true,
  examples: [{ line: 'volumes backup shop_data', what: 'take a backup before a risky change' }],
  async run(context, given) {
    const volume = await volumeNamed(context, given.operands[0] ?? '');
    const options = optionsOf(given, FOLLOW);
    const timeout = timeoutOf(options.timeout);
    const { operator } = await context.connect();
    const situation = await readDiskSituation(operator);
    refuseUnknown(situation, volume);
    const record = recordOf(situation.cluster, volume);
    if (record?.state !== 'used' || record.diskId === undefined) {
      throw new OperateError('UnfitDisk', `${volume} has no disk with data`, `See \`everswarm volumes ${volume}\`.`);
    }
    const watcher = watcherOf(commandToolsOf(context), timeout);
    const backup = await takeBackup(operator, { volume, id: record.diskId }, watcher);
    if (options.wait) note(context, "Waiting for AWS to complete it. Ctrl-C doesn't stop the backup.");
    const awaited = { volume, ids: [backup], ifFailed: `${volume} has no new backup` };
    const isComplete = options.wait && (await awaitSnapshots(operator, awaited, watcher));
    const state = isComplete ? 'is complete' : `is not complete yet; \`everswarm volumes ${volume}\` shows when it is`;
    print(context, {
      data: { cluster: operator.cluster, volume, backup, done: isComplete },
      lines: () => [
        ...wrapAfterLead('', `The backup ${state}. It costs money until you delete it.`, context.terminal.columns),
        `  to return to it:  everswarm volumes restore ${volume} --backup ${backup}`,
        `  to delete it:     aws ec2 delete-snapshot --snapshot-id ${backup}`,
      ],
    });
    if (isComplete || !options.wait) return EXIT.done;
    return watcher.signal.aborted ? EXIT.interrupted : EXIT.notWhole;
  },
};
