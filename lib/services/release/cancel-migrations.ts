import { nameOf, type Service, shortName, type Task, withValue } from '../docker/service-spec.ts';
import { REPLICAS, replicasOf } from '../docker/spec-parts.ts';
import { hasTaskEnded, isTaskWanted } from '../docker/task-status.ts';
import type { StackNow } from '../model/stack-plan.ts';
import type { DeployContext } from '../model/tools.ts';
import { isSameVersion } from '../plan/record/settle.ts';
import type { RollbackTarget } from '../plan/rollback/target.ts';
import { copiedFolderOf } from '../rules/disks/copy-steps.ts';
import { readState, writeService } from '../swarm/manager.ts';
import { runsOnce } from '../swarm/specs/condition.ts';

type WaitingTask = Pick<Task, 'service' | 'state' | 'desired'>;

/**
 * Scales the migrations of an undone release to 0 if they still wait for a machine. Swarm would otherwise start them
 * under the older code, as soon as a machine has room. The next deployment gives them their replicas back.
 * @throws SessionError, OperateError
 */
export async function cancelWaitingMigrations(
  { session, person }: DeployContext,
  before: StackNow,
  target: RollbackTarget,
): Promise<void> {
  const mustCancel = ({ ID, Spec }: Service, allTasks: readonly WaitingTask[] = []): boolean => {
    const earlier = target.services.find(({ spec }) => spec.Name === Spec.Name)?.spec;
    const isMigration = runsOnce(Spec) && copiedFolderOf(Spec) === undefined && Boolean(replicasOf(Spec));
    // The rollback itself removes a migration that the earlier release didn't have.
    if (!isMigration || earlier === undefined || isSameVersion(Spec, earlier, before.networks)) return false;
    const tasks = allTasks.filter(({ service, state }) => service === ID && !hasTaskEnded(state));
    return tasks.some(({ desired }) => isTaskWanted(desired)) && tasks.every(({ state }) => state === 'pending');
  };
  if (!before.services.some((service) => mustCancel(service, before.tasks))) return;

  // The tasks are read again, because a migration that has started since the plan must not be interrupted (Safety 43).
  const { services, tasks } = await readState(session, before.stack);
  for (const service of services.filter((one) => mustCancel(one, tasks))) {
    await writeService(session, service, withValue(service.Spec, REPLICAS, 0));
    const name = shortName(nameOf(service), before.stack);
    person.tell(`${name} was still waiting for a machine, so it is cancelled. The next deployment runs it.`);
  }
}
