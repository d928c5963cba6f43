import * as ec2 from 'aws-cdk-lib/aws-ec2';
import type { RetentionDays } from 'aws-cdk-lib/aws-logs';
import { Construct } from 'constructs';
import { EverswarmError } from '../../../base/errors.ts';
import { subnetBlocks } from '../../../spec/settings/network.ts';
import type { Deployment, NetworkSpec } from '../../../spec/spec.ts';
import { ec2Arn } from '../policies/arns.ts';
import { findSubnets, isPublicSubnet } from './existing-subnets.ts';
import { createOwnVpc } from './own-vpc.ts';
import { ServiceEndpoints } from './service-endpoints.ts';
import { refuseSettingsForVpcOwner } from './shared-vpc.ts';
import { Zones } from './zones.ts';

/**
 * The network settings that depend on the AWS account, such as an existing VPC. They are therefore properties of the
 * construct, and not part of `swarm.yaml`.
 */
export interface NetworkChoices {
  /**
   * Names of the availability zones, one for each zone that the spec declares, e.g. to avoid a zone that doesn't offer
   * an instance type. Only the first deployment can choose them: the cluster keeps its zones, and refuses others. Not
   * allowed with an existing `vpc`, whose subnets already have their zones.
   *
   * @default the Region's first zones that offer the instance types, at the first deployment
   */
  readonly availabilityZones?: readonly string[];
  /**
   * An existing VPC. Its subnets are found by their CIDR blocks, as `network` in the spec declares them: subnet i is
   * the i-th block of `subnetMask` in `cidr`. Each must be in its own zone.
   *
   * In public subnets each logical ID gets an Elastic IP, and the subnets must give public addresses to new instances.
   * Private subnets need access to Systems Manager, through NAT or through `endpoints`.
   *
   * The VPC can belong to another account that shares its subnets with this one (AWS RAM). Then `endpoints` and
   * `reserveAddresses` aren't possible, because only the owner can create them.
   *
   * @default a new VPC
   */
  readonly vpc?: ec2.IVpc;
  /**
   * Subnets of the existing `vpc` to choose from, e.g. `{ subnets: [Subnet.fromSubnetAttributes(…)] }`.
   *
   * @default all subnets of the VPC that the CDK knows
   */
  readonly vpcSubnets?: ec2.SubnetSelection;
  /**
   * Public subnets of the existing `vpc` for the load balancer (`ingress` in the spec), if the machines are in private
   * ones. At least two, each in its own zone.
   *
   * @default the subnets of the cluster – if they are private, only the VPC can reach the load balancer
   */
  readonly ingressSubnets?: ec2.SubnetSelection;
  /**
   * Makes the subnets of the cluster's own VPC private. They have no internet gateway and no public addresses, and
   * traffic leaves or enters the VPC only through endpoints. So images must come from inside, e.g. from Amazon ECR
   * through endpoints that you add to `swarm.vpc`. For private machines with internet access, pass a `vpc` that has a
   * NAT gateway.
   *
   * @default false – a NAT gateway in each zone costs more than small machines do
   */
  readonly privateSubnets?: boolean;
  /**
   * Creates VPC endpoints for the AWS services that the machines need: Systems Manager, CloudWatch Logs if the spec
   * declares `logs: cloudwatch`, STS if it declares `roles`, and in the cluster's own VPC Amazon S3.
   *
   * @default true with `privateSubnets`, which don't work without endpoints. Otherwise false: the machines have another
   * way out, each endpoint costs money by the hour, and an existing VPC refuses a second endpoint with a private name
   * for the same service
   */
  readonly endpoints?: boolean;
  /**
   * Reserves the IP addresses next to the machines' fixed IP addresses (logical IDs), so that no worker gets them and
   * you can add managers later. CloudFormation must know the type `AWS::EC2::SubnetCidrReservation` in the Region.
   *
   * @default false, because some Regions lack this new type, and would refuse the whole stack
   */
  readonly reserveAddresses?: boolean;
  /**
   * Additional security groups for every machine, e.g. one that a database accepts. An interface can have five groups
   * unless the account's quota was raised, and managers already have two.
   *
   * @default none; use `connections` to open ports
   */
  readonly securityGroups?: readonly ec2.ISecurityGroup[];
}

