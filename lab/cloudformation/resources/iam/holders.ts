import * as iam from '@aws-sdk/client-iam';
import type { z } from 'zod';
import { texts } from '../fields.ts';
import type { ResourceContext } from '../handler.ts';
import { unlessGone } from '../waiting.ts';

export const NO_ENTITY = ['NoSuchEntityException', 'NoSuchEntity'];

/** The properties with which a policy names those who have it. */
export const HOLDERS = {
  Roles: texts.min(1, 'must name a role').optional(),
  Users: texts.optional(),
  Groups: texts.optional(),
};
export type Holders = z.output<z.ZodObject<typeof HOLDERS>>;

type Input = Record<'RoleName' | 'UserName' | 'GroupName' | 'PolicyArn' | 'PolicyName' | 'PolicyDocument', string>;
type Verb = 'attach' | 'detach' | 'put' | 'delete';

/** Each command sends only its own fields of the input. */
const CALLS: Record<keyof Holders, Record<Verb, (client: iam.IAMClient, input: Input) => Promise<unknown>>> = {
  Roles: {
    attach: (client, input) => client.send(new iam.AttachRolePolicyCommand(input)),
    detach: (client, input) => client.send(new iam.DetachRolePolicyCommand(input)),
    put: (client, input) => client.send(new iam.PutRolePolicyCommand(input)),
    delete: (client, input) => client.send(new iam.DeleteRolePolicyCommand(input)),
  },
  Users: {
    attach: (client, input) => client.send(new iam.AttachUserPolicyCommand(input)),
    detach: (client, input) => client.send(new iam.DetachUserPolicyCommand(input)),
    put: (client, input) => client.send(new iam.PutUserPolicyCommand(input)),
    delete: (client, input) => client.send(new iam.DeleteUserPolicyCommand(input)),
  },
  Groups: {
    attach: (client, input) => client.send(new iam.AttachGroupPolicyCommand(input)),
    detach: (client, input) => client.send(new iam.DetachGroupPolicyCommand(input)),
    put: (client, input) => client.send(new iam.PutGroupPolicyCommand(input)),
    delete: (client, input) => client.send(new iam.DeleteGroupPolicyCommand(input)),
  },
};

/** The calls for the policies of each role, user and group, but for those in `except`. */
export function holdersOf(named: Holders, { clients }: ResourceContext, except: Holders = {}) {
  return (['Roles', 'Users', 'Groups'] as const).flatMap((kind) =>
    (named[kind] ?? [])
      .filter((name) => !except[kind]?.includes(name))
      .map((name) => {
        const holder = { RoleName: name, UserName: name, GroupName: name };
        const call = (verb: Verb, policy: string, PolicyDocument = '') =>
          CALLS[kind][verb](clients.iam, { ...holder, PolicyArn: policy, PolicyName: policy, PolicyDocument });
        return {
          attach: (arn: string) => call('attach', arn),
          detach: (arn: string) => unlessGone(NO_ENTITY, () => call('detach', arn)),
          put: (policy: string, document: string) => call('put', policy, document),
          delete: (policy: string) => unlessGone(NO_ENTITY, () => call('delete', policy)),
        };
      }),
  );
}
