import {
  type Action,
  CreateRuleCommand,
  DeleteRuleCommand,
  ModifyRuleCommand,
  SetRulePrioritiesCommand,
} from '@aws-sdk/client-elastic-load-balancing-v2';
import {
  buildRuleConditions,
  buildRuleGate,
  haveSameConditions,
  type RuleConditions,
} from '../../../cluster/addresses/conditions.ts';
import type { ServiceAddress } from '../../../cluster/addresses/service-address.ts';
import type { GuardSeen } from '../../../cluster/seen/balancer-seen.ts';
import type { IngressDeployment } from '../../../spec/spec.ts';
import {
  CHECK_HOST,
  isCheckRule,
  type ListenerRules,
  listRules,
  type OwnRule,
  separateOwnRules,
} from '../../observe/balancer/rules.ts';
import { readServiceIdsByArn } from '../../observe/balancer/tags.ts';
import type { ActionOf } from '../../plan/action.ts';
import { type ActionOutcome, outdatedOutcome, succeededOutcome } from '../../plan/action-outcome.ts';
import type { FormerRule } from '../../plan/addresses/actions.ts';
import type { ActContext } from '../context.ts';
import { ignoreMissingBalancerResource, isInvalidRule, withRemedies } from './refusals.ts';
import { buildBalancerTags } from './target-groups.ts';

/** Creates the load balancer's listener rule for a service, or changes the rule's conditions and its target group. */
export async function setRule(
  { address, priority, seen, former }: ActionOf<'openAddress'>,
  targetGroupArn: string,
  { listenerArn }: IngressDeployment,
  context: ActContext,
): Promise<void> {
  const { balancer, committed } = context;
  const { cluster } = committed.spec;
  const conditions = buildRuleConditions(address);
  if (former !== undefined) {
    const change = { RuleArn: former.ruleArn, Conditions: toRuleConditions(conditions) };
    try {
      await balancer.send(new ModifyRuleCommand({ ...change, Actions: [buildForwardAction(targetGroupArn, former)] }));
    } catch (error) {
      if (!former.keepsRequests || !isInvalidRule(error)) throw error;
      await balancer.send(new ModifyRuleCommand(change));
      await addCheckRule(address, { targetGroupArn, listenerArn }, context);
    }
    return;
  }
  // Read the listener's rules again, because the controller's earlier read may have missed a rule that was just
  // created.
  const currentRules =
    seen?.rule === undefined ? (await readRulesOfTargetGroup(targetGroupArn, { listenerArn }, context)).own : [];
  const rule =
    seen?.rule ??
    currentRules.find((candidate) => candidate.targetGroupArn === targetGroupArn && !isCheckRule(candidate));
  if (rule === undefined) {
    await balancer.send(
      new CreateRuleCommand({
        ListenerArn: listenerArn,
        Priority: priority,
        Conditions: toRuleConditions(conditions),
        Actions: [buildForwardAction(targetGroupArn)],
        Tags: buildBalancerTags(cluster, address.serviceId),
      }),
    );
  } else if (!haveSameConditions(rule, conditions)) {
    await balancer.send(new ModifyRuleCommand({ RuleArn: rule.arn, Conditions: toRuleConditions(conditions) }));
  }
}

/**
 * Builds the rule action that forwards requests to a target group. If the previous group keeps the requests, the new
 * group gets the weight 0, because AWS checks the health of every group that a rule names.
 * Source: https://docs.aws.amazon.com/elasticloadbalancing/latest/application/load-balancer-target-groups.html
 */
export function buildForwardAction(TargetGroupArn: string, former?: FormerRule): Action {
  if (former?.keepsRequests !== true) return { Type: 'forward', TargetGroupArn };
  const TargetGroups = [
    { TargetGroupArn: former.targetGroupArn, Weight: 1 },
    { TargetGroupArn, Weight: 0 },
  ];
  return { Type: 'forward', ForwardConfig: { TargetGroups } };
}

/**
 * Makes AWS check a target group's health through an extra rule that no browser matches. No source says whether one
 * rule may name target groups for both HTTP and HTTPS, so this is the fallback if AWS refuses that. The listener needs
 * room for one more rule.
 */
