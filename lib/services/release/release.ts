import { DISK_LABEL_PREFIX, JOB_LABELS } from '../../base/names.ts';
import { counted } from '../../base/text/words.ts';
import { OperateError } from '../../operate/errors.ts';
import { logDecision, type Operator } from '../../operate/operator.ts';
import { startPass } from '../../operate/reconcile-now.ts';
import { endingServices } from '../compose/order/start-order.ts';
import { fieldAt, fieldsOf, type Tree } from '../compose/values/tree.ts';
import { examineTask } from '../follow/explain-tasks.ts';
import { type FollowOptions, followStack, type StackOutcome } from '../follow/follow-stack.ts';
import { Readiness } from '../follow/readiness.ts';
import { roomFinder } from '../follow/room.ts';
import type { DeployOptions } from '../model/options.ts';
import type { Outcome } from '../model/outcome.ts';
import type { Ingress, PlannedDeployment } from '../model/planned.ts';
import { type StackChange, type StackPlan, writtenServices } from '../model/stack-plan.ts';
import { type Deployment, waitingFor } from '../model/tools.ts';
import { isCopyStep } from '../rules/disks/copy-steps.ts';
import { removeLocalNetworks } from '../swarm/leftovers.ts';
import type { TaskState } from '../swarm/stack-state.ts';
import { growDisks, growingDisks } from './grow-first.ts';
import { keptFileWarnings } from './kept-files.ts';
import { watcherOf } from './restore/restore-data.ts';
import { runReleaseSteps } from './run-steps.ts';
import { takeSnapshots } from './snapshots.ts';
import { StackWriter } from './stack-writer.ts';
import { startInOrder } from './start-in-order.ts';
import { type Applied, type ApplyOptions, type Approved, applyPlan, inForce } from './write-plan.ts';

/** A manager answers within seconds. After a longer silence, no answer will come. */
const ANSWER_MS = 20_000;
const FINISHING = 'Asking the manager what is in force. Press Ctrl-C again to end at once.';
/** A rollback that doesn't wait still waits for the steps that copy files, as long as a deployment does by default. */
const COPY_MS = 600_000;
/** A database needs this long at most to get its disk, and to recover from a snapshot. */
const HEAD_START_MS = 120_000;
/** EC2 usually needs seconds to grow a disk. */
const GROWTH_MS = 300_000;

/** Carries out an approved plan of Compose files: grows disks, takes snapshots, runs release steps, writes services. */
export async function release(
  deployment: Deployment,
  planned: PlannedDeployment,
  { waits, timeout, endsSteps }: DeployOptions,
): Promise<Released> {
  const { person, session, containers } = deployment;
  const { plan, bundle } = planned;
  if (waits) await growFirst(deployment, planned, timeout);
  const about = planned.release?.about;
  const snapshotIds =
    about &&
    plan.snapshots &&
    (await takeSnapshots(deployment, plan.snapshots, { stack: plan.stack, id: about.id, number: about.number }));
  const examine = (task: TaskState) => examineTask(containers, task);
  const begun = {
    ...begin(deployment, planned, waits ? timeout : 0),
    monitored: monitoredServices(bundle.tree),
    ending: endingServices(bundle.results.order),
    watches: new Map(writtenServices(plan).map(({ name, watch = {} }) => [name, watch])),
    examine,
    readiness: new Readiness(plan, bundle.results.order?.needs ?? new Map(), examine),
  };
  const stopped = begun.changed ? await writeInOrder(deployment, planned, { ...begun, timeout, endsSteps }) : undefined;
  person.tell({ kind: 'warnings', warnings: await keptFileWarnings(session, plan) });
  return { ...begun, stopped, snapshotIds };
}

async function growFirst(deployment: Deployment, { plan, volumes, isPaused }: PlannedDeployment, timeout: number) {
  const { stack } = plan;
  const wishes = growingDisks(plan, volumes);
  if (wishes.length === 0 || isPaused) return;
  const signal = deployment.person.interruption(ANSWER_MS);
  const watcher = watcherOf(deployment, { stack, timeout: Math.min(timeout, GROWTH_MS), signal });
  await growDisks(deployment, { stack, wishes }, watcher);
  if (!signal.aborted) return;
  const state = 'No service was changed, but the disks may still grow.';
  throw new OperateError('Interrupted', 'you interrupted the deployment before its services', state);
}

/**
 * Carries out an approved return to an earlier deployment, a restart or a scaling. No release step runs.
 * @param approved `first`: the services that get a head start. The others don't wait for each other. `reason`: for
 * the event log.
 */
