import type { HealthCheck } from '../../machines/balancers/traffic.ts';
import type { Collection } from '../ec2/collection.ts';
import type { Resource } from '../ec2/model.ts';
import type { Ec2World } from '../ec2/world.ts';
import type { TrafficControl } from './traffic-control.ts';

/** The state of the region's load balancers. The `id` of each resource is its ARN. */
export interface BalancerWorld {
  readonly ec2: Ec2World;
  readonly balancers: Collection<LoadBalancer>;
  readonly listeners: Collection<Listener>;
  readonly rules: Collection<Rule>;
  readonly groups: Collection<TargetGroup>;
  readonly traffic: TrafficControl;
  /** `undefined` when the region has no Certificate Manager. */
  certificates: CertificateSource | undefined;
}

/** Certificate Manager, as far as load balancers need it. */
export interface CertificateSource {
  find(arn: string): ServerCertificate | undefined;
}

export interface ServerCertificate {
  readonly names: readonly string[];
  /** `undefined` until it is issued. */
  readonly issuedAt: number | undefined;
  /** A user's own certificate with its key, as PEM. The lab's authority issues the others. */
  readonly imported: { readonly pem: string; readonly key: string } | undefined;
}

export interface LoadBalancer extends Resource {
  readonly name: string;
  readonly scheme: 'internet-facing' | 'internal';
  readonly dnsName: string;
  readonly vpcId: string;
  readonly createdAt: number;
  subnets: readonly { readonly subnetId: string; readonly zone: string }[];
  securityGroups: readonly string[];
  /** Those that differ from AWS's defaults. */
  readonly attributes: Map<string, string>;
}

export interface Listener extends Resource {
  readonly balancerArn: string;
  port: number;
  /** Of an HTTPS listener. `undefined`: it speaks HTTP. */
  tls: { readonly certificateArn: string; readonly policy: string } | undefined;
  /** ARNs of the certificates that an HTTPS listener chooses from by the client's server name. @default none */
  certificateList?: readonly string[];
  /** Of the default rule. */
  action: RuleAction;
}

export interface Rule extends Resource {
  readonly listenerArn: string;
  priority: number;
  conditions: readonly RuleCondition[];
  action: RuleAction;
}

export interface RuleCondition {
  readonly field: 'host-header' | 'path-pattern' | 'http-header' | 'source-ip';
  /** Its name, for `http-header`. */
  readonly header?: string;
  readonly values: readonly string[];
}

export type RuleAction =
  | {
      readonly kind: 'forward';
      readonly groupArn: string;
      /** The target group with the weight 0. The balancer only checks it. */
      readonly spareArn: string | undefined;
    }
  | { readonly kind: 'fixed'; readonly status: number; readonly contentType: string; readonly body: string }
  | { readonly kind: 'redirect'; readonly status: 301 | 302; readonly to: RedirectTarget };

/** Each part may contain AWS's placeholders, such as `#{host}`. */
export interface RedirectTarget {
  readonly protocol: string;
  readonly host: string;
  readonly port: string;
  readonly path: string;
  readonly query: string;
}

export interface TargetGroup extends Resource {
  readonly name: string;
  readonly protocol: 'HTTP' | 'HTTPS';
  readonly port: number;
  readonly vpcId: string;
  check: HealthCheck;
  /** Those that differ from AWS's defaults. */
  readonly attributes: Map<string, string>;
  targets: readonly Target[];
}

export interface Target {
  readonly address: string;
  readonly port: number;
  readonly zone: string;
  /** When its deregistration ends, in milliseconds since the epoch. `undefined`: it is registered. */
  readonly drainsUntil: number | undefined;
}
