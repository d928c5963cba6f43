import { isAwsError } from '../../aws/errors.ts';
import { OperateError } from '../../operate/errors.ts';
import { onlyLacksMachine } from '../follow/outage.ts';
import { isRolledBack } from '../follow/progress.ts';
import type { DeployOutcome, StoppedOutcome } from '../model/outcome.ts';
import type { PlannedDeployment } from '../model/planned.ts';
import { listWrittenServiceChanges } from '../model/stack-plan.ts';
import type { DeployContext } from '../model/tools.ts';
import { readRestoreOffers } from '../plan/rollback/offers.ts';
import { chooseRollbackTarget } from '../plan/rollback/target.ts';
import type { CommandFailure, WayBack } from '../release/ending/next-steps.ts';
import { warnOfFormerSecretValues } from '../rules/settings/former-secrets.ts';
import { readStoredReleases } from '../swarm/manager.ts';
import { isTransientSessionError } from '../swarm/session.ts';
import { checkDataAfterFirstStart } from './second-look.ts';
import { hasCurrentVersionServed } from './working-pages.ts';

/** Tells the warnings that only the end of a deployment shows, such as data that needs a disk. */
export async function tellLateWarnings(
  deployment: DeployContext,
  planned: PlannedDeployment,
  outcome: DeployOutcome,
): Promise<void> {
  const warnings =
    outcome.kind === 'running'
      ? await checkDataAfterFirstStart(deployment, planned)
      : warnOfReturnedSecrets(planned, outcome);
  deployment.person.tell({ kind: 'warnings', warnings });
}

/** Warns about previous secrets that Swarm's own rollback has brought back, because no plan has warned about them. */
function warnOfReturnedSecrets({ plan, known }: PlannedDeployment, { services }: DeployOutcome): readonly string[] {
  return listWrittenServiceChanges(plan).flatMap(({ name, spec: newer = {} }) => {
    const former = plan.before.services.find(({ Spec }) => Spec.Name === newer.Name)?.Spec;
    const hasReturned = services.some((one) => one.name === newer.Name && isRolledBack(one));
    return former && hasReturned ? warnOfFormerSecretValues(name, { former, newer }, { stack: plan.stack, known }) : [];
  });
}

/**
 * Whether all failed services are unchanged since they have served, and only wait for a machine. No earlier version would
 * start either.
 */
export function areMachinesToBlame(
  { plan, release }: Pick<PlannedDeployment, 'plan' | 'release'>,
  { services, failures = [] }: StoppedOutcome,
): boolean {
  const waiting = services.filter((service) => onlyLacksMachine(service, plan)).map(({ name }) => name);
  const allWait = failures.length > 0 && failures.every(({ service }) => waiting.includes(service));
  return allWait && hasCurrentVersionServed(plan, release?.about);
}

/**
 * Finds out what the person can roll back to after a failed deployment. If a manager or AWS doesn't answer, the advice
 * is shorter, because their error must not hide why the deployment failed.
 */
export async function readWayBack(
  deployment: DeployContext,
  planned: PlannedDeployment,
  { error, outcome }: CommandFailure,
): Promise<WayBack> {
  if (outcome !== undefined && areMachinesToBlame(planned, outcome)) return { canRollBack: false, offers: [] };
  const { release } = planned;
  const { stack } = planned.plan;
  let canRollBack = release?.about.hasSpecs === true;
  // Only after a failure or a timeout of the stack is a manager asked for the rollback's target. After Ctrl-C or a lost
  // connection, the command must end without further requests.
  const isJudged = error instanceof OperateError && ['StackFailed', 'StackUnfinished'].includes(error.code);
  if (!isJudged) return { canRollBack, offers: [] };
  try {
    const target = chooseRollbackTarget(await readStoredReleases(deployment.session, stack, true), { stack });
    canRollBack = target !== undefined;
    if (target === undefined || target.holder.verdict === 'served') return { canRollBack, offers: [] };
    return { canRollBack, offers: await readRestoreOffers(deployment, target, { stack }) };
  } catch (failure) {
    if (isTransientSessionError(failure) || isAwsError(failure)) return { canRollBack, offers: [] };
    throw failure;
  }
}