export interface SwarmNetworkProps extends NetworkChoices {
  readonly cluster: string;
  readonly network: NetworkSpec;
  /** The instance types of all groups. */
  readonly instanceTypes: readonly string[];
  readonly logRetention: RetentionDays;
  /** Whether the machines send logs to CloudWatch. */
  readonly logs: boolean;
  /** Whether the machines read secrets from Secrets Manager when they boot. */
  readonly secrets: boolean;
  /** Whether the machines assume roles for services. */
  readonly roles: boolean;
}

/** Two network settings contradict each other. */
export class NetworkChoiceError extends EverswarmError {
  readonly code = 'NetworkChoice';
  constructor(found: string) {
    super(found);
    this.name = 'NetworkChoiceError';
  }
}

/**
 * The VPC and the subnets that `swarm.yaml` declares, whether new or existing, and the security groups of the machines.
 * @throws NetworkChoiceError, NoSubnetsError, SubnetMismatchError, ZoneCountError
 */
export class SwarmNetwork extends Construct {
  readonly vpc: ec2.IVpc;
  /** The cluster's subnets, one for each zone, in the order of the zones. */
  readonly subnets: readonly ec2.ISubnet[];
  /** Security group of all machines. Only its members exchange Swarm's gossip and overlay traffic. */
  readonly members: ec2.SecurityGroup;
  /**
   * The additional security group of the managers. It lets all machines reach Swarm's management port 2377 (Raft and
   * the cluster API).
   */
  readonly managers: ec2.SecurityGroup;
  /** Additional security groups of all machines, from `securityGroups`. */
  readonly others: readonly ec2.ISecurityGroup[];
  /**
   * Whether the machines have a network path to CloudWatch Logs. If they reach AWS through VPC endpoints, they need one
   * for that service.
   */
  readonly reachesLogs: boolean;
  private readonly blocks: readonly string[];
  /** The account for the ARNs of resources that may be shared: `*` for an existing VPC, and otherwise this account. */
  private readonly owner: '*' | undefined;

  constructor(scope: Construct, id: string, props: SwarmNetworkProps) {
    super(scope, id);
    refuseContradictions(props);
    refuseSettingsForVpcOwner(this, props);
    this.owner = props.vpc === undefined ? undefined : '*';
    const isolated = props.privateSubnets ?? false;
    this.blocks = subnetBlocks(props.network);
    if (props.vpc === undefined) {
      const { network, cluster, logRetention } = props;
      const { names: zones } = new Zones(this, 'Zones', {
        cluster,
        blocks: this.blocks,
        names: props.availabilityZones,
        instanceTypes: props.instanceTypes,
        logRetention,
      });
      const vpc = createOwnVpc(this, { network, zones, isolated });
      this.vpc = vpc;
      this.subnets = isolated ? vpc.isolatedSubnets : vpc.publicSubnets;
    } else {
      this.vpc = props.vpc;
      this.subnets = findSubnets(props.network, props.vpc, props.vpcSubnets);
    }
    this.others = props.securityGroups ?? [];
    this.members = new ec2.SecurityGroup(this, 'Members', {
      vpc: this.vpc,
      description: 'Machines of the Swarm, between each other',
      // All outbound traffic is allowed, because machines fetch packages and images, talk to Systems Manager, and run
      // workloads that call other services.
      allowAllOutbound: true,
    });
    this.managers = new ec2.SecurityGroup(this, 'Managers', {
      vpc: this.vpc,
      description: 'Managers of the Swarm, reached by its members',
      allowAllOutbound: true,
    });
    openSwarmPorts(this.members, this.managers);
    const hasEndpoints = props.endpoints ?? isolated;
    this.reachesLogs = props.logs || !hasEndpoints;
    if (hasEndpoints) {
      const { vpc, subnets, members } = this;
      const { logs, secrets, roles } = props;
      // Only the cluster's own VPC gets an S3 endpoint, because the endpoint changes route tables, and those of an
      // existing VPC belong to its owner.
      const s3 = props.vpc === undefined;
      new ServiceEndpoints(this, 'ServiceEndpoints', { vpc, subnets, members, logs, secrets, roles, s3 });
    }
  }

