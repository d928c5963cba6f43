/** The target groups and rules that the controller has created on the load balancer. */
export interface BalancerSeen {
  readonly routes: readonly RouteSeen[];
  /** The additional rules of private URLs, in the order of their priorities. @default none */
  readonly guards?: readonly GuardSeen[];
  /**
   * The priorities of all rules that aren't the controller's, including those on the redirecting listener. They count
   * towards the load balancer's quota of rules, and the controller never changes them.
   */
  readonly foreignPriorities: readonly number[];
}

/**
 * A service's target group on the load balancer, and the listener rule that sends requests to it. The rule may be
 * missing if the controller crashed before it had created both.
 */
export interface RouteSeen {
  /** The ID of the Swarm service, from the target group's tag. */
  readonly serviceId: string;
  readonly targetGroupArn: string;
  /** The path that the target group's health check requests. It need not be the page by which the site is judged. */
  readonly healthPath: string;
  /** The protocol of the requests to the targets. AWS can't change it in an existing target group. */
  readonly protocol: 'http' | 'https';
  readonly rule: RuleSeen | undefined;
  /**
   * The listener rules besides `rule` that forward to this target group. A duplicate arises if a controller run is
   * frozen, and it and the next run each create the rule. The list also has any rule that exists only to make AWS check
   * the target group's health. @default none
   */
  readonly surplusRules?: readonly RuleSeen[] | undefined;
  /**
   * True if another target group gets the service's requests, and this group's rule only makes AWS check its health.
   * @default false
   */
  readonly isSpare?: boolean | undefined;
  /**
   * The service's rule on the HTTP listener, left over from before the cluster had a domain. That listener should now
   * only redirect to HTTPS, but this rule takes precedence over the redirect. @default none
   */
  readonly strayRule?: RuleSeen | undefined;
  /**
   * True if the service's main rule is gone, but another rule still forwards to the target group: a private URL's extra
   * rule, somebody else's rule, or a rule on another listener. The last case occurs when a cluster loses its domain,
   * because CloudFormation waits for the controller before it deletes the old listener.
   * @default false
   */
  readonly isUsedElsewhere?: boolean | undefined;
  /**
   * The targets that are registered in the target group. If `unread` is set, the targets are unknown, and the empty
   * list doesn't mean that there are none.
   */
  readonly targets: readonly TargetSeen[];
  /**
   * Set if the target group's targets are unknown, with the reason. `isPostponed` is true if the controller didn't ask
   * AWS for them, in order to stay within AWS's rate limits. @default the targets are known
   */
  readonly unread?: { readonly reason: string; readonly isPostponed: boolean } | undefined;
  /**
   * Whether a request with the real host got through the load balancer, although all targets fail their checks.
   * @default no such request could tell
   */
  readonly servesVisitors?: boolean;
}

export interface RuleSeen {
  readonly arn: string;
  readonly priority: number;
  /** The values of the condition for the host name. An empty list matches every host. */
  readonly hosts: readonly string[];
  /** Values of the condition for the path. */
  readonly paths: readonly string[];
  /** Values of the condition for the header `Cookie`. They contain a secret. @default none */
  readonly cookies?: readonly string[];
  /** Values of the condition for the client's IP address. @default none */
  readonly ranges?: readonly string[];
}

export interface GuardSeen extends RuleSeen {
  /**
   * The ID of this extra rule of a private URL, such as `<service ID>/wall`, as read from the rule's tag. See
   * `GuardRule.id`.
   */
  readonly id: string;
  /** The target group to which the rule forwards, or `undefined` if the load balancer answers by itself. */
  readonly targetGroupArn: string | undefined;
  /**
   * True if the rule is left over on the HTTP listener from before the cluster had a domain. That listener should now
   * only redirect to HTTPS.
   * @default false
   */
  readonly isStray?: boolean;
}

/** A machine's port that gets requests for a service. */
export interface BalancerTarget {
  /** The private IP address of a manager. */
  readonly address: string;
  readonly port: number;
}

export interface TargetSeen extends BalancerTarget {
  /**
   * The target's health in AWS. A `draining` target gets no new requests, and AWS lists it for the whole deregistration
   * delay, even if no request is left.
   * Source: https://docs.aws.amazon.com/elasticloadbalancing/latest/application/target-group-health-checks.html
   */
  readonly state: 'initial' | 'healthy' | 'unhealthy' | 'draining' | 'unused' | 'unavailable';
  /** AWS's code for the reason, such as `Target.Timeout`. */
  readonly reason?: string | undefined;
}

/** A manager's targets in a target group, without those that are already deregistered. */
export function listRegisteredTargets({ targets }: RouteSeen, logicalId: string): readonly TargetSeen[] {
  return targets.filter(({ address, state }) => address === logicalId && state !== 'draining');
}
