import { counted } from '../../base/text/words.ts';
import { canonicalJson } from '../../spec/canonical-json.ts';
import { type BucketSpec, bucketVariable, type RoleSpec } from '../../spec/settings/roles.ts';
import type { ClusterSpec } from '../../spec/spec.ts';
import type { FieldChange } from './change-preview.ts';

/** Compares the S3 buckets and IAM roles in two versions of `swarm.yaml`. Only `cdk deploy` can change them. */
export function roleChanges(before: ClusterSpec, after: ClusterSpec): readonly FieldChange[] {
  return [
    ...compare('buckets', [before.buckets, after.buckets], bucketText),
    ...compare('roles', [before.roles, after.roles], roleText),
  ];
}

type Named<T> = Readonly<Record<string, T>> | undefined;

function compare<T>(
  section: string,
  [old = {}, proposed = {}]: readonly [Named<T>, Named<T>],
  describe: (entry: T, name: string) => string,
): readonly FieldChange[] {
  return [...new Set([...Object.keys(old), ...Object.keys(proposed)])].sort().flatMap((name) => {
    if (canonicalJson(old[name]) === canonicalJson(proposed[name])) return [];
    const describeEntry = (entry: T | undefined): string => (entry === undefined ? '-' : describe(entry, name));
    const [from, to] = [describeEntry(old[name]), describeEntry(proposed[name])];
    return [{ path: `${section}.${name}`, from, to: from === to ? `${to} (changed)` : to, effect: 'deploy' }];
  });
}

function bucketText(bucket: BucketSpec, name: string): string {
  const which = bucket.existing === undefined ? 'a bucket of the stack' : `the bucket ${bucket.existing}`;
  return `${which}, named in ${bucketVariable(name, bucket)}`;
}

function roleText({ buckets, allow, deny, policies }: RoleSpec): string {
  const statements = allow.length + deny.length;
  const rights = [
    ...buckets.map((name) => `bucket ${name}`),
    ...(statements === 0 ? [] : [counted(statements, 'statement')]),
    ...policies.map((arn) => arn.slice(arn.lastIndexOf('/') + 1)),
  ];
  return rights.length === 0 ? 'a role' : `a role with ${rights.join(', ')}`;
}
