import type { RuleConditions } from '../../../cluster/addresses/conditions.ts';
import type { GuardRule } from '../../../cluster/addresses/guards.ts';
import type { ServiceAddress } from '../../../cluster/addresses/service-address.ts';
import type { BalancerTarget, RouteSeen } from '../../../cluster/seen/balancer-seen.ts';

/** The actions that change the load balancer's listener rules, target groups and targets. */
export type BalancerAction =
  /**
   * Makes the load balancer forward requests to a service, by creating or changing its target group, targets and rule.
   */
  | {
      readonly kind: 'openAddress';
      readonly address: ServiceAddress;
      readonly priority: number;
      /** The target group that already exists for the service's protocol, with its rule and targets. */
      readonly seen: RouteSeen | undefined;
      /** The service's rule, if that rule still leads to a target group with another protocol. */
      readonly former?: FormerRule | undefined;
      /** The targets to register in the target group before the listener rule is created. */
      readonly targets: readonly BalancerTarget[];
    }
  /**
   * Changes the load balancer's rules that keep unauthorised visitors from a private site, in the order of `changes`.
   */
  | {
      readonly kind: 'guardAddress';
      readonly serviceId: string;
      readonly service: string;
      readonly changes: readonly RuleChange[];
    }
  /** Deletes the rule and then the target group of a service that is gone or has lost its label. */
  | { readonly kind: 'closeAddress'; readonly seen: RouteSeen; readonly service: string }
  /** Changes the order of rules, so that exact hosts come before wildcards, and long paths before short ones. */
  | { readonly kind: 'orderAddresses'; readonly priorities: readonly RulePriority[] }
  /**
   * Deletes rules of the load balancer one after the other, such as those on the HTTP listener that now only redirects.
   */
  | { readonly kind: 'removeStrayRules'; readonly ruleArns: readonly string[] }
  | ManagerTargets<'registerManager'>
  | ManagerTargets<'deregisterManager'>;

/** A change to one rule of the load balancer. `targetGroupArn` is set if the rule gets a new target group. */
export type RuleChange =
  | { readonly verb: 'create'; readonly guard: GuardRule; readonly priority: number; readonly targetGroupArn?: string }
  | {
      readonly verb: 'change';
      readonly arn: string;
      readonly conditions: RuleConditions;
      readonly targetGroupArn?: string;
    }
  | { readonly verb: 'delete'; readonly arn: string };

export interface FormerRule {
  readonly ruleArn: string;
  readonly targetGroupArn: string;
  /** True if the previous target group keeps the requests while AWS checks the targets of the new target group. */
  readonly keepsRequests: boolean;
}

/** Registers a manager as a target of the load balancer, or deregisters it. */
export interface ManagerTargets<K> {
  readonly kind: K;
  readonly logicalId: string;
  /** The manager's target in the target group of each service. */
  readonly targets: readonly { readonly targetGroupArn: string; readonly port: number }[];
}

export interface RulePriority {
  readonly ruleArn: string;
  readonly priority: number;
}