  /** Ids of the security groups of a machine. */
  securityGroupIds(role: 'manager' | 'other'): string[] {
    const clusterGroups = role === 'manager' ? [this.members, this.managers] : [this.members];
    return [...clusterGroups, ...this.others].map((group) => group.securityGroupId);
  }

  /**
   * ARN of the VPC, for policies. The ARNs of a shared VPC and its subnets contain the account of their owner, which the
   * CDK often doesn't know. A wildcard for the account is as strict, because ids are unique across accounts.
   */
  vpcArn(): string {
    return ec2Arn(this, 'vpc', this.vpc.vpcId, this.owner);
  }

  /** ARNs of the subnets and security groups in which machines are launched, for policies. */
  placeArns(): string[] {
    const clusterGroups = [this.members, this.managers].map((group) =>
      ec2Arn(this, 'security-group', group.securityGroupId),
    );
    return [...clusterGroups, ...this.givenArns()];
  }

  /**
   * The ARNs of the subnets and security groups that another account may own, which therefore have `*` as their
   * account.
   */
  sharedArns(): string[] {
    return this.owner === undefined ? [] : this.givenArns();
  }

  isPublic(subnet: ec2.ISubnet): boolean {
    return isPublicSubnet(this.vpc, subnet);
  }

  /**
   * Describes the subnets for the controller. CloudFormation resolves their IDs and zones at deployment, and the CIDR
   * blocks come from `swarm.yaml`.
   */
  references(): Deployment['subnets'] {
    return this.subnets.map((subnet, index) => ({
      id: subnet.subnetId,
      zone: subnet.availabilityZone,
      cidr: this.blocks[index] ?? subnet.ipv4CidrBlock,
    }));
  }

  private givenArns(): string[] {
    return [
      ...this.subnets.map(({ subnetId }) => ec2Arn(this, 'subnet', subnetId, this.owner)),
      ...this.others.map(({ securityGroupId }) => ec2Arn(this, 'security-group', securityGroupId, this.owner)),
    ];
  }
}

function refuseContradictions(props: SwarmNetworkProps): void {
  if (props.vpc === undefined) {
    const subnetProps = (['vpcSubnets', 'ingressSubnets'] as const).filter((name) => props[name] !== undefined);
    if (subnetProps.length === 0) return;
    throw new NetworkChoiceError(
      `${subnetProps.join(' and ')} can't be set without vpc. Set vpc to the VPC of these subnets.`,
    );
  }
  const ownOnly = (['availabilityZones', 'privateSubnets'] as const).filter((name) => props[name] !== undefined);
  if (ownOnly.length === 0) return;
  throw new NetworkChoiceError(
    `${ownOnly.join(' and ')} can't be set with an existing vpc, whose subnets already have a zone and are public or ` +
      'private. Remove it, and select the subnets with network.cidr in the spec.',
  );
}

/** The protocol ESP without port numbers. `Port.esp()` sets some, and CloudFormation warns about them. */
const ESP = new ec2.Port({ protocol: ec2.Protocol.ESP, stringRepresentation: 'ESP' });

/**
 * Opens Swarm's own ports between the machines. Overlay networks created with `--opt encrypted` use ESP, IP protocol
 * 50.
 * Source: https://docs.docker.com/engine/swarm/swarm-tutorial/, "Open protocols and ports".
 */
function openSwarmPorts(members: ec2.SecurityGroup, managers: ec2.SecurityGroup): void {
  managers.addIngressRule(members, ec2.Port.tcp(2377), 'Cluster API and Raft');
  members.addIngressRule(members, ec2.Port.tcp(7946), 'Gossip between nodes');
  members.addIngressRule(members, ec2.Port.udp(7946), 'Gossip between nodes');
  members.addIngressRule(members, ec2.Port.udp(4789), 'Overlay networks (VXLAN)');
  members.addIngressRule(members, ESP, 'Encrypted overlay networks (ESP)');
}
