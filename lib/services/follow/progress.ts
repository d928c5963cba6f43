import { MINUTE, type Milliseconds, SECOND, type Timestamp } from '../../base/time.ts';
import { KILLED } from '../../cluster/services/symptoms.ts';
import {
  describeExit,
  exitCodeOf,
  hasEndedByItself,
  isTaskUnstarted,
  type SwarmTaskState,
  withoutExitPrefix,
} from '../docker/task-status.ts';
import { adviseOnIncompleteDisks } from '../model/incomplete-disks.ts';
import { describeStop } from '../swarm/specs/stopped-service.ts';
import type { ServiceState, TaskState } from '../swarm/stack-state.ts';
import { wasLost } from './ends/lost-tasks.ts';
import type { RoomOutlook } from './room.ts';
import { calculateStopTimeLeft, describeStoppingTask, findLastStopTime } from './stopping.ts';

/** How far a service is after a change. */
export type ServiceProgress =
  /** All tasks of the service run, and have its present spec. */
  | { readonly kind: 'running' }
  /** Swarm still starts or replaces tasks. `isStopping`: a new task waits for an old one. */
  | { readonly kind: 'waiting'; readonly reason: string | undefined; readonly isStopping?: true }
  /** The service doesn't get to run the deployed version, and waiting longer would not help. `task` shows why. */
  | { readonly kind: 'failed'; readonly reason: string; readonly task?: TaskState };

/** A deployment has failed once this many tasks of a service have failed. Swarm starts the next task after 5 s. */
const MAX_FAILURES = 3;
/** How long a task may stay without a machine. A machine that can take the task may just be launching. */
const UNPLACED_MS = MINUTE;
/**
 * How long a task may wait for its disk. The controller needs about a minute to create and attach a disk, and longer to
 * move a disk from a dead machine.
 */
const DISK_MS = 5 * MINUTE;
/**
 * For how long a command waits after a new task has started, if Swarm could still roll its service back. Swarm monitors
 * a task for longer only if the Compose file sets a long `delay`, which could outlast the command.
 */
const ROLLBACK_WINDOW_MS = 30 * SECOND;

/**
 * How long `deploy` waits for a run-once service to exit, if no other service waits for its completion. After this
 * time, the running task counts as a success, because the service may really be a server that never exits.
 */
const UNAWAITED_MS = 30 * SECOND;

const ENDED_BADLY: ReadonlySet<SwarmTaskState> = new Set(['failed', 'rejected', 'orphaned']);

export interface ProgressContext {
  /** When the deployment began, by the clock of the managers. */
  readonly since: Timestamp;
  readonly now: Timestamp;
  /**
   * What the controller does for the service's tasks that have no machine.
   * @default nothing, so those tasks fail after a while
   */
  readonly room?: RoomOutlook | undefined;
  /** Whether to wait as long as Swarm watches the new tasks (`update_config.monitor`). @default false */
  readonly isMonitored?: boolean;
  /**
   * True if a rollback of the service by Swarm is no failure, because it began before this deployment, and leads to the
   * very version that this deployment asks for.
   * @default true if the service last changed before the deployment
   */
  readonly wantsRollback?: boolean | undefined;
  /** Another service waits for this service to end with exit code 0. @default false */
  readonly mustEnd?: boolean;
  /** The service is new and runs, but is likely to end soon, as a seed does. @default false */
  readonly mayEndSoon?: boolean;
  /** The service's volumes that this deployment has started empty. @default none */
  readonly newDisks?: readonly string[] | undefined;
  /** Why the service may not be ready although it is healthy. @default a healthy task is ready */
  readonly doubt?: ReadinessDoubt | undefined;
  /**
   * The starting services that this service needs, such as its database. Its tasks may fail until those are ready.
   * @default each failure counts
   */
  readonly excuse?: FailureExcuse | undefined;
  /** A task that has ended without being healthy, but that Swarm took for running. @default none */
  readonly neverHealthy?: TaskState | undefined;
  /** A task that Docker has stopped for its health check, without Swarm failing the update. @default none */
  readonly stoppedByCheck?: TaskState | undefined;
  /** The tasks that the controller has restarted. They were healthy, and had opened a port. @default none */
  readonly restarted?: readonly TaskState[];
}

