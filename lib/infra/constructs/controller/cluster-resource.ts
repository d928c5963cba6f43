import { type CustomResource, Duration, type RemovalPolicy } from 'aws-cdk-lib';
import type { IRole } from 'aws-cdk-lib/aws-iam';
import type { RetentionDays } from 'aws-cdk-lib/aws-logs';
import { Construct, type IDependable } from 'constructs';
import { checkBootScripts } from '../../../aws/boot/boot-problems.ts';
import { textHash } from '../../../base/text/text-hash.ts';
import { hasOnlyManager } from '../../../cluster/groups/only-manager.ts';
import { serializeSpec } from '../../../spec/json.ts';
import type { ClusterSpec, Deployment } from '../../../spec/spec.ts';
import { createCustomResource, stackVariables } from '../custom-resource.ts';
import { LambdaFunction } from '../lambda-function.ts';
import { retainsStateVolumes } from '../machines/state-volume-removal.ts';
import { deploymentStatements, deploymentWildcards } from '../policies/deployment-policy.ts';

export interface SwarmDeploymentProps {
  readonly spec: ClusterSpec;
  readonly deployment: Deployment;
  /** ARNs of the machines' instance profiles by group. */
  readonly instanceProfiles: Readonly<Record<string, string>>;
  readonly nodeRoles: readonly IRole[];
  readonly table: { readonly tableName: string; readonly tableArn: string };
  readonly reconcile: { readonly functionName: string; readonly functionArn: string };
  readonly reconcileLogGroup: string;
  readonly logRetention: RetentionDays;
  readonly volumeRemovalPolicy: RemovalPolicy | undefined;
}

/**
 * A custom resource that applies `swarm.yaml`. At deployment it stores that spec in DynamoDB and wakes the controller.
 * At removal it terminates the instances, which CloudFormation doesn't know. Its function sends CloudFormation the
 * answer itself.
 *
 * CloudFormation must create this resource last and delete it first (`runsAfter`): it can't delete a network interface
 * or a volume that an instance still uses.
 */
export class SwarmDeployment extends Construct {
  readonly handler: LambdaFunction;
  /** A note on whether the only manager waits for a replacement. It is `undefined` if there are several managers. */
  readonly onlyManagerNote: string | undefined;
  /**
   * The warnings about the last change of `swarm.yaml`, as an attribute of the custom resource. That change has
   * succeeded nevertheless.
   */
  readonly warnings: string;
  /**
   * Text to append to the suggested `everswarm deploy`: a shell comment if volumes must be restored first, or else
   * empty.
   */
  readonly nextCommandNote: string;
  private readonly resource: CustomResource;

  constructor(scope: Construct, id: string, props: SwarmDeploymentProps) {
    super(scope, id);
    const { spec, deployment, table, reconcile } = props;
    checkBootScripts(spec);
    const text = serializeSpec(spec);
    this.handler = new LambdaFunction(this, 'Handler', {
      hasSeparatePolicy: true,
      name: 'deployment',
      description: `Applies the spec of the Swarm "${spec.cluster}", and terminates its machines with the stack`,
      // This is Lambda's maximum, because the function waits until a whole cluster has booted or drained.
      timeout: Duration.minutes(15),
      memorySize: 256,
      environment: {
        EVERSWARM_CLUSTER: spec.cluster,
        EVERSWARM_TABLE: table.tableName,
        EVERSWARM_RECONCILE_FUNCTION: reconcile.functionName,
        EVERSWARM_RECONCILE_LOG_GROUP: props.reconcileLogGroup,
        // With the stack's ID and URL suffix, the function recognises requests that CloudFormation did not send.
        ...stackVariables(this),
        EVERSWARM_SPEC_HASH: textHash(text),
      },
      statements: deploymentStatements(this, {
        spec,
        nodeRoles: props.nodeRoles,
        tableArn: table.tableArn,
        reconcileFunctionArn: reconcile.functionArn,
      }),
      wildcards: deploymentWildcards(this),
      logRetention: props.logRetention,
    });
    this.resource = createCustomResource(this, this.handler, {
      resourceType: 'Custom::EverswarmDeployment',
      // Without this timeout, CloudFormation would wait an hour for a function that died. It allows two full attempts.
      serviceTimeout: Duration.minutes(35),
      properties: {
        Cluster: spec.cluster,
        // If somebody deleted the table, its new name changes this property, so the spec is stored in the new table.
        Table: table.tableName,
        // The spec is one string, because CloudFormation turns numbers and booleans in properties into strings.
        Spec: text,
        Deployment: deployment,
        InstanceProfiles: props.instanceProfiles,
        ...(retainsStateVolumes(props.volumeRemovalPolicy) && { RetainsVolumes: 'true' }),
        // Names the attributes that the template reads from the function's response. Responses of earlier Everswarm
        // versions lack these attributes, and CloudFormation calls the function again only if a property changes. So
        // this property forces that call after an update of Everswarm.
        Answers: hasOnlyManager(spec) ? 'OnlyManager,Warnings' : 'Warnings',
      },
    });
    this.warnings = this.resource.getAttString('Warnings');
    this.nextCommandNote = this.resource.getAttString('NextCommandNote');
    this.onlyManagerNote = hasOnlyManager(spec) ? this.resource.getAttString('OnlyManager') : undefined;
  }

  /**
   * Makes CloudFormation create the given resources before the Swarm, and delete them after it. Pass everything that
   * the machines or the controller need.
   */
  runsAfter(...needed: IDependable[]): void {
    this.resource.node.addDependency(...needed);
  }

  /** Makes CloudFormation create the given construct after the Swarm, and delete it before the Swarm. */
  runsBefore(part: Construct): void {
    // A dependency on this whole construct would also list its Lambda function and role in every dependent resource,
    // such as each alarm, and the template's size is limited.
    part.node.addDependency(this.resource);
  }
}
