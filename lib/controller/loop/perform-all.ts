import { errorCode, errorMessage } from '../../aws/errors.ts';
import { LeaseLostError } from '../../aws/store/store.ts';
import { awaitAtMost } from '../../base/clock.ts';
import { SECOND } from '../../base/time.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import type { Action, Plan } from '../plan/action.ts';
import { type ActionOutcome, failed } from '../plan/action-outcome.ts';
import { concernsBalancer, describeSideWork } from '../plan/action-table.ts';
import { withoutNames } from '../plan/without-names.ts';
import { groupIntoLanes } from './lanes.ts';
import type { Pass, PerformContext, PerformedAction } from './pass.ts';
import { isRepairing, SLOW_WORK_THRESHOLD } from './side-work.ts';

/** A planned action that the controller did not begin. */
export interface DroppedAction {
  readonly action: Action;
  /** Why the action was dropped, as a clause that fits after "because". */
  readonly why: string;
}

interface PassWithPlan extends Pass {
  readonly cluster: Cluster;
  readonly plan: Plan;
  contextOf(action: Action): PerformContext;
}

/** How long the controller waits for an action that no repair needs, such as the check of the backups. */
const SIDE_WORK_TIMEOUT = { inRepair: SLOW_WORK_THRESHOLD, otherwise: 20 * SECOND } as const;

/** Carries out the actions of a plan. */
export async function performAll(acting: PassWithPlan): Promise<readonly (PerformedAction | DroppedAction)[]> {
  const { cluster, plan, side } = acting;
  // First store in DynamoDB which operations on machines begin, such as a replacement, and only then perform the other
  // actions. After a crash, the next round of the repair loop can then continue those operations.
  const beginnings = plan.actions.filter((action) => action.kind === 'beginOperation');
  const recorded = await performLanes(acting, beginnings);
  const unrecorded = new Set(
    beginnings
      .filter((action) => !recorded.some((entry) => entry.action === action && 'outcome' in entry && entry.outcome.ok))
      .flatMap(({ operation }) => listMachineNames(cluster, operation.instanceId)),
  );
  const others: Action[] = [];
  const dropped: DroppedAction[] = [];
  for (const action of plan.actions) {
    const work = describeSideWork(action);
    if (action.kind === 'beginOperation' || (work !== undefined && side.mustWait(work, cluster, plan))) continue;
    const [rest] = unrecorded.size === 0 ? [action] : withoutNames({ ...plan, actions: [action] }, unrecorded).actions;
    if (rest === undefined)
      dropped.push({ action, why: 'the operation on its machine could not be stored in the table' });
    else others.push(rest);
  }
  return [...recorded, ...dropped, ...(await performLanes(acting, others))];
}

function listMachineNames(cluster: Cluster, instanceId: string): readonly string[] {
  const { logicalId = instanceId } = cluster.instancesById.get(instanceId) ?? {};
  return [
    instanceId,
    logicalId,
    ...[...cluster.nodesOn(instanceId), ...cluster.nodesAt(logicalId)].map(({ id }) => id),
  ];
}

async function performLanes(
  acting: PassWithPlan,
  actions: readonly Action[],
): Promise<readonly (PerformedAction | DroppedAction)[]> {
  const lanes = await Promise.all(
    groupIntoLanes(actions).map(async (lane) => {
      const performed: PerformedAction[] = [];
      for (const [index, action] of lane.entries()) {
        if (acting.mayAct()) await acting.keeper.ensureFresh();
        const context = acting.contextOf(action);
        const why = findReasonToDrop(acting, context);
        if (why !== undefined) return [...performed, ...lane.slice(index).map((dropped) => ({ action: dropped, why }))];
        const outcome = await performOne(acting, action, context);
        performed.push({ action, outcome });
        if (!outcome.ok) break;
      }
      return performed;
    }),
  );
  return lanes.flat();
}

function findReasonToDrop({ mayAct }: PassWithPlan, context: PerformContext): string | undefined {
  if (!mayAct()) return "the controller's Lambda function is about to time out";
  if (context.signal.aborted) return 'something more urgent came up';
  return context.isCurrent() ? undefined : 'the answers of AWS or of the machines took too long';
}

async function performOne(acting: PassWithPlan, action: Action, context: PerformContext): Promise<ActionOutcome> {
  const { deps, side, cluster, plan } = acting;
  const { clock } = deps;
  const work = describeSideWork(action);
  const startedAt = clock.monotonic();
  const attempted = performCatchingErrors(acting, action, context);
  if (work === undefined) return await attempted;
  const timeout = isRepairing(cluster, plan) ? SIDE_WORK_TIMEOUT.inRepair : SIDE_WORK_TIMEOUT.otherwise;
  // A change of the load balancer gets no timeout, because if it went on in the background it could undo a later
  // change.
  const isBalancer = concernsBalancer(action);
  const ended = isBalancer ? await attempted : await awaitAtMost(attempted, { clock, timeout, signal: context.signal });
  const outcome =
    ended ?? failed('NoAnswer', 'AWS did not answer in time, so the controller tries again later', 'soon');
  const milliseconds = clock.monotonic() - startedAt;
  if (outcome.ok) return outcome;
  if (milliseconds >= SLOW_WORK_THRESHOLD) side.took(work, milliseconds);
  if (milliseconds >= SLOW_WORK_THRESHOLD || outcome.retry === 'backoff')
    side.fail(work, `${outcome.code}: ${outcome.message}`);
  return outcome;
}

async function performCatchingErrors(
  { deps }: PassWithPlan,
  action: Action,
  context: PerformContext,
): Promise<ActionOutcome> {
  try {
    return await deps.perform(action, context);
  } catch (error) {
    if (error instanceof LeaseLostError) throw error;
    return failed(errorCode(error), errorMessage(error), 'backoff');
  }
}
