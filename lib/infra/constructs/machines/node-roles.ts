import * as iam from 'aws-cdk-lib/aws-iam';
import type { ILogGroup } from 'aws-cdk-lib/aws-logs';
import { Construct } from 'constructs';
import { findFlavorSecrets } from '../../../spec/flavors/secrets-of.ts';
import { hasRoles } from '../../../spec/settings/roles.ts';
import type { ClusterSpec, FlavorName } from '../../../spec/spec.ts';
import { acknowledgeWildcards } from '../acknowledge.ts';
import { serviceRolesArn } from '../policies/arns.ts';
import { registryStatements, registryWildcards } from './registry-access.ts';
import { allow, secretStatements } from './secret-access.ts';

export interface NodeRolesProps {
  readonly spec: ClusterSpec;
  /** The log group that receives the containers' output. */
  readonly logGroup: ILogGroup;
}

/**
 * The IAM roles of the machines, one for each kind of machine (flavor) in use, such as `swarm-manager`. They don't use
 * the managed policy AmazonSSMManagedInstanceCore, because it allows ssm:GetParameter on every parameter of the
 * account.
 */
export class NodeRoles extends Construct {
  private readonly roles: ReadonlyMap<FlavorName, iam.Role>;

  constructor(scope: Construct, id: string, props: NodeRolesProps) {
    super(scope, id);
    const flavors = new Set(Object.values(props.spec.groups).map((group) => group.flavor));
    this.roles = new Map([...flavors].sort().map((flavor) => [flavor, this.define(props, flavor)]));
  }

  /** The IAM role for a kind of machine (flavor), such as `swarm-worker`. @throws Error if no group has that flavor */
  of(flavor: FlavorName): iam.Role {
    const found = this.roles.get(flavor);
    if (found === undefined) {
      const known = [...this.roles.keys()].join(', ');
      throw new Error(`no group of the spec has the flavor "${flavor}", so it has no role. Use one of: ${known}`);
    }
    return found;
  }

  all(): readonly iam.Role[] {
    return [...this.roles.values()];
  }

  /** The roles of the machines that are in the Swarm, and so run services. */
  inSwarm(): readonly iam.Role[] {
    return [...this.roles].flatMap(([flavor, role]) => (flavor === 'vanilla' ? [] : [role]));
  }

  private define({ spec, logGroup }: NodeRolesProps, flavor: FlavorName): iam.Role {
    // Machines outside the Swarm (`vanilla`) run no services. They may pull images only if the user installs software
    // on them with a custom flavor.
    const groups = Object.entries(spec.groups).filter(([, group]) => group.flavor === flavor);
    const hasSoftware = groups.some(([, group]) => group.flavors.length > 0);
    const pulls = flavor !== 'vanilla' || (hasSoftware && spec.registries.length > 0);
    const registries = pulls ? spec.registries : [];
    const statements = pulls ? registryStatements(this, spec) : [];
    const flavorSecrets = findFlavorSecrets(
      spec,
      groups.map(([group]) => group),
    );
    const secrets = secretStatements(this, 'Software', flavorSecrets);
    const assumable = flavor !== 'vanilla' && hasRoles(spec) ? [serviceRolesArn(this, spec.cluster)] : [];
    const assume = allow('AssumeServiceRoles', ['sts:AssumeRole'], assumable);
    const name = CONSTRUCT_IDS[flavor];
    const role = new iam.Role(this, `${name}Role`, {
      assumedBy: new iam.ServicePrincipal('ec2.amazonaws.com'),
      description: `Machines of flavor ${flavor} in the Swarm "${spec.cluster}"`,
      inlinePolicies: {
        agent: new iam.PolicyDocument({ statements: [agentStatement()] }),
        logs: new iam.PolicyDocument({ statements: [logsStatement(logGroup)] }),
        ...(statements.length === 0 ? {} : { registries: new iam.PolicyDocument({ statements }) }),
        ...(secrets.length === 0 ? {} : { secrets: new iam.PolicyDocument({ statements: secrets }) }),
        ...(assume.length === 0 ? {} : { services: new iam.PolicyDocument({ statements: assume }) }),
      },
    });
    acknowledgeWildcards(role, [
      {
        resource: '*',
        reason:
          "The Systems Manager agent's actions don't support resource-level permissions. EC2 proves which machine calls.",
      },
      ...registryWildcards(this, { registries }),
      ...assumable.map((resource) => ({ resource, reason: 'Each of these roles demands its own token, too.' })),
    ]);
    return role;
  }
}

const CONSTRUCT_IDS: Readonly<Record<FlavorName, string>> = {
  'swarm-manager': 'Manager',
  'swarm-worker': 'Worker',
  vanilla: 'Vanilla',
};

/** Lets the machines add streams and lines to the containers' log group. They can't read or delete any. */
function logsStatement(logGroup: ILogGroup): iam.PolicyStatement {
  return new iam.PolicyStatement({
    actions: ['logs:CreateLogStream', 'logs:PutLogEvents'],
    // This ARN ends with `:*`, which stands for the group's streams.
    resources: [logGroup.logGroupArn],
  });
}

/**
 * Permissions that the Systems Manager agent needs for Run Command and Session Manager, without those for its other
 * features (inventory, patches, associations). They are the part of AmazonSSMManagedInstanceCore that these pages list
 * for the two:
 * https://docs.aws.amazon.com/systems-manager/latest/userguide/getting-started-create-iam-instance-profile.html
 * https://docs.aws.amazon.com/systems-manager/latest/userguide/systems-manager-setting-up-messageAPIs.html
 *
 * Agents before 3.3.40 fetch commands through ec2messages. The message actions don't support resource-level permissions.
 */
function agentStatement(): iam.PolicyStatement {
  return new iam.PolicyStatement({
    actions: [
      'ssm:UpdateInstanceInformation',
      'ssmmessages:CreateControlChannel',
      'ssmmessages:CreateDataChannel',
      'ssmmessages:OpenControlChannel',
      'ssmmessages:OpenDataChannel',
      'ec2messages:AcknowledgeMessage',
      'ec2messages:DeleteMessage',
      'ec2messages:FailMessage',
      'ec2messages:GetEndpoint',
      'ec2messages:GetMessages',
      'ec2messages:SendReply',
    ],
    resources: ['*'],
  });
}
