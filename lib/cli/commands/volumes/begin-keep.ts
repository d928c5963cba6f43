import type { DiskOrder } from '../../../cluster/disks/records.ts';
import { wake } from '../../../operate/change/proposal.ts';
import { giveDiskOrders } from '../../../operate/disks/disk-orders.ts';
import type { Operator } from '../../../operate/operator.ts';
import { pauseWarning } from '../../../operate/pause.ts';
import { loadMemory } from '../../../operate/situation.ts';
import { awaitCopy, type CopyOut, copyOutOf, foldersNamed, withFolders } from '../../../services/disks/keep/folders.ts';
import { refuseOtherData } from '../../../services/disks/keep/other-data.ts';
import { type KeepPlan, type KeepRequest, planKeep } from '../../../services/disks/keep/plan-keep.ts';
import { needsWrite, rewriteServices } from '../../../services/disks/keep/rewrite.ts';
import { readVolumeFacts } from '../../../services/disks/read-facts.ts';
import { looker, lookIntoTasks } from '../../../services/swarm/look.ts';
import { type ManagerSession, withSession } from '../../../services/swarm/session.ts';
import { readUsers } from '../../../services/swarm/volume-users.ts';
import { CliError } from '../../cli-error.ts';
import type { CommandContext } from '../../command-context.ts';
import { EXIT } from '../../exit-codes.ts';
import { ownPrices } from '../../system/own-prices.ts';
import { printWarnings } from '../../terminal/output.ts';
import { confirmPlan } from './carry-out-orders.ts';
import { note } from './follow-orders.ts';
import { keepPlanInWords } from './keep-words.ts';

export interface BegunKeep {
  readonly plan: KeepPlan;
  readonly orders: readonly DiskOrder[];
  /** In monotonic milliseconds; `undefined` if nothing was left to do. */
  readonly began: number | undefined;
}

/** With the name of a volume, or with folders of a container. */
export type KeepArguments = Omit<KeepRequest, 'volume'> & {
  readonly operands: readonly string[];
  readonly skip: readonly string[];
};

/** The orders come before the services change. A service that asked for a disk without one could get an empty disk. */
export function beginKeep(context: CommandContext, operator: Operator, wanted: KeepArguments): Promise<BegunKeep> {
  const { clock } = context.world;
  return withSession(operator, async (session) => {
    const { plan, facts, copy } = await readPlan(context, { operator, session }, wanted);
    const drafts = [...plan.fresh, ...plan.aside.map((wish) => ({ ...wish, from: undefined }))].map(
      ({ volume, home, sizeGiB, from }) => ({ what: 'copy', volume, home, sizeGiB, from: from?.lasting }) as const,
    );
    const isDone = drafts.length + plan.open.length === 0 && !plan.users.some((user) => needsWrite(user, plan));
    if (isDone) return { plan, orders: [], began: undefined };
    const { pause } = (await loadMemory(operator)).records;
    if (pause !== undefined) throw new CliError(EXIT.failed, 'the services would stay stopped', pauseWarning(pause));
    refuseOtherData(plan, wanted.skip);
    await confirmPlan(context, keepPlanInWords(plan, facts));
    const began = clock.monotonic();
    if (copy !== undefined) await copyFirst(context, operator, copy);
    const orders = [...plan.open, ...(drafts.length === 0 ? [] : await giveDiskOrders(operator, drafts))];
    await rewriteServices(session, plan, clock);
    await wake(operator);
    const why = copy && (await awaitCopy(operator, copy, 'done'));
    if (why) printWarnings(context, [`the disk may lack what the program wrote while it stopped: ${why}`]);
    return { plan, orders, began };
  });
}

async function readPlan(
  { world }: CommandContext,
  { operator, session }: { readonly operator: Operator; readonly session: ManagerSession },
  { operands, ...chosen }: KeepArguments,
) {
  const [users, facts] = await Promise.all([readUsers(session), readVolumeFacts(operator, ownPrices(world))]);
  const folders = foldersNamed(operands, users);
  const copy = folders && (await copyOutOf(folders, users, { facts, look: looker(operator), skip: chosen.skip }));
  if (copy !== undefined && (chosen.empty || chosen.from !== undefined)) {
    throw new CliError(EXIT.usage, 'a folder has its data only in the task that runs', 'Leave out --from and --empty.');
  }
  const [volume = ''] = folders?.volumes.values() ?? operands;
  const request = { ...chosen, volume, ...(copy && { from: copy.machine }) };
  const planned = planKeep(
    request,
    users.map((user) => withFolders(user, folders)),
    facts,
  );
  const seen = await lookIntoTasks(looker(operator), new Map(planned.users.map((user) => [user.name, user])));
  return { plan: { ...planned, folders, seen }, facts, copy };
}

async function copyFirst(context: CommandContext, operator: Operator, copy: CopyOut): Promise<void> {
  const paths = Object.values(copy.folders).join(' and ');
  note(context, `Copying ${paths} out of the container, which is frozen meanwhile.`);
  const why = await awaitCopy(operator, copy, 'copied');
  if (why === undefined) return;
  const remedy = 'The service keeps its container. Fix that, and run the command again.';
  throw new CliError(EXIT.failed, `can't copy ${paths}: ${why}`, remedy);
}
