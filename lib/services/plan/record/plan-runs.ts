import { OperateError } from '../../../operate/errors.ts';
import { findAwaitedRunOnceServices, NO_ORDER } from '../../compose/order/start-order.ts';
import type { StartOrder } from '../../compose/results.ts';
import { nameOf, shortName } from '../../docker/service-spec.ts';
import type { DeployOptions } from '../../model/options.ts';
import { listWrittenServiceChanges, type StackChange, type StackPlan } from '../../model/stack-plan.ts';
import type { DeployContext } from '../../model/tools.ts';
import { isCopyStep } from '../../rules/disks/copy-steps.ts';
import type { StepRun } from '../../swarm/about.ts';
import { runsOnce } from '../../swarm/specs/condition.ts';
import { type RestoredStep, readRestoredSteps } from './after-restore.ts';
import type { StackPast } from './past.ts';
import { currentDiskIdsOf, hashStepVersion, hasReleaseStep, listSucceededSteps } from './runs.ts';

interface RunOptions extends Pick<DeployOptions, 'skip' | 'rerun'> {
  readonly past: StackPast;
  readonly order: StartOrder | undefined;
}

/**
 * Decides which unchanged migrations and release steps a deployment runs again.
 * @returns in `again`, the reason for each service that runs again (`PlanIntent.reruns`); in `accepted`, the runs that
 * from now on also count for a restored disk
 * @throws OperateError `UnknownService`
 */
export async function planRuns(deployment: DeployContext, plan: StackPlan, options: RunOptions) {
  const { past, skip, rerun = [], order = NO_ORDER } = options;
  const { stack, before, unchanged } = plan;
  const { facts, forRelease } = past;
  const chosen = rerun.map((name) => shortName(name, stack));
  const finished = listSucceededSteps(before).map((one) => shortName(nameOf(one), stack));
  const steps = [
    ...finished.filter((name) => unchanged.includes(name)),
    ...listStartedSteps(plan, order).map(({ name }) => name),
  ];
  const unknownName = chosen.find((name) => !steps.includes(name));
  if (unknownName !== undefined) {
    const found = `--rerun names "${unknownName}", which is no finished migration of ${stack}, and has no release step`;
    throw new OperateError(
      'UnknownService',
      found,
      steps.length > 0 ? `Use one of: ${steps.join(', ')}.` : 'Leave it out.',
    );
  }
  const restoredSteps = await readRestoredSteps(deployment, before, {
    runs: forRelease.runs,
    facts,
    needs: order.needs,
  });
  const isAccepted = ({ work, volume }: RestoredStep) =>
    work === 'present' || (work === 'unknown' && skip.includes(volume));
  const again = new Map(chosen.map((name) => [name, 'because of --rerun']));
  for (const { name, volume, work } of restoredSteps) {
    if (work === 'missing' && unchanged.includes(name))
      again.set(name, `because ${volume} was restored, and this has not run on the restored data`);
  }
  const idle = restoredSteps.filter(({ name }) => unchanged.includes(name) && !again.has(name));
  const undecidedSteps = idle.filter((one) => !isAccepted(one));
  return {
    again,
    warnings: [
      ...[...Map.groupBy(undecidedSteps, ({ volume }) => volume)].map(([volume, some]) =>
        describeUnknownWork(volume, some),
      ),
      ...warnOfRepeatedSteps(plan, options),
    ],
    accepted: idle.filter(isAccepted).map(
      ({ spec, volume }): StepRun => ({
        ...hashStepVersion(spec),
        disks: currentDiskIdsOf([volume], facts),
        after: 0,
      }),
    ),
  };
}

function describeUnknownWork(volume: string, steps: readonly RestoredStep[]): string {
  const names = steps.map(({ name, spec }) => (hasReleaseStep(spec) ? `the release step of ${name}` : name));
  return (
    `${volume} was restored, and it is unknown whether its data needs ${names.join(' or ')}. ` +
    `No migration runs until you choose: \`--rerun ${steps[0]?.name}\` runs that migration, ` +
    `and \`--skip ${volume}\` accepts the data without the others`
  );
}

/** Warns that a new stack on restored data repeats its migrations, because Swarm runs each service that it creates. */
function warnOfRepeatedSteps(plan: StackPlan, { past: { volumes, facts }, order }: RunOptions): readonly string[] {
  const added = listStartedSteps(plan, order).flatMap(({ verb, name }) => (verb === 'add' ? name : []));
  const isCopy = (volume: string): boolean =>
    facts.orders?.get(volume)?.what === 'restore' ||
    facts.disks.some((disk) => disk.volume === volume && disk.isCurrent && disk.isRestored);
  const copies = volumes.filter(isCopy);
  if (copies.length === 0 || added.length === 0 || plan.before.kept.some(({ end }) => end === 'good')) return [];
  return [describeRepeatedSteps(copies, added)];
}

/**
 * Warns that a new stack repeats its migrations and release steps although volumes have restored data. The warning
 * doesn't say which step runs on which volume, because a step can reach any database over the network, with or without
 * `depends_on`.
 */
export function describeRepeatedSteps(volumes: readonly string[], steps: readonly string[]): string {
  return (
    `${volumes.join(' and ')} ${volumes.length === 1 ? 'has' : 'have'} restored data, but the stack is new, ` +
    `so all of its migrations and release steps run again: ${steps.join(', ')}. ` +
    "Everswarm can't tell which of them use the restored data. If a step changes that data and is not safe to repeat, " +
    'restore the affected volume again after this deployment'
  );
}

function listStartedSteps(plan: StackPlan, order: StartOrder | undefined): readonly StackChange[] {
  const ending = findAwaitedRunOnceServices(order);
  return listWrittenServiceChanges(plan)
    .filter((change) => !isCopyStep(change))
    .filter(({ name, spec = {} }) => hasReleaseStep(spec) || runsOnce(spec) || ending.has(name));
}

/**
 * Lists the runs of migrations and release steps that a release is about to start, for its record. A stack without
 * disks needs no such record.
 */
export function listComingRuns(plan: StackPlan, release: string, { past, order }: RunOptions): readonly StepRun[] {
  const disks = currentDiskIdsOf(past.volumes, past.facts);
  return (past.volumes.length === 0 ? [] : listStartedSteps(plan, order)).map(({ spec = {} }) => ({
    ...hashStepVersion(spec),
    disks,
    release,
    awaits: spec.TaskTemplate?.ForceUpdate ?? 0,
  }));
}