async function addCheckRule(
  { serviceId, access }: ServiceAddress,
  { targetGroupArn, listenerArn }: Readonly<Record<'targetGroupArn' | 'listenerArn', string>>,
  { balancer, committed }: ActContext,
): Promise<void> {
  const rules = await listRules(balancer, listenerArn);
  if (rules.some((rule) => rule.targetGroupArn === targetGroupArn)) return;
  let Priority = 1;
  while (rules.some(({ priority }) => priority === Priority)) Priority += 1;
  await balancer.send(
    new CreateRuleCommand({
      ListenerArn: listenerArn,
      Priority,
      Conditions: toRuleConditions({ hosts: [CHECK_HOST], paths: [], ...buildRuleGate(access) }),
      Actions: [buildForwardAction(targetGroupArn)],
      Tags: buildBalancerTags(committed.spec.cluster, serviceId),
    }),
  );
}

/** Converts a rule's conditions into the format of the load balancer's API. */
export function toRuleConditions({ hosts, paths, cookies, ranges }: RuleConditions) {
  return [
    ...(hosts.length === 0 ? [] : [{ Field: 'host-header', HostHeaderConfig: { Values: [...hosts] } }]),
    ...(paths.length === 0 ? [] : [{ Field: 'path-pattern', PathPatternConfig: { Values: [...paths] } }]),
    ...(cookies
      ? [{ Field: 'http-header', HttpHeaderConfig: { HttpHeaderName: 'Cookie', Values: [...cookies] } }]
      : []),
    ...(ranges ? [{ Field: 'source-ip', SourceIpConfig: { Values: [...ranges] } }] : []),
  ];
}

/**
 * Reads from each listener the controller's rules that name a target group, because the list from which the controller
 * planned may be outdated.
 */
export async function readRulesOfTargetGroup(
  targetGroupArn: string,
  { listenerArn, redirectListenerArn }: Pick<IngressDeployment, 'listenerArn' | 'redirectListenerArn'>,
  { balancer, committed }: ActContext,
): Promise<ListenerRules> {
  const listeners = redirectListenerArn === undefined ? [listenerArn] : [listenerArn, redirectListenerArn];
  const allRules = (await Promise.all(listeners.map((arn) => listRules(balancer, arn)))).flat();
  const rulesOfGroup = allRules.filter(
    (rule) => rule.targetGroupArn === targetGroupArn || rule.spareGroupArn === targetGroupArn,
  );
  return await separateOwnRules(rulesOfGroup, (arns) => readServiceIdsByArn(balancer, committed.spec.cluster, arns));
}

/**
 * Deletes a rule that forwards to the target group. A rule that forwards to another group only stops naming this one.
 */
export async function detachRule(
  rule: OwnRule | GuardSeen,
  targetGroupArn: string,
  { balancer }: ActContext,
): Promise<void> {
  const { arn: RuleArn, targetGroupArn: leadsTo = targetGroupArn } = rule;
  await ignoreMissingBalancerResource(
    leadsTo === targetGroupArn
      ? balancer.send(new DeleteRuleCommand({ RuleArn }))
      : balancer.send(new ModifyRuleCommand({ RuleArn, Actions: [buildForwardAction(leadsTo)] })),
  );
}

/** Changes the priorities of several listener rules in one call, so that two rules can swap their priorities. */
export function orderAddresses(
  { priorities }: ActionOf<'orderAddresses'>,
  { balancer }: ActContext,
): Promise<ActionOutcome> {
  return withRemedies(async () => {
    const RulePriorities = priorities.map(({ ruleArn, priority }) => ({ RuleArn: ruleArn, Priority: priority }));
    await balancer.send(new SetRulePrioritiesCommand({ RulePriorities }));
    return succeededOutcome(`ordered ${priorities.length} rules`);
  });
}

/** Deletes rules of the HTTP listener in the planned order, so that after a failure the more specific rules remain. */
export function deleteStrayRules(
  { ruleArns }: ActionOf<'removeStrayRules'>,
  context: ActContext,
): Promise<ActionOutcome> {
  return withRemedies(async () => {
    for (const RuleArn of ruleArns) {
      if (!context.isCurrent()) return outdatedOutcome();
      await ignoreMissingBalancerResource(context.balancer.send(new DeleteRuleCommand({ RuleArn })));
    }
    return succeededOutcome(`removed ${ruleArns.length === 1 ? 'a rule' : `${ruleArns.length} rules`} for HTTP`);
  });
}
