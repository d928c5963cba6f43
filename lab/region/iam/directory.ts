import type { FoundProfile } from '../ec2/world.ts';
import { ServiceError } from '../protocol/service-error.ts';
import type { RegionContext } from '../service.ts';
import { uniqueId } from './unique-id.ts';

export interface Role {
  readonly name: string;
  readonly arn: string;
  readonly id: string;
  readonly path: string;
  readonly createdAt: number;
  assumeRolePolicy: string;
  description: string | undefined;
  maxSessionSeconds: number;
  readonly tags: Map<string, string>;
  /** Inline policy documents by policy name. */
  readonly policies: Map<string, string>;
  /** ARNs of attached managed policies. */
  readonly attached: Set<string>;
}

/** A user or a group. The lab keeps only their policies, for IAM's quotas. */
export type Person = Pick<Role, 'name' | 'policies' | 'attached'>;

export interface InstanceProfile {
  readonly name: string;
  readonly arn: string;
  readonly id: string;
  readonly path: string;
  readonly createdAt: number;
  readonly tags: Map<string, string>;
  /** An instance profile has at most one role. */
  role: Role | undefined;
}

/** A policy of this account that roles can share. */
export interface ManagedPolicy {
  readonly name: string;
  readonly arn: string;
  readonly id: string;
  readonly path: string;
  readonly createdAt: number;
  /** Documents by version. */
  readonly versions: Map<string, string>;
  /** The version that counts. */
  defaultVersion: string;
  lastVersion: number;
}

/** Keeps roles, managed policies and instance profiles, with policies as given. */
export interface Directory {
  /** By `user/NAME` or `group/NAME`. */
  readonly people: Map<string, Person>;
  createRole(order: {
    name: string;
    path: string;
    assumeRolePolicy: string;
    description: string | undefined;
    maxSessionSeconds: number;
  }): Role;
  role(name: string): Role;
  roles(): readonly Role[];
  deleteRole(name: string): void;
  createProfile(name: string, path: string): InstanceProfile;
  profile(name: string): InstanceProfile;
  profiles(): readonly InstanceProfile[];
  /** For RunInstances. */
  findProfile(name: string): FoundProfile | undefined;
  deleteProfile(name: string): void;
  createManagedPolicy(name: string, path: string, document: string): ManagedPolicy;
  managedPolicy(policyArn: string): ManagedPolicy;
  /** The text of a managed policy; `undefined` if the account has none with this ARN. */
  documentOf(policyArn: string): string | undefined;
  deleteManagedPolicy(policyArn: string): void;
}

export function createDirectory(context: RegionContext): Directory {
  const roles = new Map<string, Role>();
  const profiles = new Map<string, InstanceProfile>();
  const managed = new Map<string, ManagedPolicy>();
  const arn = (kind: string, path: string, name: string): string =>
    `arn:aws:iam::${context.account}:${kind}${path}${name}`;

  const directory: Directory = {
    people: new Map(),
    createRole(order) {
      if (roles.has(order.name)) throw exists('Role', order.name);
      const role: Role = {
        name: order.name,
        arn: arn('role', order.path, order.name),
        id: uniqueId(context.random, 'AROA'),
        path: order.path,
        createdAt: context.clock.now(),
        assumeRolePolicy: order.assumeRolePolicy,
        description: order.description,
        maxSessionSeconds: order.maxSessionSeconds,
        tags: new Map(),
        policies: new Map(),
        attached: new Set(),
      };
      roles.set(role.name, role);
      return role;
    },
    role(name) {
      const role = roles.get(name);
      if (role === undefined) throw missing('role', name);
      return role;
    },
    roles: () => [...roles.values()],
    deleteRole(name) {
      const role = directory.role(name);
      if (role.attached.size > 0) throw conflict('Cannot delete entity, must detach all policies first.');
      if (role.policies.size > 0) throw conflict('Cannot delete entity, must delete policies first.');
      if (directory.profiles().some((profile) => profile.role === role)) {
        throw conflict('Cannot delete entity, must remove roles from instance profile first.');
      }
      roles.delete(name);
      for (const other of roles.values()) other.assumeRolePolicy = withoutPrincipal(other.assumeRolePolicy, role);
    },
    createProfile(name, path) {
      if (profiles.has(name)) throw exists('Instance Profile', name);
      const profile: InstanceProfile = {
        name,
        arn: arn('instance-profile', path, name),
        id: uniqueId(context.random, 'AIPA'),
        path,
        createdAt: context.clock.now(),
        tags: new Map(),
        role: undefined,
      };
      profiles.set(name, profile);
      return profile;
    },
    profile(name) {
      const profile = profiles.get(name);
      if (profile === undefined) throw missing('instance profile', name);
      return profile;
    },
    profiles: () => [...profiles.values()],
    findProfile(name) {
      const profile = profiles.get(name);
      return profile && { arn: profile.arn, id: profile.id, role: profile.role?.name };
    },
    deleteProfile(name) {
      if (directory.profile(name).role !== undefined) {
        throw conflict('Cannot delete entity, must remove roles from instance profile first.');
      }
      profiles.delete(name);
    },
    createManagedPolicy(name, path, document) {
      const policy: ManagedPolicy = {
        name,
        arn: arn('policy', path, name),
        id: uniqueId(context.random, 'ANPA'),
        path,
        createdAt: context.clock.now(),
        versions: new Map([['v1', document]]),
        defaultVersion: 'v1',
        lastVersion: 1,
      };
      if (managed.has(policy.arn)) throw exists('Policy', name);
      managed.set(policy.arn, policy);
      return policy;
    },
    managedPolicy(policyArn) {
      const policy = managed.get(policyArn);
      if (policy === undefined) throw missing('policy', policyArn);
      return policy;
    },
    documentOf(policyArn) {
      const policy = managed.get(policyArn);
      return policy?.versions.get(policy.defaultVersion);
    },
    deleteManagedPolicy(policyArn) {
      if ([...roles.values(), ...directory.people.values()].some(({ attached }) => attached.has(policyArn))) {
        throw conflict('Cannot delete a policy attached to entities.');
      }
      if (directory.managedPolicy(policyArn).versions.size > 1) {
        throw conflict(
          'This policy has more than one version. Before you delete a policy, you must delete the others.',
        );
      }
      managed.delete(policyArn);
    },
  };
  return directory;
}

/**
 * IAM stores a principal as its unique id, so a new role with the same ARN is not trusted.
 * Source: https://github.com/DataDog/terraform-module-datadog-agentless-scanner/pull/43
 */
function withoutPrincipal(trustPolicy: string, { arn, id }: Role): string {
  return JSON.stringify(JSON.parse(trustPolicy), (key, value: unknown) =>
    key === 'Principal' ? JSON.parse(JSON.stringify(value).replaceAll(`"${arn}"`, `"${id}"`)) : value,
  );
}

export function missing(kind: string, name: string): ServiceError {
  return new ServiceError('NoSuchEntity', `The ${kind} with name ${name} cannot be found.`, 404);
}

export function exists(kind: string, name: string): ServiceError {
  return new ServiceError('EntityAlreadyExists', `${kind} with name ${name} already exists.`, 409);
}

export function conflict(message: string): ServiceError {
  return new ServiceError('DeleteConflict', message, 409);
}
