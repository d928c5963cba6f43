import * as z from 'zod';
import { suggest } from '../../base/text/suggest.ts';
import { allowed, NAME, NAME_ALLOWED, patternSchema } from '../read/fields.ts';
import { isObject } from '../read/is-object.ts';
import type { SpecPath, SpecProblems } from '../read/problems.ts';
import { isPrototypeKey } from '../read/prototype-keys.ts';
import { readFields, readValue } from '../read/read-fields.ts';
import type { ClusterSpec } from '../spec.ts';

/**
 * An IAM role for the services with the label `everswarm.role`. It is stored in the same form as it has in
 * `swarm.yaml`.
 */
export interface RoleSpec {
  /**
   * The S3 buckets whose objects the role may read and write, by their names in the section `buckets` of `swarm.yaml`.
   */
  readonly buckets: readonly string[];
  readonly allow: readonly StatementSpec[];
  readonly deny: readonly StatementSpec[];
  /** ARNs of managed policies. */
  readonly policies: readonly string[];
}

export interface StatementSpec {
  readonly actions: readonly string[];
  readonly resources: readonly string[];
  /** The statement's conditions as in IAM: by operator, then by key. */
  readonly conditions?: z.output<typeof CONDITIONS> | undefined;
}

export interface BucketSpec {
  /** The variable that tells services the bucket's name. `bucketVariable` has the default. */
  readonly variable?: string | undefined;
  /** The name of an existing S3 bucket to use. The CloudFormation stack then creates no bucket. */
  readonly existing?: string | undefined;
}

/** How long a bucket keeps what was overwritten or deleted. */
export const KEPT_VERSION_DAYS = 30;
/** The maximum of roles. Each takes three or four of a CloudFormation stack's 500 resources, and each bucket two. */
export const MAX_ROLES = 30;
export const MAX_BUCKETS = 30;
/**
 * The maximum size of a role's statements. IAM allows 10,240 characters for all inline policies of a role, and this
 * limit leaves room for buckets and grants.
 */
const MAX_STATEMENT_CHARACTERS = 6000;

const namedSectionSchema = (what: string, most: number, example: string) =>
  z
    .record(z.string(), z.unknown(), allowed(`a mapping from names to ${what}, such as \`${example}\``))
    .refine((all) => Object.keys(all).length <= most, allowed(`at most ${most} ${what}`));
const listOf = <T extends z.ZodType>(item: T, what: string) => z.array(item, allowed(`a list of ${what}`));
const NOT_EMPTY = allowed('a list with at least one item');

export const ROLES = namedSectionSchema('roles', MAX_ROLES, '{ shop: { buckets: [uploads] } }');
export const BUCKETS = namedSectionSchema('buckets', MAX_BUCKETS, '{ uploads: {} }');

const STATEMENT = '`{ actions: [sqs:SendMessage], resources: [arn:aws:sqs:…] }`';
const STATEMENTS = listOf(z.unknown(), `statements such as ${STATEMENT}`);
const POLICY = patternSchema(
  /^arn:[a-z-]+:iam::(aws|\d{12}):policy\/[\w+=,.@/-]{1,640}$/,
  'the ARN of a managed policy, such as arn:aws:iam::aws:policy/AmazonSESFullAccess',
);

export const ROLE_FIELDS = {
  buckets: listOf(patternSchema(NAME, 'a name from `buckets`'), 'names from `buckets`').max(
    10,
    allowed('at most 10 buckets'),
  ),
  allow: STATEMENTS,
  deny: STATEMENTS,
  policies: listOf(POLICY, 'ARNs of managed policies').max(10, allowed("at most 10 policies, which is IAM's quota")),
};

const CONDITION = allowed('conditions as in IAM, such as `{ StringEquals: { ses:FromAddress: shop@example.com } }`');
const SCALAR = z.union([z.string(), z.number(), z.boolean()]);
const CONDITIONS = z.record(
  z.string().regex(/^[A-Z][A-Za-z]+(:[A-Z][A-Za-z]+)?$/, CONDITION),
  z.record(z.string(), z.union([SCALAR, z.array(SCALAR)], CONDITION), CONDITION),
  CONDITION,
);
const ACTION = patternSchema(/^(\*|[A-Za-z0-9-]+:[A-Za-z0-9*]+)$/, 'an action such as sqs:SendMessage or s3:Get*');
const RESOURCE = patternSchema(/^(\*|arn:([^: ]*:){4}[ -~]+)$/, 'an ARN such as arn:aws:s3:::shop/*, or "*"');

export const STATEMENT_FIELDS = {
  actions: listOf(ACTION, 'actions, such as [sqs:SendMessage]').min(1, NOT_EMPTY),
  resources: listOf(RESOURCE, 'ARNs, or ["*"]').min(1, NOT_EMPTY),
  conditions: CONDITIONS,
};