const DOUBTS: Readonly<Record<ReadinessDoubt, string>> = {
  imports: 'its health check passes, but it has not opened a port yet',
  early: 'waiting for its first regular health check',
};

/** Decides from a service's present state whether it runs, is still starting, or has failed. */
export function judgeServiceProgress(service: ServiceState, context: ProgressContext): ServiceProgress {
  const { runsOnce, mode, desired } = service;
  // Jobs and long-running services are judged by counting their tasks. The rest of this function is for services that
  // must exit, such as migrations. If Swarm has rolled a migration back, it doesn't get that far, because a completed
  // task of its previous version would be mistaken for a success.
  if (mode === 'job' || !(runsOnce || context.mustEnd) || hasSwarmUndoneDeployment(service, context))
    return judgeByTaskCount(service, context);
  const tasksByReplica = [
    ...Map.groupBy(
      service.tasks.filter(({ isOutdated }) => !isOutdated),
      ({ slot }) => slot,
    ).values(),
  ];
  const unfinishedReplicas = tasksByReplica.filter((tasks) => !tasks.some(({ state }) => state === 'complete'));
  const isPlaced = tasksByReplica.length >= (mode === 'global' ? 1 : desired);
  if (isPlaced && unfinishedReplicas.length === 0) return { kind: 'running' };
  const [last] = unfinishedReplicas.find((tasks) => !tasks.some(({ wanted }) => wanted)) ?? [];
  if (runsOnce && last !== undefined) {
    const reason = ENDED_BADLY.has(last.state)
      ? describeTaskEnd(last)
      : 'its machine was drained or lost before the task finished';
    return { kind: 'failed', reason };
  }
  const hasRunLong = ({ state, changedAt }: TaskState) => state === 'running' && context.now - changedAt > UNAWAITED_MS;
  if (!context.mustEnd && isPlaced && unfinishedReplicas.every((tasks) => tasks.some(hasRunLong)))
    return { kind: 'running' };
  // For a service that runs once, the failed tasks and the state of the update are ignored. Such a service may fail as
  // often as its restart policy allows, and Swarm's update takes each end of a task for a failure.
  const tasks = service.tasks.filter(({ wanted, state }) => state === 'running' || (wanted && !ENDED_BADLY.has(state)));
  const progress = judgeByTaskCount(runsOnce ? { ...service, tasks, running: 0, update: undefined } : service, context);
  return progress.kind === 'running' ? { kind: 'waiting', reason: undefined } : progress;
}

function judgeByTaskCount(service: ServiceState, context: ProgressContext): ServiceProgress {
  const { running, desired, tasks } = service;
  const aborted = explainKilledFirstTask(service, context) ?? explainFailedUpdate(service, context);
  if (aborted !== undefined) return { kind: 'failed', reason: aborted };
  const unhealthy = judgeUnhealthyEnd(service, context);
  if (unhealthy !== undefined) return unhealthy;
  if (service.stopped !== undefined) return { kind: 'failed', reason: describeStop(service.name, service.stopped) };
  const stopping = judgeStoppingTasks(service, context);
  if (stopping !== undefined) return stopping;
  const hasAllTasks = running >= desired && !tasks.some(isLeftOver);
  const verdict = hasAllTasks
    ? (judgeUnplacedTasks(service, context) ?? judgeFullService(service, context))
    : (judgeFailedTasks(service, context) ?? judgeDiskWait(service, context) ?? judgeUnplacedTasks(service, context));
  return verdict ?? { kind: 'waiting', reason: explainWaiting(service, context) };
}

function listFailuresOfCurrentSpec(service: ServiceState, { since }: ProgressContext): readonly TaskState[] {
  return listFailedTasks(service, since).filter((task) => !task.isOutdated && !wasLost(service, task));
}

/**
 * The progress of a service whose new task waits for an old task to stop. Once a new task has started or failed, this
 * returns `undefined`, so that further waiting counts towards the timeout.
 */
function judgeStoppingTasks(service: ServiceState, context: ProgressContext): ServiceProgress | undefined {
  const left = calculateStopTimeLeft(service, context.now);
  const hasUnstartedTask = service.tasks.some(({ wanted, state }) => wanted && isTaskUnstarted(state));
  if (left === undefined || !hasUnstartedTask || listFailuresOfCurrentSpec(service, context).length > 0)
    return undefined;
  return { kind: 'waiting', reason: describeStoppingTask(left), isStopping: true };
}