export async function releaseFormer(
  deployment: Deployment,
  approved: Approved &
    Pick<PlannedDeployment, 'ingress'> & { readonly first: ReadonlySet<string>; readonly reason?: string },
  limit: number,
): Promise<Released> {
  const { person, session } = deployment;
  const { plan, first } = approved;
  const begun = begin(deployment, approved, limit);
  if (!begun.changed) return begun;
  const apply = applyOptionsOf(deployment);
  // The manager knows only the writes of the last plan.
  const rest: { plan: StackPlan } & Approved = {
    plan,
    async planRest() {
      rest.plan = await approved.planRest();
      return rest.plan;
    },
  };
  const write = (only: (change: StackChange) => boolean) =>
    awaitWrites(deployment, { ...begun, ...apply }, () => applyPlan(session, rest, { ...apply, only }));
  let stopped: Released['stopped'];
  // The former files must be back before the services start.
  const steps = new Set(plan.changes.filter(isCopyStep).map(({ name }) => name));
  if (steps.size > 0) {
    await write(isCopyStep);
    const waiting = { only: steps, limit: limit || COPY_MS, signal: apply.signal };
    const outcome = await followStack(deployment, session, { ...begun, ...waiting });
    const held = plan.changes.flatMap(({ name }) => (steps.has(name) ? [] : [name]));
    if (outcome.kind !== 'running') stopped = { outcome, held };
    person.tell({ kind: 'warnings', warnings: await keptFileWarnings(session, plan) });
  }
  // A removal can free a port.
  const isFirst = (change: StackChange): boolean =>
    first.size > 0 && (first.has(change.name) || change.verb === 'remove');
  if (stopped === undefined && first.size > 0) {
    await write((change) => isFirst(change) && !isCopyStep(change));
    // They may need the others, so their failure holds nothing back.
    await followStack(deployment, session, { ...begun, only: first, limit: HEAD_START_MS, signal: apply.signal });
  }
  if (stopped === undefined) await write((change) => !isFirst(change) && !isCopyStep(change));
  const { reason = `returned to its previous deployment: ${counted(plan.changes.length, 'change')}` } = approved;
  await record(deployment, approved, reason);
  return { ...begun, stopped };
}

type Planned = Pick<PlannedDeployment, 'plan' | 'ingress'>;

/** Starts the clock of a change. */
function begin({ clock, operator }: Deployment, { plan, ingress }: Planned, limit: number) {
  const { stack, rolledBack, changes } = plan;
  const progress = { began: clock.monotonic(), told: new Map<string, string>(), findRoom: roomFinder(operator) };
  return { plan, ingress, stack, rolledBack, limit, changed: changes.length > 0, ...progress };
}

async function writeInOrder(
  deployment: Deployment,
  planned: PlannedDeployment,
  { timeout, ...begun }: Released & ReturnType<typeof begin> & Pick<DeployOptions, 'timeout' | 'endsSteps'>,
): Promise<Released['stopped']> {
  const { operator, session } = deployment;
  const { stack, changes, managers } = planned.plan;
  const apply = applyOptionsOf(deployment);
  // The manager that writes does this itself.
  if (managers.length > 1 && changes.some(({ kind }) => kind === 'network')) {
    await removeLocalNetworks(operator, stack, managers);
  }
  const writer = new StackWriter(session, planned, apply);
  const options = {
    ...{ ...begun, limit: timeout, signal: apply.signal, waitsForStart: begun.limit > 0 },
    onWritten: (written: readonly StackChange[]) => wakeFor(operator, { changes: written }, undefined),
  };
  await runReleaseSteps(deployment, writer, options);
  let outcome: StackOutcome | undefined;
  await awaitWrites(deployment, options, async () => {
    outcome = await startInOrder(deployment, writer, options);
    return writer.applied;
  });
  await record(deployment, planned, counted(changes.length - writer.left.length, 'change'));
  return outcome && { outcome, held: writtenServices({ changes: writer.left }).map(({ name }) => name) };
}

/** The services for which a Compose file says how long Swarm watches an update. */
function monitoredServices(tree: Tree): ReadonlySet<string> {
  const services = [...fieldsOf(fieldAt(tree, 'services'))];
  return new Set(services.flatMap(([name, one]) => (fieldAt(one, 'deploy', 'update_config', 'monitor') ? [name] : [])));
}

function applyOptionsOf(deployment: Deployment): ApplyOptions {
  const { clock, person } = deployment;
  return { clock, signal: person.interruption(ANSWER_MS), waiting: waitingFor(deployment) };
}

/** Waits for the writes of a stack. @throws OperateError `Interrupted`, with what is in force */
async function awaitWrites(
  { person }: Deployment,
  { stack, signal }: { readonly stack: string; readonly signal: AbortSignal },
  write: () => Promise<Applied>,
): Promise<void> {
  const asked = (): void => person.tell(FINISHING);
  signal.addEventListener('abort', asked, { once: true });
  const applied = await write();
  signal.removeEventListener('abort', asked);
  if (!signal.aborted) return;
  const remedy = `See \`everswarm services ${stack}\`. To finish, run the command again.`;
  throw new OperateError('Interrupted', `you interrupted the change of ${stack}. ${inForce(applied)}`, remedy);
}

async function record({ operator, releaseId }: Deployment, { plan, ingress }: Planned, reason: string): Promise<void> {
  await logDecision(operator, { name: 'deploy', subject: plan.stack, reason, correlationId: releaseId });
  await wakeFor(operator, plan, ingress);
}

/** Wakes the controller if a plan may need it. While the containers start, it changes addresses and attaches disks. */
async function wakeFor(
  operator: Operator,
  { changes }: Pick<StackPlan, 'changes'>,
  ingress: Ingress | undefined,
): Promise<void> {
  const labels = changes.flatMap(({ spec }) => Object.keys(spec?.Labels ?? {}));
  const isWanted = (label: string): boolean => label.startsWith(DISK_LABEL_PREFIX) || label === JOB_LABELS.schedule;
  if (ingress !== undefined || labels.some(isWanted)) await startPass(operator);
}

/** A change that has been written. */
export interface Released
  extends Omit<FollowOptions, 'only' | 'signal' | 'steer'>,
    Pick<Outcome, 'plan' | 'ingress' | 'snapshotIds'> {
  /** Why the deployment has left services as they were, and their names. @default it has written all */
  readonly stopped?: { readonly outcome: StackOutcome; readonly held: readonly string[] } | undefined;
}
