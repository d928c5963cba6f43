import { CONTAINER, containerOf, type ServiceSpec, variableOf, withValue } from '../../docker/service-spec.ts';

/** The variable that makes AWS's SDKs ask 169.254.170.2 for credentials, as on ECS. Its value is `/<role>/<token>`. */
export const CREDENTIALS_VARIABLE = 'AWS_CONTAINER_CREDENTIALS_RELATIVE_URI';

/** Both are set, because botocore reads only `AWS_DEFAULT_REGION`, and the SDK for JavaScript only `AWS_REGION`. */
const REGION_VARIABLES = ['AWS_REGION', 'AWS_DEFAULT_REGION'];

/** The variables whose credentials AWS's SDKs prefer to those of a container. */
const EARLIER_SOURCES = [
  'AWS_ACCESS_KEY_ID',
  'AWS_PROFILE',
  'AWS_SHARED_CREDENTIALS_FILE',
  'AWS_WEB_IDENTITY_TOKEN_FILE',
];

/** What the tasks of a service need to use a role. Never print this object, because it has the role's token. */
export interface RoleAccess {
  readonly iamName: string;
  readonly token: string;
  /** The cluster's Region. */
  readonly region: string;
  /** The S3 names of the role's buckets, by the variable that passes each name to the tasks. */
  readonly buckets: ReadonlyMap<string, string>;
}

/**
 * Adds the environment variables with which a service's tasks use an IAM role: its credentials, its buckets and the
 * Region. If the service already sets `AWS_REGION` or `AWS_DEFAULT_REGION`, that value stays, and also fills the other
 * of the two variables if that is not set.
 */
export function withRole(spec: ServiceSpec, { iamName, token, region, buckets }: RoleAccess): ServiceSpec {
  const defaultRegion = REGION_VARIABLES.map((name) => variableOf(spec, name)).find(Boolean) ?? region;
  const regions = REGION_VARIABLES.map((name) => [name, variableOf(spec, name) || defaultRegion] as const);
  const roleVariables = new Map([...regions, ...buckets, [CREDENTIALS_VARIABLE, `/${iamName}/${token}`]]);
  const others = (containerOf(spec).Env ?? []).filter((one) => !roleVariables.has(one.split('=', 1)[0] ?? ''));
  // The variables are sorted, because another order would make Swarm replace the tasks.
  const all = [...others, ...[...roleVariables].map(([name, value]) => `${name}=${value}`)].sort();
  return withValue(spec, [...CONTAINER, 'Env'], all);
}

/** Returns the name of the IAM role whose credentials a service's tasks ask for. */
export function iamNameOf(spec: ServiceSpec): string | undefined {
  return variableOf(spec, CREDENTIALS_VARIABLE)?.split('/')[1];
}

/** The name of a variable that makes the SDKs ignore the role. */
export function findVariableOverridingRole(spec: ServiceSpec): string | undefined {
  return EARLIER_SOURCES.find((name) => variableOf(spec, name));
}
