import {
  AttachRolePolicyCommand,
  CreatePolicyCommand,
  CreatePolicyVersionCommand,
  DeletePolicyCommand,
  DeletePolicyVersionCommand,
  DetachRolePolicyCommand,
  ListPolicyVersionsCommand,
} from '@aws-sdk/client-iam';
import { z } from 'zod';
import { requireField } from '../../errors.ts';
import { jsonObject, text, texts } from '../fields.ts';
import { defineResource, type ResourceContext } from '../handler.ts';
import { unlessGone } from '../waiting.ts';

const NO_ENTITY = ['NoSuchEntityException', 'NoSuchEntity'];

/** A policy of its own, which is attached to its roles. The lab has no IAM users or groups. */
export const managedPolicy = defineResource({
  type: 'AWS::IAM::ManagedPolicy',
  attributes: ['PolicyArn'],
  properties: z.strictObject({
    ManagedPolicyName: text.optional(),
    Description: text.optional(),
    Path: text.optional(),
    PolicyDocument: jsonObject,
    Roles: texts.optional(),
  }),
  createOnly: ['Description', 'ManagedPolicyName', 'Path'],
  async create({ ManagedPolicyName, Description, Path, PolicyDocument, Roles = [] }, context) {
    const { iam } = context.clients;
    const PolicyName = ManagedPolicyName ?? context.name(128);
    const answer = await iam.send(
      new CreatePolicyCommand({ PolicyName, Description, Path, PolicyDocument: JSON.stringify(PolicyDocument) }),
    );
    const PolicyArn = requireField(answer.Policy?.Arn, 'CreatePolicy', 'Policy.Arn');
    const identity = { physicalId: PolicyArn, attributes: { PolicyArn } };
    context.reportCreated(identity);
    for (const RoleName of Roles) await iam.send(new AttachRolePolicyCommand({ RoleName, PolicyArn }));
    return identity;
  },
  async update(identity, context, { PolicyDocument, Roles = [] }, before) {
    const { iam } = context.clients;
    const PolicyArn = identity.physicalId;
    await iam.send(
      new CreatePolicyVersionCommand({
        PolicyArn,
        PolicyDocument: JSON.stringify(PolicyDocument),
        SetAsDefault: true,
      }),
    );
    await deleteOldVersions(PolicyArn, context);
    for (const RoleName of Roles) await iam.send(new AttachRolePolicyCommand({ RoleName, PolicyArn }));
    const left = (before.Roles ?? []).filter((role) => !Roles.includes(role));
    await detach(PolicyArn, left, context);
    return identity;
  },
  async delete({ physicalId: PolicyArn }, context, { Roles = [] }) {
    await detach(PolicyArn, Roles, context);
    await unlessGone(NO_ENTITY, async () => {
      await deleteOldVersions(PolicyArn, context);
      await context.clients.iam.send(new DeletePolicyCommand({ PolicyArn }));
    });
  },
});

/** A policy has five versions at most, and can't be deleted while it has several. */
async function deleteOldVersions(PolicyArn: string, { clients: { iam } }: ResourceContext): Promise<void> {
  const { Versions = [] } = await iam.send(new ListPolicyVersionsCommand({ PolicyArn }));
  for (const { VersionId } of Versions.filter(({ IsDefaultVersion }) => !IsDefaultVersion)) {
    await iam.send(new DeletePolicyVersionCommand({ PolicyArn, VersionId }));
  }
}

async function detach(PolicyArn: string, roles: readonly string[], { clients }: ResourceContext): Promise<void> {
  for (const RoleName of roles) {
    await unlessGone(NO_ENTITY, () => clients.iam.send(new DetachRolePolicyCommand({ RoleName, PolicyArn })));
  }
}
