import * as z from 'zod';
import type { Leftover, RegionAccess } from '../../../aws/leftovers/leftover.ts';
import { printableLine } from '../../../base/text/printable.ts';
import { counted } from '../../../base/text/words.ts';
import { deleteLeftovers, findClusterLeftovers, findOnlyRemovedCluster } from '../../../operate/leftovers.ts';
import { NAME, NAME_ALLOWED } from '../../../spec/read/fields.ts';
import { CliError } from '../../cli-error.ts';
import { type CommandDefinition, parseOptions, type TypedArguments } from '../../command.ts';
import type { CommandContext } from '../../command-context.ts';
import { EXIT, type ExitCode } from '../../exit-codes.ts';
import { describeNeededPolicy } from '../../needed-policy.ts';
import { readCustomPrices } from '../../system/own-prices.ts';
import { NO_TERMINAL, NOT_CONFIRMED } from '../../terminal/confirm.ts';
import { wrapAfterLead } from '../../terminal/layout.ts';
import { print, printWarnings } from '../../terminal/output.ts';
import { leftoverLines, leftoverList } from '../../views/leftovers-view.ts';
import { listOrDeleteImages } from './leftover-images.ts';

const OPTIONS = z.object({ delete: z.boolean().default(false), images: z.boolean().default(false) });

export const leftovers: CommandDefinition = {
  detail: [
    'Run it after `npx cdk destroy`, as an administrator. It refuses while the cluster exists.',
    "It deletes only after you have typed the cluster's name in a terminal, also with --yes, and it never deletes a bucket.",
    'Locked backups stay. So do copies, unless the Region of their cluster says that the cluster is gone.',
    'With --images, it is for a cluster that runs. It notes which built images are in use, and asks only yes or no.',
  ],
  options: [
    { flags: '--delete', what: 'delete all of it for good, with the data and the backups' },
    { flags: '--images', what: 'only the built images that no service, release or backup needs' },
  ],
  changes: true,
  examples: [
    { line: 'cluster leftovers --cluster demo', what: 'list what the removed cluster demo has left' },
    { line: 'cluster leftovers --cluster demo --delete', what: 'delete it' },
    { line: 'cluster leftovers --images --delete', what: 'delete the unused images of a cluster that runs' },
  ],
  run: listOrDelete,
};

async function listOrDelete(context: CommandContext, args: TypedArguments): Promise<ExitCode> {
  const { world, terminal } = context;
  const [{ delete: deletes, images }, customPrices] = [parseOptions(args, OPTIONS), readCustomPrices(world)];
  if (images) return await listOrDeleteImages(context, deletes);
  const place = await context.place();
  const named = place.cluster ?? (world.variables['EVERSWARM_CLUSTER'] || undefined);
  if (named !== undefined) assertClusterName(named);
  const aws = await world.openRegion(place);
  const cluster = named ?? (await findOnlyRemovedCluster(aws));
  const { found, unread, copiedTo } = await findClusterLeftovers(aws, cluster);
  const list = leftoverList({ cluster, region: aws.region, found, unread, copiedTo }, customPrices);
  const deletable = found.filter(({ remove }) => remove !== undefined);
  const exit = unread.length === 0 ? EXIT.done : EXIT.aws;
  const lines = leftoverLines(list, found, terminal.columns);
  const warn = () =>
    printWarnings(
      context,
      unread.map((unreadKind) => `the list lacks ${unreadKind}\n${describeNeededPolicy('cluster leftovers')}`),
    );
  if (!deletes || deletable.length === 0) {
    const command = `everswarm cluster leftovers --cluster ${cluster} --region ${aws.region} --delete`;
    const next = deletable.length === 0 ? [] : [`To delete ${describeDeletable(deletable, found)}: ${command}`];
    print(context, { data: { ...list, deleted: [], failed: [] }, lines: () => [...lines, ...next] });
    warn();
    return exit;
  }
  // The user must see the list before confirming, so with `-o json` or `-o yaml` it goes to standard error.
  for (const line of lines) (context.format === 'table' ? terminal.out : terminal.note)(line);
  warn();
  await confirmByName(context, cluster, describeDeletable(deletable, found));
  const { deleted, failed } = await deleteAll(context, aws, { cluster, deletable });
  const rest = failed.length === 0 ? '' : ` AWS kept ${failed.length}: fix the cause, and repeat the command.`;
  print(context, {
    data: { ...list, deleted, failed },
    lines: () => [`Deleted ${counted(deleted.length, 'thing')}.${rest}`],
  });
  return failed.length === 0 ? exit : EXIT.failed;
}

/** Checks the name before it goes into EC2's filters, where a `*` would match any text. */
function assertClusterName(name: string): void {
  if (NAME.test(name)) return;
  throw new CliError(EXIT.usage, `"${printableLine(name)}" is not a valid name for a cluster`, `Use ${NAME_ALLOWED}.`);
}

function describeDeletable(deletable: readonly Leftover[], found: readonly Leftover[]): string {
  if (deletable.length === found.length) return found.length === 1 ? 'it' : 'all of them';
  return deletable.length === 1 ? 'the other one' : `the other ${deletable.length}`;
}

/** Asks the user to type the cluster's name. @throws CliError without a terminal, or for another answer */
async function confirmByName({ terminal }: CommandContext, cluster: string, what: string): Promise<void> {
  const warning = `This deletes ${what} for good. Nothing can bring the data back.`;
  for (const line of wrapAfterLead('', warning, terminal.noteColumns)) terminal.note(line);
  const typed = await terminal.ask(`To continue, type the name of the cluster (${cluster}): `);
  if (typed === undefined) {
    const remedy = "Run it in a terminal, and type the cluster's name. --yes is not enough.";
    throw new CliError(EXIT.unconfirmed, `${NO_TERMINAL}. ${NOT_CONFIRMED}`, remedy);
  }
  if (typed.trim() !== cluster) throw new CliError(EXIT.unconfirmed, NOT_CONFIRMED);
}

async function deleteAll(
  { terminal }: CommandContext,
  aws: RegionAccess,
  { cluster, deletable }: { readonly cluster: string; readonly deletable: readonly Leftover[] },
) {
  const deleted: string[] = [];
  const failed: { readonly id: string; readonly error: string }[] = [];
  for await (const { leftover, error } of deleteLeftovers(aws, cluster, deletable)) {
    const { kind, id } = leftover;
    if (error === undefined) deleted.push(id);
    else failed.push({ id, error });
    terminal.note(error === undefined ? `deleted ${kind} ${id}` : `can't delete ${kind} ${id}: ${error}`);
  }
  return { deleted, failed };
}
