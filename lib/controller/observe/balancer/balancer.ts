import type { ElasticLoadBalancingV2Client } from '@aws-sdk/client-elastic-load-balancing-v2';
import { ObservationError } from '../../../aws/calls/observation-error.ts';
import { compareText } from '../../../base/text/text-order.ts';
import type { BalancerSeen, RouteSeen, RuleSeen } from '../../../cluster/seen/balancer-seen.ts';
import type { Sighting } from '../../../cluster/seen/observation.ts';
import type { IngressDeployment } from '../../../spec/spec.ts';
import { isCheckRule, listRules, type OwnRule, separateOwnRules } from './rules.ts';
import { readServiceIdsByArn, type ServicesOf } from './tags.ts';
import { readTargetGroups, readTargets } from './target-groups.ts';

export type GroupTargets = Pick<RouteSeen, 'targets' | 'unread'>;

/** Supplies the load balancer's tags and targets. With many services these take most calls, so they can be cached. */
export interface BalancerSources {
  readonly servicesOf: ServicesOf;
  /** Reads the targets of target groups. @param groups the service IDs by the ARNs of their target groups */
  targetsOf(groups: ReadonlyMap<string, string>): Promise<(groupArn: string) => GroupTargets>;
}

/**
 * Reads the rules and target groups that the controller has created on the load balancer. After an error of AWS, the
 * result is `seen: false`.
 * @param sources by default, asks AWS for everything without regard to its rate limits (see `readBalancer`)
 */
export async function observeBalancer(
  client: ElasticLoadBalancingV2Client,
  cluster: string,
  ingress: IngressDeployment,
  { servicesOf, targetsOf }: BalancerSources = createUncachedSources(client, cluster),
): Promise<Sighting<BalancerSeen>> {
  try {
    const { listenerArn, redirectListenerArn } = ingress;
    const readListenerRules = async (arn: string) => await separateOwnRules(await listRules(client, arn), servicesOf);
    const [{ own: serviceRules, guards, foreignPriorities }, redirectListener, groups] = await Promise.all([
      readListenerRules(listenerArn),
      redirectListenerArn === undefined ? undefined : readListenerRules(redirectListenerArn),
      readTargetGroups(client, ingress, servicesOf),
    ]);
    const targets = await targetsOf(new Map(groups.map((group) => [group.targetGroupArn, group.serviceId])));
    const rules = groupRulesByTargetGroup(serviceRules.filter((rule) => !isCheckRule(rule)));
    const checks = groupRulesByTargetGroup(serviceRules.filter(isCheckRule));
    const strayRules = groupRulesByTargetGroup(redirectListener?.own ?? []);
    const checked = [...checks.keys()].filter((arn) => !rules.has(arn));
    const spares = new Set([...serviceRules.map(({ spareGroupArn }) => spareGroupArn), ...checked]);
    const referencedGroups = new Set(
      [...serviceRules, ...(redirectListener?.own ?? [])].flatMap((rule) => [rule.targetGroupArn, rule.spareGroupArn]),
    );
    const routes = groups
      .map(({ isNamed, ...group }) => ({
        ...group,
        ...targets(group.targetGroupArn),
        rule: rules.get(group.targetGroupArn)?.[0],
        ...findSurplusRules(rules.get(group.targetGroupArn), checks.get(group.targetGroupArn)),
        isSpare: spares.has(group.targetGroupArn),
        strayRule: strayRules.get(group.targetGroupArn)?.[0],
        isUsedElsewhere: isNamed && !referencedGroups.has(group.targetGroupArn),
      }))
      .sort((a, b) => compareText(a.serviceId, b.serviceId) || compareText(a.targetGroupArn, b.targetGroupArn));
    const foreign = [...foreignPriorities, ...(redirectListener?.foreignPriorities ?? [])];
    const allGuards = [...guards, ...(redirectListener?.guards ?? []).map((guard) => ({ ...guard, isStray: true }))];
    return {
      seen: true,
      value: { routes, foreignPriorities: foreign, ...(allGuards.length > 0 && { guards: allGuards }) },
    };
  } catch (error) {
    if (error instanceof ObservationError) return { seen: false, reason: error.reason };
    throw error;
  }
}

function createUncachedSources(client: ElasticLoadBalancingV2Client, cluster: string): BalancerSources {
  return {
    servicesOf: (arns) => readServiceIdsByArn(client, cluster, arns),
    async targetsOf(groups) {
      const read = async (arn: string) => [arn, await readTargets(client, arn)] as const;
      const targetsByGroup = new Map(await Promise.all([...groups.keys()].map(read)));
      return (arn) => ({ targets: targetsByGroup.get(arn) ?? [] });
    },
  };
}

/** Groups rules by the ARN of their target group. If a group has several rules, the first one is the rule in effect. */
function groupRulesByTargetGroup(serviceRules: readonly OwnRule[]): ReadonlyMap<string, readonly RuleSeen[]> {
  const rules = serviceRules.map(({ spareGroupArn: _, ...rule }) => rule);
  const groups = Map.groupBy(rules, ({ targetGroupArn }) => targetGroupArn);
  return new Map([...groups].map(([arn, all]) => [arn, all.map(({ targetGroupArn: _, ...rule }) => rule)]));
}

function findSurplusRules(
  [, ...later]: readonly RuleSeen[] = [],
  checks: readonly RuleSeen[] = [],
): Pick<RouteSeen, 'surplusRules'> {
  const surplusRules = [...later, ...checks];
  return surplusRules.length === 0 ? {} : { surplusRules };
}