/** What the failed tasks say about a service that lacks tasks; `undefined` if they are too few to tell. */
function judgeFailedTasks(service: ServiceState, context: ProgressContext): ServiceProgress | undefined {
  const { excuse } = context;
  const failures = listFailuresOfCurrentSpec(service, context);
  const [newest] = failures;
  if (newest === undefined) return undefined;
  const reason = describeTaskEnd(newest);
  // True if no task has the desired state `running`, which means that the restart policy lets Swarm start no
  // further task.
  const isGivenUp = !service.tasks.some(({ wanted }) => wanted);
  if (excuse !== undefined && !isGivenUp && newest.createdAt < excuse.until) {
    return { kind: 'waiting', reason: `it restarts, and may need ${excuse.suppliers.join(' and ')}: ${reason}` };
  }
  if (failures.length < MAX_FAILURES && !isGivenUp) return undefined;
  const lead = failures.length === 1 ? 'a task failed' : `${failures.length} tasks failed, the last one`;
  return { kind: 'failed', reason: `${lead} with: ${reason}` };
}

/** Fails a service if one of its tasks has waited too long for a machine, and the controller won't add a machine. */
function judgeUnplacedTasks(service: ServiceState, { now, room }: ProgressContext): ServiceProgress | undefined {
  const unplaced = service.tasks.find(isUnplaced);
  if (unplaced === undefined || room?.isHopeless === false) return undefined;
  const isOverdue = now - Math.max(unplaced.createdAt, findLastStopTime(service)) > UNPLACED_MS;
  if (!isOverdue) return undefined;
  return { kind: 'failed', reason: `no machine can take a task: ${room?.why ?? unplaced.error}` };
}

/**
 * Judges a service that has as many running tasks as it should. Returns `undefined` while Swarm still replaces some.
 */
function judgeFullService(service: ServiceState, context: ProgressContext): ServiceProgress | undefined {
  if (context.doubt !== undefined) return { kind: 'waiting', reason: DOUBTS[context.doubt] };
  if (context.mayEndSoon) return { kind: 'waiting', reason: 'it has no `restart`, and may end soon' };
  if (!isUpdating(service, context)) return { kind: 'running' };
  const isWatched = service.update?.state === 'updating' && hasOnlyNewTasks(service);
  return isWatched ? { kind: 'waiting', reason: 'Swarm watches the new version (update_config.monitor)' } : undefined;
}

function explainWaiting(service: ServiceState, context: ProgressContext): string | undefined {
  const { tasks } = service;
  const unplaced = tasks.find(isUnplaced);
  if (unplaced !== undefined && context.room?.why !== undefined) return context.room.why;
  const stuck = unplaced ?? tasks.find(({ wanted, state, error }) => wanted && state === 'new' && error !== undefined);
  if (stuck?.error !== undefined) return stuck.error;
  const [failure] = listFailuresOfCurrentSpec(service, context);
  if (failure !== undefined) return describeTaskEnd(failure);
  return tasks.some(isLeftOver) ? 'waiting for the new version' : undefined;
}

/**
 * Explains that a service's first task on a new disk was killed. A database imports only into an empty folder, so its
 * next task would be healthy with half of the data.
 */
function explainKilledFirstTask(service: ServiceState, context: ProgressContext): string | undefined {
  const { since, newDisks = [], restarted = [] } = context;
  const first = service.tasks.findLast(
    (task) => task.container !== undefined && task.createdAt >= since && !lacksDisk(task),
  );
  if (first === undefined || newDisks.length === 0 || restarted.includes(first)) return undefined;
  // True if the service's first task didn't end by itself: a person has replaced it with `docker`, or its machine is
  // lost.
  const wasStopped = !first.wanted && !hasEndedByItself(first.state);
  // Whether the first task was ended before it was ready. The state `complete` can mean that too, because Swarm reports
  // it for an unhealthy task that exits with 0 when it is stopped.
  const wasKilled =
    wasStopped || (first.state === 'complete' && !service.endsByItself)
      ? service.hasCheck
      : first.cause?.kind === 'unhealthy' || exitCodeOf(first) === KILLED;
  if (!wasKilled) return undefined;
  return (
    `its first task was ended with: ${describeTaskEnd(first)}. ` +
    `The data in ${newDisks.join(' and ')} may be incomplete. ` +
    adviseOnIncompleteDisks(newDisks)
  );
}