export const BUCKET_FIELDS = {
  variable: patternSchema(
    /^(?!AWS_(CONTAINER_|REGION$|DEFAULT_REGION$))[A-Za-z_]\w{0,127}$/,
    "the name of a variable such as S3_BUCKET, but none for AWS's Region or credentials",
  ),
  // Source of the pattern: https://docs.aws.amazon.com/AmazonS3/latest/userguide/bucketnamingrules.html
  existing: patternSchema(
    /^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$/,
    'the name of a bucket in S3, without s3:// and not its ARN',
  ),
};

export function hasRoles({ roles }: Pick<ClusterSpec, 'roles'>): boolean {
  return roles !== undefined;
}

/** The variable with a bucket's name in S3, e.g. `BUCKET_USER_FILES` for `user-files`. */
export function bucketVariable(name: string, bucket: BucketSpec | undefined): string {
  return bucket?.variable ?? `BUCKET_${name.toUpperCase().replaceAll('-', '_')}`;
}

type Section = Readonly<Record<string, unknown>>;

/**
 * Reads the sections `roles` and `buckets` of `swarm.yaml`. An empty section is left out, so that the stored JSON is
 * the same as without the section.
 */
export function readAccess(
  declared: { readonly roles?: Section; readonly buckets?: Section },
  problems: SpecProblems,
): Pick<ClusterSpec, 'roles' | 'buckets'> {
  const buckets = readNamed('buckets', declared.buckets, problems, (value, path) => {
    return readFields(BUCKET_FIELDS, [], value, path, problems);
  });
  const roles = readNamed('roles', declared.roles, problems, (value, path) => {
    const role = readRole(value, path, problems);
    checkBuckets(role, buckets ?? {}, path, problems);
    return role;
  });
  return { ...(roles && { roles }), ...(buckets && { buckets }) };
}

function readNamed<T>(
  section: string,
  declared: Section | undefined,
  problems: SpecProblems,
  read: (value: Section, path: SpecPath) => T,
): Record<string, T> | undefined {
  const entries = Object.entries(declared ?? {}).flatMap(([name, value]): [string, T][] => {
    const path = [section, name];
    if (!NAME.test(name) || isPrototypeKey(name)) {
      problems.add(path, name, 'is not allowed as a name', isPrototypeKey(name) ? 'another name' : NAME_ALLOWED);
      return [];
    }
    const fields = readValue(z.record(z.string(), z.unknown(), allowed('a mapping, or `{}`')), value, path, problems);
    return [[name, read(fields ?? {}, path)]];
  });
  return entries.length === 0 ? undefined : Object.fromEntries(entries);
}

function readRole(value: Section, path: SpecPath, problems: SpecProblems): RoleSpec {
  const fields = readFields(ROLE_FIELDS, [], value, path, problems);
  const statements = (effect: 'allow' | 'deny') =>
    (fields[effect] ?? []).flatMap(
      (statement, index) => readStatement(statement, [...path, effect, index], problems) ?? [],
    );
  const [allow, deny] = [statements('allow'), statements('deny')];
  const size = JSON.stringify([...allow, ...deny].map((statement) => ({ Effect: 'Allow', ...statement }))).length;
  if (size > MAX_STATEMENT_CHARACTERS) {
    const remedy = `at most ${MAX_STATEMENT_CHARACTERS}, and a managed policy in \`policies\` for the rest`;
    problems.add(path, undefined, `has statements of ${size} characters`, remedy);
  }
  return { buckets: [...new Set(fields.buckets)], allow, deny, policies: [...new Set(fields.policies)] };
}

function readStatement(value: unknown, path: SpecPath, problems: SpecProblems): StatementSpec | undefined {
  if (!isObject(value)) {
    problems.add(path, value ?? undefined, 'is not a statement', STATEMENT);
    return undefined;
  }
  const { actions, resources, ...rest } = readFields(STATEMENT_FIELDS, ['actions', 'resources'], value, path, problems);
  return actions && resources && { actions, resources, ...rest };
}

function checkBuckets(
  role: RoleSpec,
  buckets: Record<string, BucketSpec>,
  path: SpecPath,
  problems: SpecProblems,
): void {
  const known = Object.keys(buckets);
  const owners = new Map<string, string>();
  for (const [index, name] of role.buckets.entries()) {
    const at = [...path, 'buckets', index];
    if (!known.includes(name)) {
      const near = suggest(name, known);
      const found = `is not declared under \`buckets\`${near === undefined ? '' : ` (did you mean \`${near}\`?)`}`;
      problems.add(at, name, found, `a declared bucket, or add \`buckets: { ${name}: {} }\``);
      continue;
    }
    const variable = bucketVariable(name, buckets[name]);
    const owner = owners.get(variable);
    if (owner !== undefined) {
      problems.add(at, name, `has the variable ${variable}, as ${owner} has`, 'another `variable` for one of them');
    }
    owners.set(variable, name);
  }
}
