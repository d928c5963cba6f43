import { z } from 'zod';
import { jsonObject, text } from '../fields.ts';
import { defineResource } from '../handler.ts';
import { HOLDERS, holdersOf } from './holders.ts';

/** An inline policy, which is added to each of its roles, users and groups. */
export const policy = defineResource({
  type: 'AWS::IAM::Policy',
  attributes: ['Id'],
  properties: z.strictObject({ PolicyName: text, PolicyDocument: jsonObject, ...HOLDERS }),
  async create({ PolicyName, PolicyDocument, ...holders }, context) {
    const identity = { physicalId: PolicyName, attributes: { Id: PolicyName } };
    context.reportCreated(identity);
    for (const holder of holdersOf(holders, context)) await holder.put(PolicyName, JSON.stringify(PolicyDocument));
    return identity;
  },
  async update(_identity, context, { PolicyName, PolicyDocument, ...holders }, before) {
    for (const holder of holdersOf(holders, context)) await holder.put(PolicyName, JSON.stringify(PolicyDocument));
    const kept = before.PolicyName === PolicyName ? holders : {};
    for (const holder of holdersOf(before, context, kept)) await holder.delete(before.PolicyName);
    return { physicalId: PolicyName, attributes: { Id: PolicyName } };
  },
  async delete(_identity, context, { PolicyName, ...holders }) {
    for (const holder of holdersOf(holders, context)) await holder.delete(PolicyName);
  },
});