/** Fails a service if one of its tasks has ended as unhealthy, in the cases where Swarm doesn't fail the update. */
function judgeUnhealthyEnd(service: ServiceState, context: ProgressContext): ServiceProgress | undefined {
  const { name, endsByItself } = service;
  const { excuse, since } = context;
  const task = context.stoppedByCheck ?? context.neverHealthy;
  if (task === undefined) return undefined;
  const isRetried = !(endsByItself && task.state === 'complete');
  if (isRetried && excuse !== undefined && task.createdAt < excuse.until) return undefined;
  const end = describeTaskEnd(task);
  // If the task is older than the command, the service is unchanged, so repeating the command would not start it.
  const reason =
    !isRetried && task.createdAt < since
      ? `it stays down until you change it or run \`everswarm restart ${name}\`. Docker stopped its task: ${end}`
      : `a task ended without passing its health check: ${end}`;
  return { kind: 'failed', reason, task };
}

/** Whether Swarm has rolled the service back from the version that this deployment gave it. */
function hasSwarmUndoneDeployment(service: ServiceState, { since, wantsRollback }: ProgressContext): boolean {
  return isRolledBack(service) && !(wantsRollback ?? service.changedAt < since);
}

/** Explains why Swarm won't bring the service to the deployed version. Returns `undefined` if Swarm still may. */
function explainFailedUpdate(service: ServiceState, context: ProgressContext): string | undefined {
  const { since } = context;
  const { update, changedAt, tasks } = service;
  if (update === undefined) return undefined;
  const isOwnFailure = (task: TaskState) => task.cause?.kind !== 'networkNotAttached' && !wasLost(service, task);
  const last = listFailedTasks(service, since).find(isOwnFailure);
  const shown = last ?? listFailedTasks(service, update.startedAt ?? since)[0];
  const reason = shown === undefined ? update.message : describeTaskEnd(shown);
  if (hasSwarmUndoneDeployment(service, context)) return `Swarm rolled it back: ${reason}`;
  if (!update.state.endsWith('paused')) return undefined;
  // A paused update is a failure only if a task of this deployment has failed, or if old tasks are left. Swarm may
  // pause merely because a task lost its machine, or reached its node before the node had joined the task's network.
  const hasFailed = changedAt >= since && last !== undefined;
  return hasFailed || tasks.some(isLeftOver) ? `Swarm paused its update: ${reason}` : undefined;
}

/**
 * Whether the command must keep waiting for Swarm's update of a service. Swarm still reports `updating` for a while
 * after the last new task has started, and the command doesn't always wait for that time.
 */
function isUpdating(service: ServiceState, { isMonitored = false, now }: ProgressContext): boolean {
  const { update, tasks } = service;
  // True if Swarm could still roll the service back. The command then waits, because after a rollback that follows its
  // exit code 0, the old version would run while CI is green.
  const mayRollBack =
    update?.rollsBack && tasks.some((task) => task.wanted && now - task.changedAt < ROLLBACK_WINDOW_MS);
  return update?.state === 'updating' && (isMonitored || mayRollBack === true || !hasOnlyNewTasks(service));
}

/**
 * Whether all tasks that should run come from the service's last update. Their age decides, because a task doesn't show
 * every setting that Swarm replaces it for, such as its ports.
 */
function hasOnlyNewTasks({ update, tasks }: ServiceState): boolean {
  const isNew = ({ createdAt }: TaskState) => createdAt >= (update?.startedAt ?? Number.POSITIVE_INFINITY);
  return tasks.some(isNew) && tasks.every((task) => !task.wanted || isNew(task));
}

