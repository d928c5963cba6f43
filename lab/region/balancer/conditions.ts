import { isIP } from 'node:net';
import { z } from 'zod';
import type { JsonObject } from '../protocol/json-service.ts';
import { ServiceError } from '../protocol/service-error.ts';
import { list } from './input.ts';
import type { RuleCondition } from './model.ts';

/** Source: https://docs.aws.amazon.com/elasticloadbalancing/latest/application/load-balancer-limits.html */
const MOST_VALUES = 5;
/** Source: https://docs.aws.amazon.com/elasticloadbalancing/latest/application/rule-condition-types.html */
const MOST_WILDCARDS = 5;

const Values = list(z.string().min(1).max(128));
const Config = z.strictObject({ Values });
const Condition = z.strictObject({
  Field: z.enum(
    ['host-header', 'path-pattern', 'http-header', 'source-ip'],
    'the lab has conditions for host-header, path-pattern, http-header and source-ip',
  ),
  Values: Values.optional(),
  HostHeaderConfig: Config.optional(),
  PathPatternConfig: Config.optional(),
  HttpHeaderConfig: Config.extend({ HttpHeaderName: z.string().regex(/^(?!host$)[\w-]{1,40}$/i) }).optional(),
  SourceIpConfig: Config.optional(),
});

/** A host name needs a dot, and only letters or wildcards after the last one. Source: `HostHeaderConditionConfig`. */
const HOST = /^[A-Za-z0-9*?.-]*\.[A-Za-z*?]+$/;
const PATH = /^[\w.$/~"'@:+&*?-]+$/;

function isRange(value: string): boolean {
  const [, address = '', prefix] = /^(.+)\/(\d+)$/.exec(value) ?? [];
  return isIP(address) > 0 && Number(prefix) <= (isIP(address) === 4 ? 32 : 128) && value !== '255.255.255.255/32';
}

/** Only the first two may have `Values` outside of their config. Source: `RuleCondition` in the API. */
const FIELDS = {
  'host-header': { name: 'HostHeaderConfig', what: 'hostname', allowed: HOST, hasShortForm: true },
  'path-pattern': { name: 'PathPatternConfig', what: 'path pattern', allowed: PATH, hasShortForm: true },
  'http-header': { name: 'HttpHeaderConfig', what: 'header value', allowed: /^[ -~]+$/, hasShortForm: false },
  'source-ip': { name: 'SourceIpConfig', what: 'CIDR block', allowed: { test: isRange }, hasShortForm: false },
} as const;

/** The conditions of a rule: several for headers, and at most one of each other type. */
export const Conditions = list(Condition).transform((given): readonly RuleCondition[] => {
  const conditions = given.map(conditionOf);
  if (conditions.length === 0) throw refused('A condition must be specified');
  const single = conditions.filter(({ field }) => field !== 'http-header');
  if (new Set(single.map(({ field }) => field)).size < single.length) {
    throw refused('A rule can only have one condition of each type');
  }
  const all = conditions.flatMap(({ values }) => values);
  if (all.join('').replace(/[^*?]/g, '').length > MOST_WILDCARDS) {
    throw refused(`A rule can only have '${MOST_WILDCARDS}' wildcards`);
  }
  if (all.length > MOST_VALUES) {
    throw refused(`A rule can only have '${MOST_VALUES}' condition values`);
  }
  return conditions;
});

function conditionOf({ Field: field, ...given }: z.infer<typeof Condition>): RuleCondition {
  const { name, what, allowed, hasShortForm } = FIELDS[field];
  const config = given[name];
  if (config !== undefined && given.Values !== undefined) {
    throw refused(`You cannot provide both Values and '${name}' for a condition of type '${field}'`);
  }
  const values = config?.Values ?? (hasShortForm ? given.Values : undefined) ?? [];
  if (values.length === 0) throw refused(`A condition value must be specified for field '${field}'`);
  for (const value of values) {
    if (!allowed.test(value)) throw refused(`Condition value '${value}' for field '${field}' must be a valid ${what}`);
  }
  return { field, values, ...(given.HttpHeaderConfig && { header: given.HttpHeaderConfig.HttpHeaderName }) };
}

function refused(message: string): ServiceError {
  return new ServiceError('ValidationError', message);
}

export function renderCondition({ field, values, header }: RuleCondition): JsonObject {
  const { name, hasShortForm } = FIELDS[field];
  const config = { Values: values, ...(header !== undefined && { HttpHeaderName: header }) };
  return { Field: field, ...(hasShortForm && { Values: values }), [name]: config };
}
