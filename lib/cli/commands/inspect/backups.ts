import { counted, formatAge } from '../../../base/text/words.ts';
import { type BackupList, listBackups } from '../../../operate/backups/list-backups.ts';
import { backupSizeInWords } from '../../../operate/disks/in-words.ts';
import { formatDollars } from '../../../spec/cost/dollars.ts';
import type { CommandDefinition } from '../../command.ts';
import { EXIT } from '../../exit-codes.ts';
import { readCustomPrices } from '../../system/own-prices.ts';
import { fitTable, wrapAfterLead } from '../../terminal/layout.ts';
import { print } from '../../terminal/output.ts';
import { clockTime } from '../../terminal/times.ts';

/** The indexes of the columns that are left out in a narrow terminal: first GROUP (2), then BACKUP (0). */
const EXPENDABLE = [2, 0];

const LEFTOVERS =
  'AWS will never delete those marked with *. Delete each when you no longer need it: ' +
  '`aws ec2 delete-snapshot --snapshot-id BACKUP`.';

export const backups: CommandDefinition = {
  detail: [
    'It also lists those of an earlier cluster with the same name. `everswarm volumes` lists those of services.',
  ],
  examples: [{ line: 'rescue backups', what: 'show all backups, the newest first' }],
  async run(context) {
    const { operator } = await context.connect();
    const list = await listBackups(operator, readCustomPrices(context.world));
    const { paint, terminal, world } = context;
    const now = world.clock.now();
    print(context, {
      data: list,
      lines: () => [
        ...(list.backups.length === 0 ? [] : formatBackupTable(list, now, terminal.columns)),
        ...wrapAfterLead('', `${paint('strong', String(list.backups.length))} ${summarise(list)}`, terminal.columns),
        ...(list.leftovers.length === 0 ? [] : wrapAfterLead('', LEFTOVERS, terminal.columns)),
        ...(list.ofDisks === 0 ? [] : wrapAfterLead('', ofDisks(list), terminal.columns)),
      ],
    });
    return EXIT.done;
  },
};

function formatBackupTable(
  { backups: listedBackups, leftovers }: BackupList,
  now: number,
  columns: number | undefined,
): readonly string[] {
  const rows = listedBackups.map(({ id, logicalId, group = '', takenAt, state, bytes }) => [
    id,
    logicalId,
    group,
    clockTime(takenAt, now),
    `${formatAge(now - takenAt)}${leftovers.includes(id) ? ' *' : ''}`,
    backupSizeInWords({ state, bytes }),
  ]);
  return [...fitTable(['BACKUP', 'ADDRESS', 'GROUP', 'TAKEN', 'AGE', 'SIZE'], rows, columns, EXPENDABLE), ''];
}

function ofDisks({ ofDisks: count }: BackupList): string {
  return `The disks of services have ${counted(count, 'backup')} besides. \`everswarm volumes\` lists them.`;
}

function summarise({ backups: listedBackups, declared, price }: BackupList): string {
  const rules = Object.entries(declared).map(([name, { every, keep }]) => `${name} every ${every}, the last ${keep}`);
  const what = listedBackups.length === 1 ? 'backup' : 'backups';
  const plan = rules.length === 0 ? 'swarm.yaml declares none.' : `Declared: ${rules.join('; ')}.`;
  if (listedBackups.length === 0 || price === undefined) return `${what}. ${plan}`;
  const [least, most] = [formatDollars(price.least), formatDollars(price.most)];
  const range = least === most ? least : `${least} to ${most}`;
  if (listedBackups.length === 1) return `${what}. ${plan} It costs ${range} a month.`;
  return `${what}. ${plan} They cost ${range} a month, because AWS stores only what has changed between them.`;
}