function judgeDiskWait(service: ServiceState, { since, now, room }: ProgressContext): ServiceProgress | undefined {
  if (service.disks === undefined) return undefined;
  if (waitsForOldTask(service)) return { kind: 'waiting', reason: 'waiting for its former task to end' };
  if (!lacksMachineOrDisk(service, since)) return undefined;
  if (room?.isFinal) return { kind: 'failed', reason: room.why };
  if (room?.isHopeless === false) return { kind: 'waiting', reason: room.why };
  const what = `the disk of ${service.disks.join(' and ')}`;
  // The task may wait `DISK_MS` for its disk. That time counts from the latest of the deployment's start, the service's
  // last change and its old task's end, because a service can be updated long after the deployment began.
  if (now - Math.max(since, service.changedAt, findLastStopTime(service)) <= DISK_MS)
    return { kind: 'waiting', reason: `waiting for ${what}` };
  return { kind: 'failed', reason: `no machine has both room for the task and ${what}. See \`everswarm volumes\`` };
}

/** True if a task has no machine, or the last one ended because its machine has not mounted its disk yet. */
export function lacksMachineOrDisk(service: ServiceState, since: Timestamp): boolean {
  const { tasks } = service;
  if (waitsForOldTask(service)) return false;
  const lastEnded = tasks.find(({ wanted, createdAt }) => !wanted && createdAt >= since);
  return tasks.some(isUnplaced) || (lastEnded !== undefined && lacksDisk(lastEnded));
}

/**
 * True if the next task of a service with a disk waits for the old task to free the host port that serves as the disk's
 * lock (`swarm/specs/lock-port.ts`).
 */
function waitsForOldTask({ disks, tasks }: ServiceState): boolean {
  const isLockedOut = tasks.some(({ wanted, cause }) => wanted && cause?.kind === 'unplaced' && cause.isPortInUse);
  return disks !== undefined && isLockedOut && tasks.some(({ wanted, state }) => !wanted && state === 'running');
}

function lacksDisk({ cause }: TaskState): boolean {
  return cause?.kind === 'mountFailed' && cause.isMissing;
}

/** The tasks of this deployment that ended although they should run, newest first. */
export function listFailedTasks({ tasks, endsByItself }: ServiceState, since: Timestamp): readonly TaskState[] {
  const hasEnded = ({ state }: TaskState) => ENDED_BADLY.has(state) || (state === 'complete' && !endsByItself);
  return tasks.filter((task) => task.createdAt >= since && hasEnded(task) && !lacksDisk(task));
}

export function isStopping(progress: ServiceProgress): boolean {
  return progress.kind === 'waiting' && progress.isStopping === true;
}

/** True if Swarm returns the service to its former spec, or has done so. */
export function isRolledBack({ update }: ServiceState): boolean {
  return update?.state.startsWith('rollback') ?? false;
}

/** True if Swarm still keeps a task with an older spec. */
export function isLeftOver({ wanted, isOutdated, state }: TaskState): boolean {
  return wanted && isOutdated === true && state !== 'complete';
}

/** True if Swarm has found no machine for the task. */
function isUnplaced({ wanted, cause }: TaskState): boolean {
  return wanted && cause?.kind === 'unplaced';
}

function describeTaskEnd({ error, state, address, instanceId }: TaskState): string {
  const place = address ?? instanceId;
  const what = error && withoutExitPrefix(error);
  return `${what ?? (state === 'complete' ? describeExit(0) : state)}${place === undefined ? '' : ` (on ${place})`}`;
}

/**
 * Why a service that Swarm calls healthy may not be ready. At its first start, a database runs a temporary server
 * without a port, and a plain `pg_isready` succeeds against that server.
 * - `imports`: the service looks like such a database, so nothing that needs it should start.
 * - `early`: Compose would not have checked the service yet, so nothing that waits for its health should start.
 */
export type ReadinessDoubt = 'imports' | 'early';

/**
 * A reason to tolerate a service's failed tasks for a while: the services that it needs (its suppliers) are still
 * starting.
 */
export interface FailureExcuse {
  readonly suppliers: readonly string[];
  /** The failures of tasks that are created before this time are tolerated. */
  readonly until: Timestamp;
}

/** A service during a deployment. */
export interface FollowedService {
  readonly service: ServiceState;
  readonly progress: ServiceProgress;
  /** How much longer the service's tasks must stay up before the service counts as stable. */
  readonly missing: Milliseconds;
  readonly doubt?: ReadinessDoubt | undefined;
}
