import { isAwsError } from '../../aws/errors.ts';
import { OperateError } from '../../operate/errors.ts';
import { isRolledBack } from '../follow/progress.ts';
import type { DataOffer } from '../model/data-return.ts';
import type { DeployOutcome } from '../model/outcome.ts';
import type { PlannedDeployment } from '../model/planned.ts';
import { writtenServices } from '../model/stack-plan.ts';
import type { DeployContext } from '../model/tools.ts';
import { readOffers } from '../plan/rollback/offers.ts';
import { targetIn } from '../plan/rollback/target.ts';
import { formerSecretWarnings } from '../rules/settings/former-secrets.ts';
import { readPrevious } from '../swarm/manager.ts';
import { mayPass } from '../swarm/session.ts';
import { lookAgain } from './second-look.ts';

/** Adds what the person should do next: give data a disk after a success, or go back after a failure. */
export async function withAdvice(
  deployment: DeployContext,
  planned: PlannedDeployment & { readonly undoes: boolean },
  ending: Promise<DeployOutcome>,
): Promise<DeployOutcome> {
  const { person } = deployment;
  const { stack, results } = planned.bundle;
  const outcome = await ending.catch(async (error: unknown) => {
    // A release step that has failed may have done a part of its work.
    const hasBegun = error instanceof OperateError && ['StackFailed', 'StackUnfinished'].includes(error.code);
    if (hasBegun && !planned.undoes)
      person.tell({ kind: 'offers', offers: (await readWayBack(deployment, stack)).offers });
    throw error;
  });
  if (outcome.kind === 'running') person.tell({ kind: 'warnings', warnings: await lookAgain(deployment, planned) });
  else person.tell({ kind: 'warnings', warnings: returnedSecrets(planned, outcome) });
  const canReturn = outcome.failures !== undefined && outcome.services.length > 0 && outcome.undone === undefined;
  return { ...outcome, order: results.order, ...(canReturn ? await readWayBack(deployment, stack) : NO_WAY_BACK) };
}

/** Swarm's own rollback has no plan that could say so. */
function returnedSecrets({ plan, known }: PlannedDeployment, { services }: DeployOutcome): readonly string[] {
  return writtenServices(plan).flatMap(({ name, spec: newer = {} }) => {
    const former = plan.before.services.find(({ Spec }) => Spec.Name === newer.Name)?.Spec;
    const hasReturned = services.some((one) => one.name === newer.Name && isRolledBack(one));
    return former && hasReturned ? formerSecretWarnings(name, { former, newer }, { stack: plan.stack, known }) : [];
  });
}

interface WayBack {
  readonly wayBack: boolean;
  readonly offers: readonly DataOffer[];
}

const NO_WAY_BACK: WayBack = { wayBack: false, offers: [] };

/** If a manager or AWS doesn't answer, the advice is shorter: their error must not hide why the deployment failed. */
async function readWayBack(deployment: DeployContext, stack: string): Promise<WayBack> {
  let wayBack = false;
  try {
    const target = targetIn(await readPrevious(deployment.session, stack, true), { stack });
    if (target === undefined) return NO_WAY_BACK;
    wayBack = true;
    return {
      wayBack,
      offers: target.holder.verdict === 'served' ? [] : await readOffers(deployment, target, { stack }),
    };
  } catch (error) {
    if (mayPass(error) || isAwsError(error)) return { wayBack, offers: [] };
    throw error;
  }
}
