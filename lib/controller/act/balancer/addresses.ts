import { DeleteTargetGroupCommand } from '@aws-sdk/client-elastic-load-balancing-v2';
import { errorCode, errorMessage } from '../../../aws/errors.ts';
import { ADDRESS_LABELS } from '../../../base/names.ts';
import { MAX_CONDITION_VALUES } from '../../../cluster/addresses/conditions.ts';
import { lastRuleOf } from '../../../cluster/addresses/last-address.ts';
import { chooseBalancerCheckPath } from '../../../cluster/addresses/service-address.ts';
import type { BalancerTarget, RouteSeen } from '../../../cluster/seen/balancer-seen.ts';
import type { IngressDeployment } from '../../../spec/spec.ts';
import type { ActionOf } from '../../plan/action.ts';
import { type ActionOutcome, failed, outdatedOutcome, succeededOutcome } from '../../plan/action-outcome.ts';
import type { ActContext } from '../context.ts';
import { failWithoutBalancer, ignoreMissingBalancerResource, isInvalidRule, withRemedies } from './refusals.ts';
import { detachRule, readRulesOfTargetGroup, setRule } from './rules.ts';
import {
  changeHealthPath,
  createTargetGroup,
  deregisterTargets,
  registerTargets,
  setInitialAttributes,
} from './target-groups.ts';

/**
 * Makes the load balancer send requests to a service. The listener rule comes last, so its existence proves that the
 * target group is complete, and after a crash at any point the same steps finish the work. An existing rule keeps its
 * priority (see `orderAddresses`).
 */
export function openAddress(action: ActionOf<'openAddress'>, context: ActContext): Promise<ActionOutcome> {
  return withRemedies(async () => {
    const { ingress } = context.committed.deployment;
    if (ingress === undefined) return failWithoutBalancer();
    const groupArn = await prepareTargetGroup(action, ingress, context);
    if (!context.isCurrent()) return outdatedOutcome();
    try {
      await setRule(action, groupArn, ingress, context);
    } catch (error) {
      if (action.address.hosts.length <= MAX_CONDITION_VALUES || !isInvalidRule(error)) throw error;
      const remedy = `use at most ${MAX_CONDITION_VALUES} names in ${ADDRESS_LABELS.host}, or a wildcard`;
      return failed(errorCode(error), `${errorMessage(error).replace(/\.$/, '')}; ${remedy}`, 'backoff');
    }
    return succeededOutcome(describeRoute(action));
  });
}

/** Creates or updates the service's target group with its health check and its targets, and returns the group's ARN. */
async function prepareTargetGroup(
  action: ActionOf<'openAddress'>,
  ingress: IngressDeployment,
  context: ActContext,
): Promise<string> {
  const { address, seen } = action;
  const { balancer, committed } = context;
  const groupArn =
    seen?.targetGroupArn ?? (await createTargetGroup(balancer, address, committed.spec.cluster, ingress));
  if (!isInUse(seen)) await setInitialAttributes(balancer, groupArn);
  if (seen !== undefined && seen.healthPath !== chooseBalancerCheckPath(address))
    await changeHealthPath(balancer, groupArn, address);
  await setTargets(action, groupArn, context);
  return groupArn;
}

function describeRoute({ address, former }: ActionOf<'openAddress'>): string {
  if (former?.keepsRequests === true) {
    return `AWS checks port ${address.port} over ${address.protocol} before requests go there`;
  }
  const hosts = address.hosts.length === 0 ? 'every other host' : address.hosts.join(', ');
  return `requests for ${hosts}${address.path && ` below ${address.path}`} go to port ${address.port}`;
}

/**
 * Registers the missing targets in a service's target group. Unwanted targets are deregistered only while no listener
 * rule uses the group. Once a rule does, they may be serving requests, so `deregisterManager` removes them.
 */
async function setTargets(
  { seen, targets }: ActionOf<'openAddress'>,
  targetGroupArn: string,
  { balancer }: ActContext,
): Promise<void> {
  const present = (seen?.targets ?? []).filter(({ state }) => state !== 'draining');
  await registerTargets(balancer, targetGroupArn, excludeTargets(targets, present));
  if (!isInUse(seen)) await deregisterTargets(balancer, targetGroupArn, excludeTargets(present, targets));
}

/** True if a rule forwards requests to the target group, or names the group so that AWS checks its health. */
function isInUse(seen: RouteSeen | undefined): boolean {
  return lastRuleOf(seen) !== undefined || seen?.isSpare === true;
}

function excludeTargets(
  targets: readonly BalancerTarget[],
  others: readonly BalancerTarget[],
): readonly BalancerTarget[] {
  return targets.filter(
    ({ address, port }) => !others.some((other) => other.address === address && other.port === port),
  );
}

/** Removes a service from the load balancer. AWS deletes a target group only when no rule leads to it. */
export function closeAddress({ seen }: ActionOf<'closeAddress'>, context: ActContext): Promise<ActionOutcome> {
  const { balancer, committed } = context;
  const { targetGroupArn: TargetGroupArn } = seen;
  return withRemedies(async () => {
    const { ingress } = committed.deployment;
    if (ingress === undefined) return failWithoutBalancer();
    const { own, guards } = await readRulesOfTargetGroup(TargetGroupArn, ingress, context);
    const rules = [...guards, ...own];
    if (!context.isCurrent()) return outdatedOutcome();
    for (const rule of rules) await detachRule(rule, TargetGroupArn, context);
    try {
      await ignoreMissingBalancerResource(balancer.send(new DeleteTargetGroupCommand({ TargetGroupArn })));
    } catch (error) {
      const code = errorCode(error);
      if (code !== 'ResourceInUseException') throw error;
      if (rules.length > 0) return failed(code, `${TargetGroupArn} is in use until AWS has removed its rule`, 'soon');
      const message = `${TargetGroupArn} is used by a rule that the controller did not make; delete that rule`;
      return failed(code, message, 'backoff');
    }
    return succeededOutcome('removed its rule and target group');
  });
}
