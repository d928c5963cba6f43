import * as z from 'zod';
import { DeploymentError } from '../../../aws/deployment-error.ts';
import { textHash } from '../../../base/text/text-hash.ts';
import { SpecError } from '../../../spec/error.ts';
import { deserializeSpec, readStoredSpec } from '../../../spec/json.ts';
import { INGRESS_DEPLOYMENT } from '../../../spec/settings/ingress-deployment.ts';
import { subnetBlocks } from '../../../spec/settings/network.ts';
import type { ClusterSpec, Deployment } from '../../../spec/spec.ts';
import { removeUnknownSpecFields } from '../../../spec/stored/known-part.ts';

/**
 * The fields of a custom resource's request.
 * Source: https://docs.aws.amazon.com/AWSCloudFormation/latest/UserGuide/crpg-ref-requests.html
 */
const REQUEST = z.object({
  RequestType: z.enum(['Create', 'Update', 'Delete']),
  RequestId: z.string(),
  ResponseURL: z.url(),
  StackId: z.string(),
  LogicalResourceId: z.string(),
  PhysicalResourceId: z.string().optional(),
  ResourceProperties: z.record(z.string(), z.unknown()).default({}),
  /** The previous properties, which only an Update has. */
  OldResourceProperties: z.record(z.string(), z.unknown()).optional(),
});

/**
 * A request from CloudFormation. Its properties are validated only later, so that invalid properties still lead to a
 * FAILED response instead of none.
 */
export type DeploymentRequest = z.output<typeof REQUEST>;

/** Parses a Lambda event. @throws DeploymentError if the event is not a request, so that there is no URL to answer */
export function parseRequest(event: unknown): DeploymentRequest {
  const result = REQUEST.safeParse(event);
  if (result.success) return result.data;
  // The message quotes no values, because the response URL is a secret.
  throw new DeploymentError(
    'InvalidRequest',
    `the event is not a CloudFormation request: ${describeIssues(result.error)}`,
  );
}

export function invalidProperties(error: z.ZodError): DeploymentError {
  return new DeploymentError('InvalidRequest', `the resource has invalid properties: ${describeIssues(error)}`);
}

