import type { BalancerAction, BalancerPlan, TargetGroupPlan, TlsPlan } from '../../machines/balancers/traffic.ts';
import { routingAlgorithm } from './attributes.ts';
import { findGroup } from './find.ts';
import type { BalancerWorld, LoadBalancer, RuleAction, RuleCondition } from './model.ts';
import { orderedRules } from './rules.ts';
import { isInUse, presentTargets } from './target-states.ts';

/** Translates all load balancers for the traffic. */
export function trafficPlan(world: BalancerWorld): readonly BalancerPlan[] {
  return [...world.balancers].map((balancer) => ({
    arn: balancer.id,
    listeners: world.listeners
      .filter(({ balancerArn }) => balancerArn === balancer.id)
      .map(({ id, port, tls, certificateList = [], action }) => ({
        port,
        tls: tls && tlsPlan(world, tls.certificateArn),
        ...(certificateList.length > 0 && { further: certificateList.map((arn) => tlsPlan(world, arn)) }),
        rules: orderedRules(world, id).map((rule) => ({
          hosts: valuesOf(rule.conditions, 'host-header'),
          paths: valuesOf(rule.conditions, 'path-pattern'),
          ...clientPlan(rule.conditions),
          action: actionPlan(world, balancer, rule.action),
        })),
        otherwise: actionPlan(world, balancer, action),
      })),
  }));
}

function tlsPlan({ certificates }: BalancerWorld, certificateArn: string): TlsPlan {
  const { names = [], imported } = certificates?.find(certificateArn) ?? {};
  return { names, imported: imported && `${imported.pem}\n${imported.key}` };
}

function clientPlan(conditions: readonly RuleCondition[]) {
  const headers = conditions.flatMap(({ header: name, values }) => (name === undefined ? [] : [{ name, values }]));
  const sources = valuesOf(conditions, 'source-ip');
  return { ...(headers.length > 0 && { headers }), ...(sources.length > 0 && { sources }) };
}

function valuesOf(conditions: readonly RuleCondition[], field: RuleCondition['field']): readonly string[] {
  return conditions.flatMap((condition) => (condition.field === field ? condition.values : []));
}

function actionPlan(world: BalancerWorld, balancer: LoadBalancer, action: RuleAction): BalancerAction {
  switch (action.kind) {
    case 'fixed':
      return action;
    case 'redirect': {
      const { protocol, host, port, path, query } = action.to;
      return {
        kind: 'redirect',
        status: action.status,
        url: `${protocol.toLowerCase()}://${host}:${port}${path}?${query}`,
      };
    }
    case 'forward':
      return {
        kind: 'forward',
        group: groupPlan(world, balancer, action.groupArn),
        spare: action.spareArn === undefined ? undefined : groupPlan(world, balancer, action.spareArn),
      };
  }
}

function groupPlan(world: BalancerWorld, balancer: LoadBalancer, groupArn: string): TargetGroupPlan {
  const group = findGroup(world, groupArn);
  const targets = presentTargets(world, group).filter((target) => isInUse(balancer, target));
  return {
    arn: group.id,
    protocol: group.protocol,
    algorithm: routingAlgorithm(group.attributes),
    targets: targets.map(({ address, port, drainsUntil }) => ({
      address,
      port,
      isDraining: drainsUntil !== undefined,
    })),
    check: group.check,
  };
}
