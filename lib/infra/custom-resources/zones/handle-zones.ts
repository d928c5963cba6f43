import type { EC2Client } from '@aws-sdk/client-ec2';
import * as z from 'zod';
import { type ResourceOutcome, sendAnswer, toFailureOutcome } from '../cloudformation/answer.ts';
import { type IncomingRequest, receiveRequest } from '../cloudformation/incoming.ts';
import { type DeploymentRequest, invalidProperties } from '../cloudformation/request.ts';
import { chooseZones } from './choose-zones.ts';
import { preferOffering, readAvailableZones, readZonesOfStack } from './read-zones.ts';

export interface ZonesInvocation extends IncomingRequest {
  readonly ec2: EC2Client;
  /** The instance types in `swarm.yaml`. New subnets get zones that offer them, if there are enough such zones. */
  readonly instanceTypes: readonly string[];
}

const PROPERTIES = z.object({
  Cluster: z.string(),
  Blocks: z.array(z.string()).min(1),
  Zones: z.array(z.string()).optional(),
});

/**
 * Answers a request for `Custom::EverswarmZones` with the availability zones of the cluster's own subnets, as the
 * attributes `Zone1`, `Zone2` and so on.
 *
 * The zones' names are a part of the resource's physical ID. CloudFormation passes that ID with every later request, so
 * an update gives the same zones again. If the ID names too few zones, the others are read from the stack's existing
 * subnets. That happens after the rollback of a change that removed a zone, and in a stack from before this resource
 * existed.
 *
 * The function only reads, so it doesn't need to know who sent the request.
 */
export async function handleZonesRequest(invocation: ZonesInvocation): Promise<ResourceOutcome> {
  const request = receiveRequest(invocation);
  const { id, outcome } = await serve(request, invocation);
  await sendAnswer(request, id, outcome, invocation);
  return outcome;
}

async function serve(
  request: DeploymentRequest,
  { ec2, instanceTypes }: ZonesInvocation,
): Promise<{ readonly id: string; readonly outcome: ResourceOutcome }> {
  const before = request.PhysicalResourceId;
  if (request.RequestType === 'Delete') return { id: before ?? NONE, outcome: { status: 'SUCCESS', data: {} } };
  try {
    const properties = PROPERTIES.safeParse(request.ResourceProperties);
    if (!properties.success) throw invalidProperties(properties.error);
    const { Cluster, Blocks: blocks, Zones: wanted } = properties.data;
    const used = await findZonesInUse(ec2, request, blocks);
    const all = await readAvailableZones(ec2);
    const hasChoice = wanted === undefined && blocks.some((_, index) => used[index] === undefined);
    const available = hasChoice ? await preferOffering(ec2, all, instanceTypes) : all;
    const zones = chooseZones({ blocks, wanted, used, available });
    const data = Object.fromEntries(zones.map((zone, index) => [`Zone${index + 1}`, zone]));
    return { id: `zones-of-${Cluster}/${zones.join(',')}`, outcome: { status: 'SUCCESS', data } };
  } catch (error) {
    return { id: before ?? NONE, outcome: toFailureOutcome(error) };
  }
}

/** The availability zone that each subnet has already, or `undefined` for a new subnet. @throws AWS's errors */
async function findZonesInUse(
  ec2: EC2Client,
  { PhysicalResourceId, StackId }: DeploymentRequest,
  blocks: readonly string[],
): Promise<readonly (string | undefined)[]> {
  const zonesInPhysicalId = PhysicalResourceId?.split('/')[1]?.split(',') ?? [];
  if (zonesInPhysicalId.length >= blocks.length) return zonesInPhysicalId;
  const zonesOfSubnets = await readZonesOfStack(ec2, StackId, blocks);
  return blocks.map((_, index) => zonesInPhysicalId[index] ?? zonesOfSubnets[index]);
}

/** The physical ID of a resource whose creation failed. CloudFormation deletes it. */
const NONE = 'no-zones';
