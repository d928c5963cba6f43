import { CONTAINER, containerOf, type ServiceSpec, variableOf, withValue } from '../../docker/service-spec.ts';

/** With it, AWS's SDKs ask 169.254.170.2 for credentials, as on ECS. Its value is `/<role in IAM>/<token>`. */
export const CREDENTIALS_VARIABLE = 'AWS_CONTAINER_CREDENTIALS_RELATIVE_URI';

/** botocore reads only the second one, and the SDK for JavaScript only the first. */
const REGION_VARIABLES = ['AWS_REGION', 'AWS_DEFAULT_REGION'];

/** The SDKs try these sources before a container's credentials. */
const EARLIER_SOURCES = [
  'AWS_ACCESS_KEY_ID',
  'AWS_PROFILE',
  'AWS_SHARED_CREDENTIALS_FILE',
  'AWS_WEB_IDENTITY_TOKEN_FILE',
];

/** What the tasks of a service need to use a role. Never print it. */
export interface RoleAccess {
  readonly iamName: string;
  readonly token: string;
  /** The cluster's. */
  readonly region: string;
  /** The names of its buckets in S3, by variable. */
  readonly buckets: ReadonlyMap<string, string>;
}

/** Sets the variables of a role. A Region that the spec has in one variable stays, and goes into the other one, too. */
export function withRole(spec: ServiceSpec, { iamName, token, region, buckets }: RoleAccess): ServiceSpec {
  const chosen = REGION_VARIABLES.map((name) => variableOf(spec, name)).find(Boolean) ?? region;
  const regions = REGION_VARIABLES.map((name) => [name, variableOf(spec, name) || chosen] as const);
  const own = new Map([...regions, ...buckets, [CREDENTIALS_VARIABLE, `/${iamName}/${token}`]]);
  const others = (containerOf(spec).Env ?? []).filter((one) => !own.has(one.split('=', 1)[0] ?? ''));
  // Another order would make Swarm replace the tasks.
  const all = [...others, ...[...own].map(([name, value]) => `${name}=${value}`)].sort();
  return withValue(spec, [...CONTAINER, 'Env'], all);
}

/** The role in IAM for which a service's tasks ask. */
export function iamNameOf(spec: ServiceSpec): string | undefined {
  return variableOf(spec, CREDENTIALS_VARIABLE)?.split('/')[1];
}

/** The name of a variable that makes the SDKs ignore the role. */
export function rivalOfRole(spec: ServiceSpec): string | undefined {
  return EARLIER_SOURCES.find((name) => variableOf(spec, name));
}
