/**
 * What carries the requests of the lab's load balancers. Real machines get them from a real proxy; in the simulation,
 * only the health of the targets is computed.
 */
export interface BalancerTraffic {
  /** Makes the balancers behave like this from now on. Open connections stay. */
  apply(balancers: readonly BalancerPlan[]): Promise<void>;
  /** The balancer's own name, at which clients on this computer reach its listeners. It never changes. */
  addressOf(balancerArn: string): string;
  /** What the health checks say, by `targetKey`. Targets without a result yet are missing. */
  health(): Promise<ReadonlyMap<string, CheckResult>>;
  /** Ends the proxy. */
  close(): Promise<void>;
}

/** `unhealthy` is each failure that has no name of its own, such as a refused or closed connection. */
export type CheckResult = 'healthy' | 'unhealthy' | 'wrong-status' | 'timeout';

export interface BalancerPlan {
  readonly arn: string;
  readonly listeners: readonly {
    readonly port: number;
    /** @default the listener speaks HTTP */
    readonly tls?: TlsPlan | undefined;
    /** For clients that ask for one of their names (SNI). All others get `tls`. @default none */
    readonly further?: readonly TlsPlan[];
    /** In the order of their priorities. The first one whose conditions all match answers. */
    readonly rules: readonly {
      /** Wildcards `*` and `?`; compared without regard to case. Empty: every host. */
      readonly hosts: readonly string[];
      /** Wildcards `*` and `?`. Empty: every path. */
      readonly paths: readonly string[];
      /** Wildcards, without regard to case. Any line of each header may match. @default none */
      readonly headers?: readonly { readonly name: string; readonly values: readonly string[] }[];
      /** Ranges for the connection's address. `X-Forwarded-For` doesn't count. @default every client */
      readonly sources?: readonly string[];
      readonly action: BalancerAction;
    }[];
    readonly otherwise: BalancerAction;
  }[];
}

export interface TlsPlan {
  /** What the certificate covers. */
  readonly names: readonly string[];
  /** A user's own certificate with its key, as PEM. @default the lab's authority issues one */
  readonly imported: string | undefined;
}

export type BalancerAction =
  | { readonly kind: 'fixed'; readonly status: number; readonly contentType: string; readonly body: string }
  | { readonly kind: 'redirect'; readonly status: 301 | 302; readonly url: string }
  | {
      readonly kind: 'forward';
      readonly group: TargetGroupPlan;
      /** Its targets are only checked. */
      readonly spare?: TargetGroupPlan | undefined;
    };

export interface TargetGroupPlan {
  readonly arn: string;
  readonly protocol: 'HTTP' | 'HTTPS';
  /** How a request's target is chosen. @default `round_robin`, as in AWS */
  readonly algorithm?: 'round_robin' | 'least_outstanding_requests';
  readonly targets: readonly {
    readonly address: string;
    readonly port: number;
    /** No new requests. Open ones continue until the target is removed. */
    readonly isDraining: boolean;
  }[];
  readonly check: HealthCheck;
}

export interface HealthCheck {
  readonly path: string;
  readonly seconds: number;
  readonly timeoutSeconds: number;
  readonly healthyAfter: number;
  readonly unhealthyAfter: number;
  /** By example `200-499`. */
  readonly codes: string;
}

export function targetKey(groupArn: string, { address, port }: { readonly address: string; readonly port: number }) {
  return `${groupArn} ${address}:${port}`;
}

/** All target groups whose targets are checked, by their ARN. */
export function groupsOf(balancers: readonly BalancerPlan[]): ReadonlyMap<string, TargetGroupPlan> {
  const actions = balancers.flatMap(({ listeners }) =>
    listeners.flatMap(({ rules, otherwise }) => [otherwise, ...rules.map(({ action }) => action)]),
  );
  const groups = actions.flatMap((action) => (action.kind === 'forward' ? [action.group, action.spare ?? []] : []));
  return new Map(groups.flat().map((group) => [group.arn, group]));
}

/** The targets that get new requests. */
export function activeTargets(group: TargetGroupPlan | undefined): TargetGroupPlan['targets'] {
  return group?.targets.filter(({ isDraining }) => !isDraining) ?? [];
}
