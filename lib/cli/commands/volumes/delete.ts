import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import { giveDiskOrders, openOrder } from '../../../operate/disks/disk-orders.ts';
import { OperateError } from '../../../operate/errors.ts';
import type { Operator } from '../../../operate/operator.ts';
import { pauseWarning } from '../../../operate/pause.ts';
import { loadMemory } from '../../../operate/situation.ts';
import { checkRights, deleteDisks } from '../../../services/disks/orders/delete-disks.ts';
import { planDeletion, type VolumeDeletion } from '../../../services/disks/orders/propose-deletion.ts';
import { type CommandDefinition, optionsOf } from '../../command.ts';
import type { CommandContext } from '../../command-context.ts';
import { EXIT, type ExitCode } from '../../exit-codes.ts';
import { timeoutOf } from '../../option-values.ts';
import { ownPrices } from '../../system/own-prices.ts';
import { wrapAfterLead } from '../../terminal/layout.ts';
import { print } from '../../terminal/output.ts';
import { volumeNamed } from '../services/project.ts';
import { confirmPlan, ORDER, TIMEOUT_OPTION, UNDO_OPTION, undoOrders, VOLUME_OPERAND } from './carry-out-orders.ts';
import { followOrders, note, watcherOf } from './follow-orders.ts';

const OPTIONS = ORDER.omit({ wait: true }).extend({ disk: z.string().optional() });

export const deleteCommand: CommandDefinition = {
  detail: [
    'It refuses while a service uses the volume. Afterwards, a new volume with the name begins empty. ' +
      'If you interrupt it, run it again.',
    "It needs your own permissions to delete volumes and to take and tag snapshots. The controller doesn't have them.",
  ],
  operands: [VOLUME_OPERAND],
  options: [
    { flags: '--disk <id>', what: 'delete only this disk, which the volume no longer has' },
    TIMEOUT_OPTION,
    UNDO_OPTION,
  ],
  changes: true,
  examples: [
    { line: 'volumes delete shop_data', what: 'delete the volume' },
    { line: 'volumes delete shop_data --disk vol-0a1b2c3d4e5f60718', what: 'delete the disk that a restore left' },
  ],
  async run(context, given) {
    const volume = await volumeNamed(context, given.operands[0] ?? '');
    const options = optionsOf(given, OPTIONS);
    const timeout = timeoutOf(options.timeout);
    const request = { volume, disk: options.disk, own: ownPrices(context.world) };
    const { operator } = await context.connect();
    if (options.undo) return undoOrders(context, operator, { volume, command: 'delete' });
    const plan = () => planDeletion(operator, request, (progress) => note(context, progress));
    const { situation, deletion } = await plan();
    if (deletion === undefined) {
      const data = { cluster: operator.cluster, volume, deleted: [], lastSnapshots: [] };
      print(context, { data, lines: () => [`No change: ${volume} has nothing left to delete.`] });
      return EXIT.done;
    }
    const { pause } = situation.cluster.records;
    if (pause !== undefined && (deletion.needsRelease || deletion.isLost))
      note(context, `note: ${pauseWarning(pause)}`);
    await checkRights(operator, deletion);
    await confirmPlan(context, deletion);
    // The question may have been open for long.
    if (!context.yes) refuseChanged(deletion, (await plan()).deletion);
    return carryOut(context, operator, { deletion, timeout });
  },
};

function refuseChanged(shown: VolumeDeletion, now: VolumeDeletion | undefined): void {
  const gist = ({ needsRelease, isLost, isAwaited, disks }: VolumeDeletion) => [
    needsRelease,
    isLost,
    isAwaited,
    disks.map(({ id }) => id),
  ];
  if (now !== undefined && isDeepStrictEqual(gist(shown), gist(now))) return;
  throw new OperateError(
    'UnfitDisk',
    `${shown.volume} has changed meanwhile. Nothing was deleted`,
    'Repeat the command.',
  );
}

async function carryOut(
  context: CommandContext,
  operator: Operator,
  { deletion, timeout }: { readonly deletion: VolumeDeletion; readonly timeout: number },
): Promise<ExitCode> {
  const { clock } = context.world;
  const { volume, disks, isWhole } = deletion;
  const watcher = watcherOf(context, timeout);
  const giveUpAt = clock.monotonic() + timeout;
  const unfinished = (exit: ExitCode): ExitCode => {
    note(context, 'No disk is deleted yet. To continue, repeat the command.');
    return exit;
  };
  const release = async () => {
    const open = openOrder((await loadMemory(operator)).records, volume);
    const orders = open?.what === 'release' ? [open] : await giveDiskOrders(operator, [{ what: 'release', volume }]);
    return followOrders(context, operator, { orders, timeout: giveUpAt - clock.monotonic() });
  };
  if (deletion.needsRelease) {
    const { end, exit } = await release();
    if (end !== 'done') return unfinished(exit);
  }
  const lastSnapshots = await deleteDisks(operator, deletion, watcher);
  if (lastSnapshots === undefined) return unfinished(watcher.signal.aborted ? EXIT.interrupted : EXIT.notWhole);
  // This comes last, because the controller holds the volume as long as a disk or a backup has its name.
  if (deletion.isLost) {
    const { end, exit } = await release();
    if (end !== 'done') return exit;
  }
  const deleted = disks.map(({ id }) => id);
  const last = lastSnapshots.at(-1);
  const back =
    last === undefined ? '' : ` \`everswarm volumes restore ${volume} --backup ${last}\` brings its data back.`;
  print(context, {
    data: { cluster: operator.cluster, volume, deleted, lastSnapshots },
    lines: () =>
      wrapAfterLead('', `Deleted ${isWhole ? volume : deleted.join(', ')}.${back}`, context.terminal.columns),
  });
  return EXIT.done;
}
