import {
  CreatePolicyCommand,
  CreatePolicyVersionCommand,
  DeletePolicyCommand,
  DeletePolicyVersionCommand,
  ListPolicyVersionsCommand,
} from '@aws-sdk/client-iam';
import { z } from 'zod';
import { requireField } from '../../errors.ts';
import { jsonObject, text } from '../fields.ts';
import { defineResource, type ResourceContext } from '../handler.ts';
import { unlessGone } from '../waiting.ts';
import { HOLDERS, holdersOf, NO_ENTITY } from './holders.ts';

/** A policy of its own. Its deletion fails while somebody has it whom the template doesn't name. */
export const managedPolicy = defineResource({
  type: 'AWS::IAM::ManagedPolicy',
  attributes: ['PolicyArn'],
  properties: z.strictObject({
    ManagedPolicyName: text.optional(),
    Description: text.optional(),
    Path: text.optional(),
    PolicyDocument: jsonObject,
    ...HOLDERS,
  }),
  createOnly: ['Description', 'ManagedPolicyName', 'Path'],
  async create({ ManagedPolicyName, Description, Path, PolicyDocument, ...holders }, context) {
    const { iam } = context.clients;
    const PolicyName = ManagedPolicyName ?? context.name(128);
    const answer = await iam.send(
      new CreatePolicyCommand({ PolicyName, Description, Path, PolicyDocument: JSON.stringify(PolicyDocument) }),
    );
    const PolicyArn = requireField(answer.Policy?.Arn, 'CreatePolicy', 'Policy.Arn');
    const identity = { physicalId: PolicyArn, attributes: { PolicyArn } };
    context.reportCreated(identity);
    for (const holder of holdersOf(holders, context)) await holder.attach(PolicyArn);
    return identity;
  },
  async update(identity, context, { PolicyDocument, ...holders }, before) {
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
    for (const holder of holdersOf(holders, context)) await holder.attach(PolicyArn);
    for (const holder of holdersOf(before, context, holders)) await holder.detach(PolicyArn);
    return identity;
  },
  async delete({ physicalId: PolicyArn }, context, holders) {
    for (const holder of holdersOf(holders, context)) await holder.detach(PolicyArn);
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
