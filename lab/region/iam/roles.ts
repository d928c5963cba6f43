import {
  members,
  type QueryInput,
  type QueryOperation,
  required,
  tagMembers,
  type XmlValue,
} from '../protocol/query-service.ts';
import { ServiceError } from '../protocol/service-error.ts';
import { type Directory, missing, type Person, type Role } from './directory.ts';
import { checkAttachment, checkInlinePolicy, type Holder } from './quotas.ts';

/** The operations on roles and their policies. */
export function roleOperations(directory: Directory): Record<string, QueryOperation> {
  const named = (input: QueryInput): Role => directory.role(required(input, 'RoleName'));
  return {
    CreateRole(input) {
      const role = directory.createRole({
        name: required(input, 'RoleName'),
        path: input.get('Path') ?? '/',
        assumeRolePolicy: policyDocument(input, 'AssumeRolePolicyDocument'),
        description: input.get('Description'),
        maxSessionSeconds: Number(input.get('MaxSessionDuration') ?? 3600),
      });
      for (const [key, value] of tagMembers(input)) role.tags.set(key, value);
      return { Role: roleXml(role) };
    },
    GetRole: (input) => ({ Role: roleXml(named(input)) }),
    ListRoles: () => ({ Roles: directory.roles().map(roleXml), IsTruncated: false }),
    UpdateRole(input) {
      const role = named(input);
      role.description = input.get('Description') ?? role.description;
      role.maxSessionSeconds = Number(input.get('MaxSessionDuration') ?? role.maxSessionSeconds);
      return {};
    },
    UpdateAssumeRolePolicy(input) {
      named(input).assumeRolePolicy = policyDocument(input, 'PolicyDocument');
      return {};
    },
    DeleteRole(input) {
      directory.deleteRole(required(input, 'RoleName'));
      return {};
    },
    ...policyOperations(directory, 'role', named),
    GetRolePolicy(input) {
      const role = named(input);
      const name = required(input, 'PolicyName');
      const document = role.policies.get(name);
      if (document === undefined) throw missing('role policy', name);
      return { RoleName: role.name, PolicyName: name, PolicyDocument: encodeURIComponent(document) };
    },
    ListRolePolicies: (input) => ({ PolicyNames: [...named(input).policies.keys()], IsTruncated: false }),
    ListAttachedRolePolicies: (input) => ({
      AttachedPolicies: [...named(input).attached].map((arn) => ({
        PolicyArn: arn,
        PolicyName: arn.slice(arn.lastIndexOf('/') + 1),
      })),
      IsTruncated: false,
    }),
    TagRole(input) {
      const { tags } = named(input);
      for (const [key, value] of tagMembers(input)) tags.set(key, value);
      return {};
    },
    UntagRole(input) {
      const { tags } = named(input);
      for (const key of members(input, 'TagKeys')) tags.delete(key);
      return {};
    },
    ListRoleTags: (input) => ({ Tags: tagsXml(named(input).tags), IsTruncated: false }),
  };
}

export const TITLES = { role: 'Role', user: 'User', group: 'Group' } as const;

/** The operations that give policies to a role, a user or a group, and take them away. */
export function policyOperations(
  directory: Directory,
  kind: Holder,
  named: (input: QueryInput) => Person,
): Record<string, QueryOperation> {
  const title = TITLES[kind];
  return {
    [`Put${title}Policy`](input: QueryInput) {
      const policy = [required(input, 'PolicyName'), policyDocument(input, 'PolicyDocument')] as const;
      checkInlinePolicy(kind, named(input), policy);
      named(input).policies.set(...policy);
      return {};
    },
    [`Delete${title}Policy`](input: QueryInput) {
      const name = required(input, 'PolicyName');
      if (!named(input).policies.delete(name)) throw missing(`${kind} policy`, name);
      return {};
    },
    [`Attach${title}Policy`](input: QueryInput) {
      const [holder, arn] = [named(input), required(input, 'PolicyArn')];
      // The policies of AWS itself have no account.
      if (!arn.startsWith('arn:aws:iam::aws:')) directory.managedPolicy(arn);
      checkAttachment(title, holder, arn);
      holder.attached.add(arn);
      return {};
    },
    [`Detach${title}Policy`](input: QueryInput) {
      const arn = required(input, 'PolicyArn');
      if (!named(input).attached.delete(arn)) throw missing('policy', arn);
      return {};
    },
  };
}

export function roleXml(role: Role): XmlValue {
  return {
    Path: role.path,
    RoleName: role.name,
    RoleId: role.id,
    Arn: role.arn,
    CreateDate: new Date(role.createdAt).toISOString(),
    AssumeRolePolicyDocument: encodeURIComponent(role.assumeRolePolicy),
    Description: role.description,
    MaxSessionDuration: role.maxSessionSeconds,
    Tags: tagsXml(role.tags),
  };
}

export function tagsXml(tags: ReadonlyMap<string, string>): XmlValue {
  return [...tags].map(([Key, Value]) => ({ Key, Value }));
}

export function policyDocument(input: QueryInput, name: string): string {
  const text = required(input, name);
  try {
    JSON.parse(text);
  } catch (error) {
    throw new ServiceError('MalformedPolicyDocument', `${name} is not JSON: ${String(error)}`);
  }
  return text;
}
