import * as z from 'zod';
import type { EventRecord } from '../../../aws/store/events.ts';
import { type Milliseconds, SECOND } from '../../../base/time.ts';
import { assertCommittable, type ChangeProposal, commitProposal } from '../../../operate/change/proposal.ts';
import type { RefreshProposal } from '../../../operate/change/refresh.ts';
import { addChangeImpact } from '../../../operate/order-impact.ts';
import { pauseWarning } from '../../../operate/pause.ts';
import type { CommittedSpec } from '../../../spec/spec.ts';
import type { ClusterConnection, CommandContext } from '../../command-context.ts';
import { EXIT, type ExitCode } from '../../exit-codes.ts';
import { parseTimeout } from '../../option-values.ts';
import { readCustomPrices } from '../../system/own-prices.ts';
import { confirm } from '../../terminal/confirm.ts';
import { print } from '../../terminal/output.ts';
import { painter } from '../../terminal/style.ts';
import { costChangeLines } from '../../views/cost-view.ts';
import { progressLines } from '../../views/event-view.ts';
import { imageLines, previewLines, summarisePreview } from '../../views/preview-view.ts';
import { findAwaitedOutageReason, waitUntilWhole } from './follow.ts';

/**
 * The options that say whether and how long a command waits for the cluster after it has changed the cluster's spec.
 */
export const FOLLOW_OPTIONS = [
  { flags: '--no-wait', what: "don't wait until the cluster is whole" },
  { flags: '--timeout <time>', what: 'how long to wait, e.g. 90s, 30m or 2h [30m]' },
] as const;

export const FOLLOW = z.object({
  wait: z.boolean(),
  timeout: z.string().default('30m'),
});

/**
 * Shows a proposed change of the cluster's spec (`swarm.yaml`), asks for confirmation, and stores the change. Then it
 * prints the controller's events until all machines exist and are healthy.
 */
export async function applyProposal(
  context: CommandContext,
  { operator, region }: ClusterConnection,
  proposal: ChangeProposal & Partial<Pick<RefreshProposal, 'images'>>,
  { wait, timeout }: z.output<typeof FOLLOW>,
): Promise<ExitCode> {
  const { terminal, paint, format } = context;
  const { before, changed, preview, unchecked, images = [] } = proposal;
  const timeoutMs = parseTimeout(timeout);
  if (!changed) {
    const data = { changed, version: before.version, preview };
    const message = `No change: ${operator.cluster} already has this spec (version ${before.version}).`;
    print(context, { data, lines: () => [message] });
    return EXIT.done;
  }
  if (format === 'table') {
    const title = `${paint('strong', operator.cluster)} in ${region}: version ${before.version} → ${before.version + 1}`;
    const lines = previewLines(preview, { paint, columns: terminal.columns, first: 'Apply this change' });
    const amiLines = imageLines(images, { now: operator.clock.now(), paint, columns: terminal.columns });
    const cost = costChangeLines(proposal, { own: readCustomPrices(context.world), region, columns: terminal.columns });
    for (const line of [title, '', ...amiLines, ...lines, `${summarisePreview(preview)}.`, ...cost]) terminal.out(line);
  }
  assertCommittable(proposal);
  if (unchecked !== undefined) terminal.note(`note: ${unchecked}`);
  const reviewed = await addChangeImpact(operator, proposal);
  for (const warning of reviewed.warnings ?? []) terminal.note(`warning: ${warning}`);
  const { pause } = proposal.situation.cluster.records;
  if (pause !== undefined) terminal.note(`note: ${pauseWarning(pause)}`);
  await confirm(context, `Apply this change to ${operator.cluster}?`);
  const committed = await commitProposal(operator, reviewed);
  terminal.note(`Version ${committed.version} is in force.`);
  const followed =
    wait && pause === undefined ? await followChange(context, operator, committed, timeoutMs) : undefined;
  print(context, {
    data: {
      changed,
      version: committed.version,
      preview,
      ...(images.length > 0 && { images }),
      ...(followed !== undefined && { whole: followed.whole }),
    },
    lines: () => [],
  });
  return followed?.exit ?? EXIT.done;
}

async function followChange(
  { world, terminal }: CommandContext,
  operator: ClusterConnection['operator'],
  committed: CommittedSpec,
  timeout: Milliseconds,
): Promise<{ readonly whole: boolean; readonly exit: ExitCode }> {
  const paint = painter(terminal.noteColor);
  const onEvent = (event: EventRecord): void => {
    const viewOptions = { paint, columns: terminal.noteColumns, now: world.clock.now() };
    for (const line of progressLines(event, viewOptions)) terminal.note(line);
  };
  const signal = world.interruption();
  const followed = await waitUntilWhole(operator, committed, { clock: world.clock, timeout, onEvent, signal });
  const seconds = Math.round(followed.milliseconds / SECOND);
  if (followed.whole) {
    terminal.note(`${operator.cluster} is whole after ${seconds} s.`);
    return { whole: true, exit: EXIT.done };
  }
  const consent = followed.status && findAwaitedOutageReason(followed.status);
  if (consent !== undefined && !signal.aborted) {
    terminal.note(`Not in effect yet: ${consent}.`);
    return { whole: false, exit: EXIT.notWhole };
  }
  const reason = signal.aborted ? 'Stopped waiting' : `Not whole after ${seconds} s`;
  terminal.note(`${reason}. The controller continues; see \`everswarm status\`.`);
  return { whole: false, exit: signal.aborted ? EXIT.interrupted : EXIT.notWhole };
}
