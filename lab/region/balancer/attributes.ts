import { z } from 'zod';
import type { TargetGroupPlan } from '../../machines/balancers/traffic.ts';
import type { JsonObject, JsonOperation } from '../protocol/json-service.ts';
import { ServiceError } from '../protocol/service-error.ts';
import { findBalancer, findGroup } from './find.ts';
import { list, read } from './input.ts';
import type { BalancerWorld, TargetGroup } from './model.ts';

/** An attribute's default, and the values that the lab supports. @default only the default */
interface Attribute {
  readonly standard: string;
  readonly allowed?: (value: string) => boolean;
}
type Attributes = Readonly<Record<string, Attribute>>;

const isFlag = (value: string) => value === 'true' || value === 'false';
const DEREGISTRATION_DELAY = 'deregistration_delay.timeout_seconds';
const ALGORITHM = 'load_balancing.algorithm.type';
const SLOW_START = 'slow_start.duration_seconds';
const DELETION_PROTECTION = 'deletion_protection.enabled';

/** Source: `TargetGroupAttribute` in the API. */
const OF_GROUPS: Attributes = {
  [DEREGISTRATION_DELAY]: { standard: '300', allowed: (value) => /^\d{1,4}$/.test(value) && Number(value) <= 3600 },
  [ALGORITHM]: { standard: 'round_robin', allowed: (value) => value === 'least_outstanding_requests' },
  // The lab stores a slow start only because it excludes an algorithm. New targets get their full share at once.
  [SLOW_START]: {
    standard: '0',
    allowed: (value) => /^\d+$/.test(value) && Number(value) >= 30 && Number(value) <= 900,
  },
  'stickiness.enabled': { standard: 'false' },
};

/** Source: `LoadBalancerAttribute` in the API. */
const OF_BALANCERS: Attributes = {
  [DELETION_PROTECTION]: { standard: 'false', allowed: isFlag },
  'access_logs.s3.enabled': { standard: 'false' },
  'client_keep_alive.seconds': { standard: '3600' },
  'idle_timeout.timeout_seconds': { standard: '60' },
  'load_balancing.cross_zone.enabled': { standard: 'true' },
  'routing.http.drop_invalid_header_fields.enabled': { standard: 'false', allowed: isFlag },
  'routing.http2.enabled': { standard: 'true' },
};

const Given = list(z.strictObject({ Key: z.string(), Value: z.string().default('') }));
const group = { TargetGroupArn: z.string() };
const balancer = { LoadBalancerArn: z.string() };
const inputs = {
  ofGroup: z.strictObject(group),
  changeGroup: z.strictObject({ ...group, Attributes: Given }),
  ofBalancer: z.strictObject(balancer),
  changeBalancer: z.strictObject({ ...balancer, Attributes: Given }),
};

export function attributeOperations(world: BalancerWorld): Readonly<Record<string, JsonOperation>> {
  return {
    DescribeTargetGroupAttributes(input) {
      const { TargetGroupArn } = read(inputs.ofGroup, input);
      return render(OF_GROUPS, findGroup(world, TargetGroupArn).attributes);
    },
    async ModifyTargetGroupAttributes(input) {
      const { TargetGroupArn, Attributes } = read(inputs.changeGroup, input);
      const changed = change(OF_GROUPS, findGroup(world, TargetGroupArn).attributes, Attributes);
      await world.traffic.update();
      return changed;
    },
    DescribeLoadBalancerAttributes(input) {
      const { LoadBalancerArn } = read(inputs.ofBalancer, input);
      return render(OF_BALANCERS, findBalancer(world, LoadBalancerArn).attributes);
    },
    ModifyLoadBalancerAttributes(input) {
      const { LoadBalancerArn, Attributes } = read(inputs.changeBalancer, input);
      return change(OF_BALANCERS, findBalancer(world, LoadBalancerArn).attributes, Attributes);
    },
  };
}

/** For how long AWS lists a deregistered target, in milliseconds. */
export function deregistrationDelay({ attributes }: TargetGroup): number {
  return Number(attributes.get(DEREGISTRATION_DELAY) ?? OF_GROUPS[DEREGISTRATION_DELAY]?.standard) * 1000;
}

export function isProtected({ attributes }: { readonly attributes: ReadonlyMap<string, string> }): boolean {
  return attributes.get(DELETION_PROTECTION) === 'true';
}

export function routingAlgorithm(attributes: ReadonlyMap<string, string>): TargetGroupPlan['algorithm'] {
  return attributes.get(ALGORITHM) === 'least_outstanding_requests' ? 'least_outstanding_requests' : 'round_robin';
}

/** Source: https://github.com/code-dot-org/code-dot-org/pull/51253 */
function checkCombination(attributes: ReadonlyMap<string, string>): void {
  if (routingAlgorithm(attributes) === 'round_robin' || (attributes.get(SLOW_START) ?? '0') === '0') return;
  const message = "A target group with a slow start can't use the algorithm least_outstanding_requests";
  throw new ServiceError('InvalidConfigurationRequest', message);
}

function render(known: Attributes, changed: ReadonlyMap<string, string>): JsonObject {
  return {
    Attributes: Object.entries(known).map(([Key, { standard }]) => ({ Key, Value: changed.get(Key) ?? standard })),
  };
}

function change(known: Attributes, attributes: Map<string, string>, given: z.infer<typeof Given>): JsonObject {
  for (const { Key, Value } of given) {
    const attribute = known[Key];
    if (attribute !== undefined && (Value === attribute.standard || attribute.allowed?.(Value))) continue;
    const message = `The lab does not support the attribute '${Key}' with the value '${Value}'`;
    throw new ServiceError('ValidationError', message);
  }
  checkCombination(new Map([...attributes, ...given.map(({ Key, Value }) => [Key, Value] as const)]));
  for (const { Key, Value } of given) attributes.set(Key, Value);
  return render(known, attributes);
}
