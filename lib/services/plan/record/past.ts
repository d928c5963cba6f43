/**
 * Finds out what became of a stack's earlier releases before a new release begins. `readPast` returns the findings, and
 * its field `forRelease` has those that are stored in the new release's history entry for later commands.
 */

import { nameOf } from '../../docker/service-spec.ts';
import type { StackPlanInput } from '../../model/plan-input.ts';
import { type DiskRecords, isReturnCommand } from '../../model/plan-input.ts';
import { listWrittenServiceChanges, type StackPlan } from '../../model/stack-plan.ts';
import type { DeployContext } from '../../model/tools.ts';
import { planPrivateMarks } from '../../rules/access/private-marks.ts';
import { planLoginMarks } from '../../rules/database/logins.ts';
import { runsOnce } from '../../swarm/specs/condition.ts';
import {
  describeIncompleteDisk,
  listNextFirstStarts,
  nameIncompleteMark,
  readFirstStarts,
  warnOfInterruptedStarts,
} from './first-starts.ts';
import { hasReleaseStep, listDiskVolumes, listPresentRuns, listSucceededSteps, type StepDiskFacts } from './runs.ts';
import { type ProbeVersion, settleEarlierReleases } from './settle.ts';

export type StackPast = Awaited<ReturnType<typeof readPast>>;

/**
 * Reads what a new release must know about earlier releases: whether they worked, which services have not finished
 * their first start on a new disk, and which migrations have run. After a successful release, no manager is asked.
 */
export async function readPast(
  deployment: DeployContext,
  plan: StackPlan,
  { intent, cluster, lookups, probe }: StackPlanInput & { readonly probe: ProbeVersion },
) {
  const records = cluster.diskRecords;
  const { before } = plan;
  const settled = await settleEarlierReleases(deployment, before, {
    probe,
    isRollback: isReturnCommand(intent.command),
  });
  const starts = await readFirstStarts(deployment, before, records);
  const specs = [
    ...before.services.map(({ Spec }) => Spec),
    ...listWrittenServiceChanges(plan).flatMap(({ spec }) => spec ?? []),
  ];
  const volumes = listDiskVolumes(specs);
  const hasSteps =
    listSucceededSteps(before).length > 0 || specs.some((spec) => hasReleaseStep(spec) || runsOnce(spec));
  const volumeFacts = volumes.length > 0 && hasSteps ? await lookups.readVolumes() : undefined;
  const facts: StepDiskFacts = volumeFacts ?? { records: records ?? new Map(), disks: [] };
  const runs = volumeFacts === undefined ? [] : [...listPresentRuns(before, facts)];

  const cut = starts.flatMap((start) => (start.stage === 'cut' ? start.volumes : []));
  const incomplete = planIncompleteMarks({ volumes, cut }, before, { records, intent });
  const marks = new Map([...planPrivateMarks(plan), ...listLoginMarks(plan, records), ...incomplete.marks]);
  const warnings = [...warnOfInterruptedStarts(plan, starts), ...incomplete.warnings];
  const firstStarts = listNextFirstStarts(plan, starts);
  const recordedStarts = before.kept
    .find(({ about }) => about?.firstStarts)
    ?.about?.firstStarts?.filter(({ since }) => since);
  const hasNews = settled.settles !== undefined || cut.length > 0 || (recordedStarts?.length ?? 0) > firstStarts.length;
  return { volumes, facts, marks, warnings, forRelease: { ...settled, firstStarts, runs, hasNews } };
}

/**
 * Decides which disks gain or lose the marker "may be incomplete". A disk gains it if its service was interrupted while
 * setting it up (`cut`), and loses it if `--skip` names its volume.
 */
function planIncompleteMarks(
  { volumes, cut }: Record<'volumes' | 'cut', readonly string[]>,
  { configs }: StackPlan['before'],
  { records, intent }: { readonly records: DiskRecords; readonly intent: StackPlanInput['intent'] },
) {
  const marks = new Map<string, boolean>();
  const warnings: string[] = [];
  for (const volume of new Set([...volumes, ...cut])) {
    const mark = nameIncompleteMark(records, volume);
    if (mark === undefined) continue;
    const isMarked = configs?.includes(mark) === true;
    const isIncomplete = (isMarked || cut.includes(volume)) && !intent.skip.includes(volume);
    if (isIncomplete !== isMarked) marks.set(mark, isIncomplete);
    if (isIncomplete) warnings.push(describeIncompleteDisk(volume));
  }
  return { marks, warnings };
}

function listLoginMarks(plan: StackPlan, records: DiskRecords): ReadonlyMap<string, boolean> {
  const { stack, before, changes } = plan;
  const changed = changes.flatMap(({ kind, name }) => (kind === 'service' ? `${stack}_${name}` : []));
  const ending = before.services.flatMap((one) => (changed.includes(nameOf(one)) ? one.Spec : []));
  const coming = listWrittenServiceChanges(plan).flatMap(({ spec }) => spec ?? []);
  return planLoginMarks({ ending, coming }, { configs: before.configs, records });
}
