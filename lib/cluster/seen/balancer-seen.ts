/** What the controller has made on the load balancer. */
export interface BalancerSeen {
  readonly routes: readonly RouteSeen[];
  /** The further rules of private addresses, in the order of their priorities. @default none */
  readonly guards?: readonly GuardSeen[];
  /**
   * Priorities of all other rules, also on the listener that redirects: they count among those that a load balancer can
   * have. The controller never changes them.
   */
  readonly foreignPriorities: readonly number[];
}

/** A target group of a service, and its rule. After a crash, the rule may be missing. */
export interface RouteSeen {
  /** From the target group's tag. */
  readonly serviceId: string;
  readonly targetGroupArn: string;
  readonly healthPath: string;
  /** Of the requests to the targets. AWS can't change it. */
  readonly protocol: 'http' | 'https';
  readonly rule: RuleSeen | undefined;
  /**
   * More rules for the same requests, or for former ones. Two runs of the controller can each create one, if the first was
   * frozen meanwhile. A rule that only has AWS check the group is among them, too. @default none
   */
  readonly surplusRules?: readonly RuleSeen[] | undefined;
  /** True if another group of the service gets the requests, and the rule only has AWS check this one. @default false */
  readonly isSpare?: boolean | undefined;
  /**
   * From before the cluster had a domain, on the listener that now only redirects: there, rules come before the redirect.
   * @default none
   */
  readonly strayRule?: RuleSeen | undefined;
  /**
   * True if only a guard, a rule on another listener, or one of other people leads to the group. After a cluster loses its
   * domain, CloudFormation deletes such a listener, but first it waits for the controller. @default false
   */
  readonly isUsedElsewhere?: boolean | undefined;
  /** Empty and without meaning if they are `unread`. */
  readonly targets: readonly TargetSeen[];
  /** Why the targets are unknown. `isPostponed`: AWS was not asked, to stay within its limits. @default they are known */
  readonly unread?: { readonly reason: string; readonly isPostponed: boolean } | undefined;
}

export interface RuleSeen {
  readonly arn: string;
  readonly priority: number;
  /** Values of the condition for the host name. Empty: every host. */
  readonly hosts: readonly string[];
  /** Values of the condition for the path. */
  readonly paths: readonly string[];
  /** Values of the condition for the header `Cookie`. They contain a secret. @default none */
  readonly cookies?: readonly string[];
  /** Values of the condition for the client's IP address. @default none */
  readonly ranges?: readonly string[];
}

export interface GuardSeen extends RuleSeen {
  /** `GuardRule.id`, from the rule's tag. */
  readonly id: string;
  /** `undefined`: the load balancer answers itself. */
  readonly targetGroupArn: string | undefined;
  /** It is on the listener that now only redirects. @default false */
  readonly isStray?: boolean;
}

/** A machine's port that gets requests for a service. */
export interface BalancerTarget {
  /** Private address of a manager. */
  readonly address: string;
  readonly port: number;
}

export interface TargetSeen extends BalancerTarget {
  /**
   * `draining`: it gets no new requests. AWS lists it for the whole deregistration delay, also if no request is left.
   * Source: https://docs.aws.amazon.com/elasticloadbalancing/latest/application/target-group-health-checks.html
   */
  readonly state: 'initial' | 'healthy' | 'unhealthy' | 'draining' | 'unused' | 'unavailable';
  /** AWS's code for the reason, such as `Target.Timeout`. */
  readonly reason?: string | undefined;
}