const text = z.union([z.string(), z.number()]).transform(String);
const PROPERTIES = z.object({
  Cluster: z.string(),
  Spec: z.string(),
  Deployment: z.object({
    launchTemplates: z.record(z.string(), z.object({ id: z.string(), version: text })),
    subnets: z.array(z.object({ id: z.string(), zone: z.string(), cidr: z.string() })),
    volumeKeyArn: z.string().optional(),
    ebsKeys: z.array(z.string()).optional(),
    securityGroupId: z.string().optional(),
    volumes: z.record(z.string(), z.string()).optional(),
    adoptedVolumes: z.record(z.string(), z.string()).optional(),
    amiParameters: z.array(z.string()).optional(),
    // The name of the containers' log group. Its characters are restricted, because a shell reads it on the machines,
    // and a forged request could contain anything.
    logGroup: z
      .string()
      .regex(/^[\w./#-]{1,512}$/)
      .optional(),
    // CloudFormation turns numbers into strings.
    tokenRotationHours: z.coerce.number().int().min(1).optional(),
    publicAddresses: z.array(z.ipv4()).optional(),
    ingress: INGRESS_DEPLOYMENT.optional(),
    roles: z.record(z.string(), z.string()).optional(),
    buckets: z.record(z.string(), z.string()).optional(),
  }),
  InstanceProfiles: z.record(z.string(), z.string()).default({}),
  RetainsVolumes: z.literal('true').optional(),
});

export interface DeclaredCluster {
  readonly spec: ClusterSpec;
  readonly deployment: Deployment;
}

export interface DeclaredRequest {
  readonly declared: DeclaredCluster;
  /** The cluster's settings (`swarm.yaml`) as the unparsed text that CloudFormation sent. */
  readonly text: string;
  /** ARNs of the instance profiles by group. */
  readonly profiles: Readonly<Record<string, string>>;
  /** Whether the machines' EBS volumes stay when the stack is deleted (`volumeRemovalPolicy` is RETAIN). */
  readonly retainsVolumes: boolean;
}

/**
 * Reads the cluster's settings (`swarm.yaml`) and the IDs of its AWS resources from a request. They must match each
 * other and the cluster of this function.
 * @throws DeploymentError, SpecError
 */
export function parseDeclared(request: DeploymentRequest, cluster: string, isRollback: boolean): DeclaredRequest {
  const result = PROPERTIES.safeParse(request.ResourceProperties);
  if (!result.success) throw invalidProperties(result.error);
  const { Cluster, Spec, Deployment: created, InstanceProfiles: profiles, RetainsVolumes } = result.data;
  // In a rollback, `swarm.yaml` is parsed as leniently as a version from DynamoDB. It was accepted once, perhaps by
  // another version of Everswarm with other rules, and so must not be refused now.
  const spec = (isRollback ? readStoredSpec : deserializeSpec)(Spec, 'Spec');
  refuseOtherCluster([Cluster, spec.cluster], cluster);
  const deployment = { ...created, resource: physicalIdOf(request, cluster) };
  const missing = Object.keys(spec.groups).filter((group) => deployment.launchTemplates[group] === undefined);
  if (missing.length > 0) {
    throw new DeploymentError('InvalidRequest', `these groups have no launch template: ${missing.join(', ')}`);
  }
  const declaredBlocks = subnetBlocks(spec.network).join(', ');
  const actualBlocks = deployment.subnets.map((subnet) => subnet.cidr).join(', ');
  if (actualBlocks !== declaredBlocks) {
    throw new DeploymentError(
      'InvalidRequest',
      `the subnets are ${actualBlocks}, but the spec declares ${declaredBlocks}`,
    );
  }
  return { declared: { spec, deployment }, text: Spec, profiles, retainsVolumes: RetainsVolumes !== undefined };
}

/**
 * Whether the request's template has the output `Warnings`, and so expects warnings in the response. A rollback may
 * return to the template of an Everswarm version without that output.
 */
export function asksForWarnings({ ResourceProperties }: DeploymentRequest): boolean {
  return String(ResourceProperties['Answers']).split(',').includes('Warnings');
}

/** Whether the stack has a load balancer. The other properties may be invalid. */
export function hasIngress(properties: unknown): boolean {
  return WITH_INGRESS.safeParse(properties).success;
}

const WITH_INGRESS = z.object({ Deployment: z.object({ ingress: z.object({}) }) });

/**
 * Reads the previous `swarm.yaml` and resource IDs from an Update request, without the settings that this version of
 * Everswarm doesn't know. Returns `undefined` if they can't be parsed.
 */
export function readPreviousDeclaration({ OldResourceProperties }: DeploymentRequest): DeclaredCluster | undefined {
  const { data } = PROPERTIES.safeParse(OldResourceProperties);
  try {
    return (
      data && { spec: readStoredSpec(removeUnknownSpecFields(data.Spec), 'Spec before'), deployment: data.Deployment }
    );
  } catch (error) {
    if (error instanceof SpecError || error instanceof SyntaxError) return undefined;
    throw error;
  }
}

/**
 * The custom resource's physical ID. Each creation gets a new ID, so that a later Delete shows which resource it is
 * for. Updates and repeated requests keep the ID, because CloudFormation would replace a resource whose ID changes.
 */
export function physicalIdOf({ PhysicalResourceId, RequestId }: DeploymentRequest, cluster: string): string {
  return PhysicalResourceId ?? `${physicalIdPrefix(cluster)}${textHash(RequestId).slice(0, 8)}`;
}

/** The prefix of the physical ID of every custom resource that manages this cluster (`Custom::EverswarmDeployment`). */
export function physicalIdPrefix(cluster: string): string {
  return `everswarm-${cluster}/`;
}

/** Refuses a request for another cluster: it could terminate that cluster's instances, or launch them twice. */
export function refuseOtherCluster(requestedNames: readonly unknown[], ownCluster: string): void {
  const other = requestedNames.find((name) => name !== ownCluster);
  if (other === undefined) return;
  const found = `the request is for cluster "${String(other)}", but this function belongs to "${ownCluster}"`;
  throw new DeploymentError(
    'InvalidRequest',
    `${found}. You can't rename a cluster: deploy a new one and delete this one.`,
  );
}

function describeIssues(error: z.ZodError): string {
  return error.issues.map(({ path, message }) => `${path.join('.')}: ${message}`).join('; ');
}
