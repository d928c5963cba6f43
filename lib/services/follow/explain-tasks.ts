import { errorMessage } from '../../aws/errors.ts';
import { printableLine } from '../../base/text/printable.ts';
import { KILLED } from '../../cluster/services/symptoms.ts';
import { exitCodeOf } from '../docker/task-status.ts';
import type { ServiceExplanation } from '../model/outcome.ts';
import type { DeployContext } from '../model/tools.ts';
import { readLastLines } from '../swarm/service-logs.ts';
import { isTransientSessionError } from '../swarm/session.ts';
import type { ServiceState, TaskState } from '../swarm/stack-state.ts';
import type { ContainerFacts } from '../swarm/terminal/examine.ts';
import type { ContainerRunner } from '../swarm/terminal/in-container.ts';
import { diagnoseTask, explainLackOfMemory, MAX_QUOTED_LINES, type TaskEvidence } from './diagnosis.ts';
import { type FollowedService, listFailedTasks } from './progress.ts';

/** A service that does not work. */
export interface TroubledService extends Pick<TaskEvidence, 'inheritsCheck'> {
  readonly service: ServiceState;
  readonly reason: string;
  /** The task that best shows why the service doesn't work. */
  readonly task: TaskState | undefined;
}

/** Says why a service doesn't run yet, and picks the task that shows it. Returns `undefined` for a stable service. */
export function findServiceTrouble(
  { service, progress, missing }: FollowedService,
  since: number,
): TroubledService | undefined {
  if (progress.kind === 'running' && missing === 0) return undefined;
  if (progress.kind === 'failed' && progress.task) return { service, reason: progress.reason, task: progress.task };
  const { tasks, running, desired } = service;
  const reason = progress.kind === 'running' ? 'its tasks have not stayed up long enough yet' : progress.reason;
  const failuresSinceUpdate =
    progress.kind === 'failed' ? listFailedTasks(service, service.update?.startedAt ?? since) : [];
  const task =
    listFailedTasks(service, since)[0] ??
    failuresSinceUpdate[0] ??
    tasks.find(({ wanted, state }) => wanted && (service.runsOnce || state !== 'running') && state !== 'complete') ??
    tasks.find(({ state, isOutdated }) => state === 'failed' && !isOutdated);
  return {
    service,
    reason: reason ?? (service.runsOnce ? 'it has not ended yet' : `${running} of ${desired} tasks run`),
    // A service that its restart policy leaves stopped gets no task to examine, because an earlier failed task doesn't
    // explain why it is down.
    task: service.stopped === undefined ? task : undefined,
  };
}

/**
 * The most failed services whose tasks are examined. Further services mostly fail for the same reason, and an SSM agent
 * runs only five commands at once.
 */
const MAX_EXAMINED = 3;

/**
 * Tells the person why these services don't work. Call this function soon after a failure, because Swarm keeps only the
 * last five tasks of each replica.
 */
export async function explainFailedServices(
  deployment: DeployContext,
  troubled: readonly TroubledService[],
): Promise<readonly ServiceExplanation[]> {
  const explanations = await Promise.all(
    troubled.map((trouble, index) =>
      explainService(deployment, index < MAX_EXAMINED ? trouble : { ...trouble, task: undefined }),
    ),
  );
  deployment.person.tell({ kind: 'failures', failures: explanations });
  return explanations;
}

async function explainService(
  { session, containers }: DeployContext,
  { service, reason, task, inheritsCheck }: TroubledService,
): Promise<ServiceExplanation> {
  if (task === undefined) return { service: service.name, reason };
  const lastLines = task.container === undefined ? undefined : readLastLines(session, task.id, MAX_QUOTED_LINES);
  const [lines, { facts, unexamined }] = await Promise.all([
    lastLines?.catch((error: unknown) => {
      if (!isTransientSessionError(error)) throw error;
      return undefined;
    }),
    examineTask(containers, task),
  ]);
  const diagnosis = diagnoseTask({ service, task, lines, facts, inheritsCheck });
  // Swarm reports only the exit code 0 of a server that Docker has stopped for its health check.
  const cause = task.state === 'complete' && diagnosis.healthCheck ? ', after its health check had failed' : '';
  return { service: service.name, reason: reason + cause, ...diagnosis, unexamined };
}

/** If the last failed task of a service was killed, this asks its machine whether it lacked memory. Never throws. */
export async function explainKilledTask(
  containers: Pick<ContainerRunner, 'examine'>,
  { tasks }: ServiceState,
): Promise<string | undefined> {
  const [last] = tasks.filter(({ state }) => state === 'failed').sort((a, b) => b.changedAt - a.changedAt);
  if (last === undefined || exitCodeOf(last) !== KILLED) return undefined;
  return explainLackOfMemory({ facts: (await examineTask(containers, last)).facts });
}

/**
 * Asks a task's machine about the container. It never throws, because the task's failure matters more than a failed
 * question.
 */
export async function examineTask(
  containers: Pick<ContainerRunner, 'examine'>,
  { instanceId: machine, container }: TaskState,
): Promise<{ readonly facts?: ContainerFacts; readonly unexamined?: string }> {
  if (machine === undefined || container === undefined) return {};
  try {
    return { facts: await containers.examine({ machine, container }) };
  } catch (error) {
    return { unexamined: printableLine(errorMessage(error)) };
  }
}
