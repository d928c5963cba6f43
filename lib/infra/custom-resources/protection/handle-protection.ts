import type { CloudFormationClient } from '@aws-sdk/client-cloudformation';
import * as z from 'zod';
import { DeploymentError } from '../../../aws/deployment-error.ts';
import { type ProtectionTools, protectTable } from '../../../aws/store/protect-table.ts';
import { type ResourceOutcome, sendAnswer, toFailureOutcome } from '../cloudformation/answer.ts';
import { type IncomingRequest, receiveRequest } from '../cloudformation/incoming.ts';
import { type DeploymentRequest, invalidProperties } from '../cloudformation/request.ts';
import { readResources } from '../cloudformation/stack-resources.ts';

export interface ProtectionInvocation extends ProtectionTools, IncomingRequest {
  readonly cloudformation: CloudFormationClient;
}

const PROPERTIES = z.object({ Table: z.string().min(1) });

/**
 * Answers a request for `Custom::EverswarmTableProtection`: it protects the table from deletion as long as the resource
 * exists. CloudFormation deletes this resource before the table, so it can still delete the table.
 *
 * The physical ID names the table. If the table is replaced, CloudFormation sends a Delete for the old one.
 *
 * The function can't delete a table, so it doesn't need to know who sent the request.
 */
export async function handleProtectionRequest(invocation: ProtectionInvocation): Promise<ResourceOutcome> {
  const request = receiveRequest(invocation);
  const properties = PROPERTIES.safeParse(request.ResourceProperties);
  const id = properties.success ? `protection-of-${properties.data.Table}` : (request.PhysicalResourceId ?? NONE);
  const outcome = await serve(request, properties, invocation);
  await sendAnswer(
    request,
    request.RequestType === 'Delete' ? (request.PhysicalResourceId ?? id) : id,
    outcome,
    invocation,
  );
  return outcome;
}

async function serve(
  request: DeploymentRequest,
  properties: z.ZodSafeParseResult<z.output<typeof PROPERTIES>>,
  invocation: ProtectionInvocation,
): Promise<ResourceOutcome> {
  const { RequestType: type } = request;
  try {
    if (!properties.success) {
      // A custom resource with invalid properties was never created and has protected no table, so its deletion
      // succeeds at once.
      if (type === 'Delete') return { status: 'SUCCESS', data: {} };
      throw invalidProperties(properties.error);
    }
    const { Table: table } = properties.data;
    if (type === 'Delete' && (await hasSuccessor(request, invocation))) return { status: 'SUCCESS', data: {} };
    const exists = await protectTable(table, type !== 'Delete', invocation);
    if (exists || type === 'Delete') return { status: 'SUCCESS', data: {} };
    const found = `the table ${table} does not exist, so it can't be protected`;
    throw new DeploymentError(
      'TableMissing',
      `${found}. Run \`everswarm rescue restore-table\`, then \`npx cdk deploy\`.`,
    );
  } catch (error) {
    return toFailureOutcome(error);
  }
}

/**
 * Whether another custom resource of the stack protects the same DynamoDB table, because it has replaced this resource
 * (`-c renew=true`).
 */
async function hasSuccessor(
  { StackId: id, LogicalResourceId, PhysicalResourceId }: DeploymentRequest,
  { cloudformation }: ProtectionInvocation,
): Promise<boolean> {
  return (await readResources({ cloudformation, id })).some(
    (other) =>
      other.PhysicalResourceId === PhysicalResourceId &&
      other.LogicalResourceId !== LogicalResourceId &&
      !other.ResourceStatus?.startsWith('DELETE'),
  );
}

/** The physical ID of a resource whose creation failed. */
const NONE = 'no-protection';
