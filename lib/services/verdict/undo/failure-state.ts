/** Reads the state in which a failed release, or its undo, has left the stack's services and URLs. */
import { type Milliseconds, SECOND } from '../../../base/time.ts';
import { pollUntil } from '../../../base/waiting.ts';
import type { AddressedService } from '../../../cluster/seen/services-seen.ts';
import { OperateError } from '../../../operate/errors.ts';
import { shortName } from '../../docker/service-spec.ts';
import { followStack, readStack } from '../../follow/follow-stack.ts';
import { isRolledBack } from '../../follow/progress.ts';
import type { WaitOptions } from '../../model/options.ts';
import type { FollowedAddress, StoppedOutcome } from '../../model/outcome.ts';
import type { PlannedDeployment } from '../../model/planned.ts';
import type { DeployContext } from '../../model/tools.ts';
import { isUrlDown } from '../../model/visitor-errors.ts';
import { beginChange } from '../../release/release.ts';
import type { ServiceState } from '../../swarm/stack-state.ts';
import { ERRORS_MS, hasAppError } from '../follow-addresses.ts';
import { checkAndNoteUrls, selectServers } from '../watch-urls.ts';

export interface FailureState {
  readonly services: readonly ServiceState[];
  /** The full names of the services whose tasks or URLs have failed. */
  readonly failed: ReadonlySet<string>;
  readonly addresses: readonly FollowedAddress[];
}

export interface FailureQuestion extends Pick<PlannedDeployment, 'plan' | 'ingress' | 'release' | 'urlsBefore'> {
  readonly outcome: StoppedOutcome | undefined;
  /**
   * How long to wait for the servers that are still being updated. Until they are, a URL may show their previous version.
   * @default the URLs are checked at once
   */
  readonly wait?: WaitOptions | undefined;
  /** How long a URL that worked before the release may take to answer again. @default the first check decides */
  readonly recoveryTimeout?: Milliseconds;
}

/** A release that fails because of a task has not checked its URLs, so this function checks them. */
export async function readFailureState(deployment: DeployContext, question: FailureQuestion): Promise<FailureState> {
  const { plan, outcome } = question;
  const failed = new Set([...(outcome?.down ?? []), ...(outcome?.failures ?? []).map(({ service }) => service)]);
  if (outcome?.addresses !== undefined) return { services: outcome.services, failed, addresses: outcome.addresses };

  let read = await readStack(deployment.session, plan.stack);
  if (read !== undefined && read.addressed.length > 0 && question.wait !== undefined) {
    await awaitServers(deployment, { ...question, wait: question.wait }, { services: read.services, failed });
    read = await readStack(deployment.session, plan.stack);
  }
  const { services = outcome?.services ?? [], addressed = [] } = read ?? {};
  const withReplicas = addressed.filter(({ id }) => services.some((one) => one.id === id && one.desired > 0));
  const addresses = await checkWithRetries(deployment, question, { services: withReplicas, failed });
  return { services, failed, addresses };
}

/** Repeats the check, because one failed request or a server that still warms up doesn't show that a site is broken. */
async function checkWithRetries(
  deployment: DeployContext,
  { plan, ingress, release, urlsBefore, recoveryTimeout = 0 }: FailureQuestion,
  { services, failed }: { readonly services: readonly AddressedService[]; readonly failed: ReadonlySet<string> },
): Promise<readonly FollowedAddress[]> {
  const { clock, person } = deployment;
  const began = clock.monotonic();
  const mayRecover = (address: FollowedAddress): boolean => {
    if (!isUrlDown(address) || failed.has(address.service) || urlsBefore?.get(address.service) !== 'works')
      return false;
    return clock.monotonic() - began < Math.min(recoveryTimeout, hasAppError(address) ? ERRORS_MS : Infinity);
  };
  const check = async () => {
    const workingPages = release?.about.workingPages;
    const addresses = await checkAndNoteUrls(deployment, { services, ingress, workingPages });
    return addresses.some(mayRecover) ? undefined : addresses;
  };
  const addresses = await pollUntil(check, { clock, interval: 2 * SECOND, signal: person.interruption() });
  if (addresses === undefined) throw createInterruptedError(plan.stack);
  return addresses;
}

const createInterruptedError = (stack: string) =>
  new OperateError('Interrupted', `you interrupted the check of ${stack}`, '');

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
    if (kind === 'interrupted') throw createInterruptedError(stack);
    if (kind !== 'failed' || troubled.length === 0) return;
    for (const { service } of troubled) failed.add(service.name);
  }
}
