import * as z from 'zod';
import { readDiskSituation, refuseUnknown } from '../../../operate/disks/disk-situation.ts';
import { readHousehold } from '../../../services/disks/orders/choose-home.ts';
import { proposeMove } from '../../../services/disks/orders/propose-move.ts';
import { CliError } from '../../cli-error.ts';
import { type CommandDefinition, optionsOf } from '../../command.ts';
import { EXIT } from '../../exit-codes.ts';
import { ownPrices } from '../../system/own-prices.ts';
import { print } from '../../terminal/output.ts';
import { volumeNamed } from '../services/project.ts';
import { carryOutOrders, ORDER, ORDER_OPTIONS, undoOrders, VOLUME_OPERAND } from './carry-out-orders.ts';

const OPTIONS = ORDER.extend({ fromBackup: z.boolean().default(false) });

export const moveCommand: CommandDefinition = {
  detail: [
    'Its services stop until the data is there. Volumes that share a service with it move too.',
    'Within a zone, the disk itself moves. To another zone, a snapshot carries the data.',
  ],
  operands: [VOLUME_OPERAND, { syntax: '[home]', what: 'a logical ID that runs services' }],
  options: [
    {
      flags: '--from-backup',
      what: 'use its newest backup, because its zone is down; newer writes are lost',
      destroys: true,
    },
    ...ORDER_OPTIONS,
  ],
  changes: true,
  examples: [
    { line: 'volumes move shop_data 10.42.1.10', what: 'move it with all its data' },
    { line: 'volumes move shop_data 10.42.1.10 --from-backup', what: 'run it elsewhere while its zone is down' },
  ],
  async run(context, given) {
    const [typed = '', to] = given.operands;
    const volume = await volumeNamed(context, typed);
    const { fromBackup, undo, ...options } = optionsOf(given, OPTIONS);
    if (undo) return undoOrders(context, (await context.connect()).operator, { volume, command: 'move' });
    if (to === undefined) {
      const remedy = `Name a logical ID from \`everswarm status\`, e.g. \`everswarm volumes move ${volume} 10.42.1.10\`.`;
      throw new CliError(EXIT.usage, 'the new home is missing', remedy);
    }
    const own = ownPrices(context.world);
    const { operator } = await context.connect();
    const situation = await readDiskSituation(operator);
    refuseUnknown(situation, volume);
    const plan = proposeMove(situation, {
      household: await readHousehold(operator, situation.cluster, volume),
      to,
      fromBackup,
      own,
    });
    if (plan !== undefined) return carryOutOrders(context, operator, { plan, options });
    const data = { cluster: operator.cluster, orders: [], done: true };
    print(context, { data, lines: () => [`No change: ${to} is the home of ${volume} already.`] });
    return EXIT.done;
  },
};
