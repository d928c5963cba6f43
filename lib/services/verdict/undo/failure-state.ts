/** Reads the state in which a failed release, or its undo, has left the stack's services and URLs. */
import { OperateError } from '../../../operate/errors.ts';
import { shortName } from '../../docker/service-spec.ts';
import { followStack, readStack } from '../../follow/follow-stack.ts';
import { isRolledBack } from '../../follow/progress.ts';
import type { WaitOptions } from '../../model/options.ts';
import type { FollowedAddress, StoppedOutcome } from '../../model/outcome.ts';
import type { PlannedDeployment } from '../../model/planned.ts';
import type { DeployContext } from '../../model/tools.ts';
import { beginChange } from '../../release/release.ts';
import type { ServiceState } from '../../swarm/stack-state.ts';
import { checkAndNoteUrls, selectServers } from '../watch-urls.ts';

export interface FailureState {
  readonly services: readonly ServiceState[];
  /** The full names of the services whose tasks or URLs have failed. */
  readonly failed: ReadonlySet<string>;
  readonly addresses: readonly FollowedAddress[];
}

export interface FailureQuestion extends Pick<PlannedDeployment, 'plan' | 'ingress' | 'release'> {
  readonly outcome: StoppedOutcome | undefined;
  /**
   * How long to wait for the servers that are still being updated. Until they are, a URL may show their previous version.
   * @default the URLs are checked at once
   */
  readonly wait?: WaitOptions | undefined;
}

/** A release that fails because of a task has not checked its URLs, so this function checks them. */
export async function readFailureState(deployment: DeployContext, question: FailureQuestion): Promise<FailureState> {
  const { plan, ingress, release, outcome } = question;
  const failed = new Set([...(outcome?.down ?? []), ...(outcome?.failures ?? []).map(({ service }) => service)]);
  if (outcome?.addresses !== undefined) return { services: outcome.services, failed, addresses: outcome.addresses };

  let read = await readStack(deployment.session, plan.stack);
  if (read !== undefined && read.addressed.length > 0 && question.wait !== undefined) {
    await awaitServers(deployment, { ...question, wait: question.wait }, { services: read.services, failed });
    read = await readStack(deployment.session, plan.stack);
  }
  const { services = outcome?.services ?? [], addressed = [] } = read ?? {};
  const withReplicas = addressed.filter(({ id }) => services.some((one) => one.id === id && one.desired > 0));
  const workingPages = release?.about.workingPages;
  const addresses = await checkAndNoteUrls(deployment, { services: withReplicas, ingress, workingPages });
  return { services, failed, addresses };
}

/** Waits until each server runs or has failed, and adds those that have failed to `failed`. */
async function awaitServers(
  deployment: DeployContext,
  { wait, ...planned }: FailureQuestion & { readonly wait: WaitOptions },
  { services, failed }: { readonly services: readonly ServiceState[]; readonly failed: Set<string> },
): Promise<void> {
  const { stack } = planned.plan;
  const change = { ...beginChange(deployment, planned, wait), changed: false };
  for (;;) {
    const servers = selectServers(planned.plan, services).filter((one) => !failed.has(one.name) && !isRolledBack(one));
    if (servers.length === 0) return;
    const only = new Set(servers.map(({ name }) => shortName(name, stack)));
    const { kind, troubled } = await followStack(deployment, deployment.session, { ...change, only });
    if (kind === 'interrupted') throw new OperateError('Interrupted', `you interrupted the check of ${stack}`, '');
    if (kind !== 'failed' || troubled.length === 0) return;
    for (const { service } of troubled) failed.add(service.name);
  }
}
