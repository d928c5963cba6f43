/**
 * The part `infra` is what `cdk deploy` runs. The construct in this file creates the cluster's resources from the
 * folders beside it: `network/`, `machines/`, `controller/`, `monitoring/`, `team/` and `policies/`.
 *
 * Read on in `../custom-resources/` for the code that CloudFormation calls during a deployment, and in `../bundles/`
 * for the build of the functions and the command line.
 */

import { RemovalPolicy } from 'aws-cdk-lib';
import * as cloudwatch from 'aws-cdk-lib/aws-cloudwatch';
import type * as dynamodb from 'aws-cdk-lib/aws-dynamodb';
import * as ec2 from 'aws-cdk-lib/aws-ec2';
import type * as events from 'aws-cdk-lib/aws-events';
import * as iam from 'aws-cdk-lib/aws-iam';
import { type ILogGroup, LogGroup, RetentionDays } from 'aws-cdk-lib/aws-logs';
import type { IBucket } from 'aws-cdk-lib/aws-s3';
import { Construct } from 'constructs';
import { METRIC } from '../../base/metrics.ts';
import { findFlavorSecrets } from '../../spec/flavors/secrets-of.ts';
import { listOwnAmiParameters } from '../../spec/groups/ami.ts';
import { sendsLogs } from '../../spec/settings/logs.ts';
import { hasRoles } from '../../spec/settings/roles.ts';
import type { ClusterSpec, FlavorName } from '../../spec/spec.ts';
import { ClusterParameter } from './controller/cluster-parameter.ts';
import { SwarmDeployment } from './controller/cluster-resource.ts';
import { Controller } from './controller/controller.ts';
import { StoreTable } from './controller/store-table.ts';
import { TableProtection } from './controller/table-protection.ts';
import { toTokenRotationHours } from './controller/token-rotation.ts';
import { VersionGuard } from './controller/version-guard.ts';
import { SwarmBackups } from './machines/backups.ts';
import { Documents } from './machines/documents.ts';
import { LaunchTemplates } from './machines/launch-templates.ts';
import { defineLogicalIds, listPublicAddresses } from './machines/logical-ids.ts';
import { NodeRoles } from './machines/node-roles.ts';
import { RegistryList } from './machines/registry-access.ts';
import { checkAdoptedStateVolumes } from './machines/state-volume-adoption.ts';
import { SwarmAlarms } from './monitoring/alarms.ts';
import { SwarmConsole } from './monitoring/console.ts';
import { SwarmDashboard } from './monitoring/dashboard.ts';
import { SwarmNotify } from './monitoring/notify.ts';
import { type SwarmEventOptions, swarmEventRule } from './monitoring/swarm-event-rule.ts';
import { swarmMetric } from './monitoring/swarm-metrics.ts';
import { openFlavorPorts } from './network/flavor-ports.ts';
import { SwarmIngress } from './network/ingress.ts';
import { SwarmNetwork } from './network/network.ts';
import { ReservedAddresses } from './network/reserved-addresses.ts';
import type { SelfHealingSwarmProps } from './self-healing-swarm-props.ts';
import { ServiceRoles } from './service-roles.ts';
import { tagResources } from './tags.ts';
import { GitHubAccess } from './team/github-access.ts';
import { TeamPolicies } from './team/team-policies.ts';
import { addWarnings } from './warnings.ts';

/**
 * A Docker Swarm that repairs itself. The construct contains everything but the instances: its controller launches,
 * joins and replaces them.
 */
export class SelfHealingSwarm extends Construct implements ec2.IConnectable {
  readonly spec: ClusterSpec;
  readonly vpc: ec2.IVpc;
  /** The cluster's subnets, one for each zone, in the order of the zones. */
  readonly subnets: readonly ec2.ISubnet[];
  /** Security group of all machines. */
  readonly members: ec2.ISecurityGroup;
  /** Opens ports of all machines, e.g. `swarm.connections.allowFrom(balancer, ec2.Port.tcp(8080))` for a service. */
  readonly connections: ec2.Connections;
  readonly table: dynamodb.ITable;
  readonly controller: Controller;
  readonly deployment: SwarmDeployment;
  /** Alarms for the person on call, and the topic that receives them. */
  readonly alarms: SwarmAlarms;
  /** The construct that sends messages by e-mail and to a chat, or `undefined` if `swarm.yaml` declares no `notify`. */
  readonly notify: SwarmNotify | undefined;
  /** The dashboard's functions. `swarm.console.widget.function.grantInvoke(role)` lets a role see the cluster. */
  readonly console: SwarmConsole;
  readonly dashboard: SwarmDashboard;
  /** The log group that receives the containers' output, if `swarm.yaml` declares `logs: cloudwatch`. */
  readonly containerLogs: ILogGroup;
  /** The load balancer for services; `undefined` if `swarm.yaml` declares no `ingress`. */
  readonly ingress: SwarmIngress | undefined;
  readonly publicAddresses: readonly string[] | undefined;
  /** The managed policies for people and CI. */
  readonly policies: TeamPolicies;
  readonly github: GitHubAccess | undefined;
  private readonly roles: NodeRoles;
  private readonly services: ServiceRoles;

  constructor(scope: Construct, id: string, props: SelfHealingSwarmProps) {
    super(scope, id);
    const { spec, volumeKey, ebsKeys = [] } = props;
    const { cluster } = spec;
    const logRetention = props.logRetention ?? RetentionDays.ONE_MONTH;
    if (props.permissionsBoundary !== undefined) iam.PermissionsBoundary.of(this).apply(props.permissionsBoundary);

    checkAdoptedStateVolumes(spec, props.adoptVolumes ?? {});
    const network = new SwarmNetwork(this, 'Network', {
      ...props,
      cluster,
      network: spec.network,
      instanceTypes: Object.values(spec.groups).map(({ instanceType }) => instanceType),
      logRetention,
      logs: sendsLogs(spec),
      secrets: findFlavorSecrets(spec).secrets.length > 0,
      roles: hasRoles(spec),
    });
    addWarnings(this, spec, network, { ebsKeys, volumeKeyArn: volumeKey?.keyArn });
    openFlavorPorts(network.members, spec);
    const { ingressSubnets } = props;
    const { ingress } = spec;
    this.ingress =
      ingress && new SwarmIngress(this, 'Ingress', { cluster, spec, ingress, network, ingressSubnets, logRetention });
    const logicalIds = defineLogicalIds(this, props, network);
    this.publicAddresses = listPublicAddresses(spec, logicalIds);
    const reserved = props.reserveAddresses
      ? [new ReservedAddresses(this, 'ReservedAddresses', { spec, subnets: network.subnets })]
      : [];
    // The log group exists even if nothing is sent, so that `everswarm cluster apply` can switch logging on, and so
    // that switching it off deletes no log. It outlives `cdk destroy`, and has no fixed name, so that it doesn't block
    // a later cluster with the same name.
    const logGroup = new LogGroup(this, 'ContainerLogs', {
      retention: logRetention,
      removalPolicy: RemovalPolicy.RETAIN,
    });
    const roles = new NodeRoles(this, 'NodeRoles', { spec, logGroup });
    this.services = new ServiceRoles(this, 'ServiceRoles', { spec, machines: roles.inSwarm() });
    const registries = new RegistryList(this, 'Registries', { spec });
    const templates = new LaunchTemplates(this, 'LaunchTemplates', { spec, network, roles });
    const documents = new Documents(this, 'Documents', { cluster });
    const removalPolicy = props.tableRemovalPolicy ?? RemovalPolicy.DESTROY;
    const { table } = new StoreTable(this, 'Store', { removalPolicy });
    const protection = new TableProtection(this, 'TableProtection', { cluster, table, removalPolicy, logRetention });

    this.controller = new Controller(this, 'Controller', {
      spec,
      network,
      launchTemplateArns: templates.arns(),
      nodeRoles: roles.all(),
      tableArn: table.tableArn,
      tableName: table.tableName,
      volumeKey,
      ebsKeys,
      logRetention,
    });
    const reconcile = this.controller.reconcile.function;
    const clusterParameter = new ClusterParameter(this, 'Entry', {
      cluster,
      tableName: table.tableName,
      reconcileFunctionName: reconcile.functionName,
    });
    this.console = new SwarmConsole(this, 'Console', {
      spec,
      tableArn: table.tableArn,
      tableName: table.tableName,
      reconcileFunctionArn: reconcile.functionArn,
      reconcileFunctionName: reconcile.functionName,
      logRetention,
    });
    // These Lambda functions run the SSM documents on machines, so CloudFormation must create the documents first.
    for (const lambda of [this.controller.reconcile, this.console.widget, this.console.orders]) {
      lambda.function.node.addDependency(documents);
    }
    this.dashboard = new SwarmDashboard(this, 'Dashboard', {
      ...{ cluster, reconcile, balancer: this.ingress?.balancer },
      widgetFunctionArn: this.console.widget.function.functionArn,
    });
    // The dashboard waits for the cluster's SSM parameter, so that a second cluster with the same name fails at that
    // parameter before it can overwrite this dashboard.
    this.dashboard.node.addDependency(clusterParameter);
    this.deployment = new SwarmDeployment(this, 'Deployment', {
      spec,
      deployment: {
        launchTemplates: templates.references(),
        subnets: network.references(),
        volumes: Object.fromEntries(logicalIds.map(({ logicalId, volumeId }) => [logicalId, volumeId])),
        ...describeMachineSettings(props, network, logGroup),
        ...(this.publicAddresses && { publicAddresses: this.publicAddresses }),
        ...(this.ingress && { ingress: this.ingress.reference() }),
        ...this.services.references(),
      },
      instanceProfiles: templates.profileArns(),
      nodeRoles: roles.all(),
      table,
      reconcile,
      reconcileLogGroup: this.controller.reconcile.logGroupName,
      logRetention,
      volumeRemovalPolicy: props.volumeRemovalPolicy,
    });
    const { controller, console, dashboard } = this;
    this.deployment.runsAfter(new SwarmBackups(this, 'Backups', { spec, controller: controller.reconcile.role }));
    this.deployment.runsAfter(
      network,
      roles,
      templates,
      documents,
      table,
      controller,
      console,
      dashboard,
      clusterParameter,
    );
    this.deployment.runsAfter(logGroup, protection, ...reserved, registries, ...logicalIds);
    if (this.ingress !== undefined) {
      this.ingress.allow(controller.reconcile.role, this.deployment.handler.role);
      this.deployment.runsAfter(this.ingress);
    }

    this.alarms = new SwarmAlarms(this, 'Alarms', {
      spec,
      controller,
      balancer: this.ingress?.balancer,
      domains: this.ingress?.domains,
      topic: props.alarmTopic,
      runbookUrl: props.runbookUrl,
    });
    this.deployment.runsBefore(this.alarms);
    const { notify, github } = spec;
    const alarmTopic = props.alarmTopic === undefined ? this.alarms.topic : undefined;
    this.notify = notify && new SwarmNotify(this, 'Notify', { spec, notify, table, alarmTopic, logRetention });
    // With this dependency, CloudFormation deletes the function for notifications before the machines, so their
    // termination sends no message.
    this.notify?.node.addDependency(this.deployment);
    const operatePolicyProps = {
      spec,
      tableArn: table.tableArn,
      logGroup,
      reconcileFunctionArn: reconcile.functionArn,
    };
    const viewPolicyProps = {
      dashboardName: dashboard.dashboardName,
      widgetFunctionArn: console.widget.function.functionArn,
    };
    this.policies = new TeamPolicies(this, 'Policies', { ...operatePolicyProps, ...viewPolicyProps });
    this.policies.node.addDependency(clusterParameter);
    this.github = github && new GitHubAccess(this, 'GitHub', { github, policy: this.policies.deploy, logRetention });
    this.deployment.runsAfter(this.policies, ...(this.github ? [this.github] : []));
    const besideIngress = this.node.children.filter((part) => part !== this.ingress);
    this.ingress?.checksBefore(besideIngress);
    // The alarms and the policies wait for guarded resources anyway, and the template's size is limited.
    const earlyParts = besideIngress.filter((part) => part !== this.alarms && part !== this.policies);
    const guarded = [...earlyParts, ...(this.ingress?.listFirstParts() ?? [])];
    this.deployment.runsAfter(new VersionGuard(this, 'Version', { cluster, logRetention, guarded }));

    this.spec = spec;
    this.vpc = network.vpc;
    this.subnets = network.subnets;
    this.members = network.members;
    this.connections = new ec2.Connections({ securityGroups: [network.members] });
    this.table = table;
    this.containerLogs = logGroup;
    this.roles = roles;
    tagResources(this, cluster);
  }

  /**
   * The role of all machines of a flavor. Grant it access to other resources, e.g. to let the workers read a bucket.
   * Only containers on the host's network can use the role: the metadata service doesn't answer other containers.
   *
   * @throws Error when no group of the spec has the flavor
   */
  roleOf(flavor: FlavorName): iam.IRole {
    return this.roles.of(flavor);
  }

  /**
   * Returns an IAM role that `swarm.yaml` declares under `roles`, e.g. for `queue.grantSendMessages(…)`.
   * @throws Error if no role of that name is declared
   */
  serviceRole(name: string): iam.Role {
    return this.services.role(name);
  }

  /**
   * Returns an S3 bucket that `swarm.yaml` declares under `buckets`.
   * @throws Error if no bucket of that name is declared
   */
  bucket(name: string): IBucket {
    return this.services.bucket(name);
  }

  /**
   * Allows all that the command line `everswarm` does, for this cluster only: reading its state, storing a new
   * `swarm.yaml`, and invoking the controller. This equals root access to the machines, because `swarm.yaml` can
   * contain commands that they run. It doesn't allow deploying the stack, opening a shell through Session Manager, or
   * deleting a disk.
   */
  grantOperate(grantee: iam.IGrantable): iam.Grant {
    return this.policies.grant(grantee, 'Operate', 'Amis');
  }

  /**
   * Grants what `everswarm deploy` and the other commands for services need, e.g. to the role of a CI workflow. It
   * doesn't allow changing the cluster's `swarm.yaml`. **This equals root access to the machines**, because a container
   * can mount the disk of its machine.
   */
  grantDeploy(grantee: iam.IGrantable): iam.Grant {
    return this.policies.grant(grantee, 'Deploy');
  }

  /**
   * Allows `everswarm status`, `doctor`, `cluster events`, `volumes`, and the dashboard without its buttons. The
   * grantee can change no service, setting or data, and read no stored secret, but can read the cluster's `swarm.yaml`,
   * the keys of private hosts, and the output of Run Command.
   */
  grantView(grantee: iam.IGrantable): iam.Grant {
    return this.policies.grant(grantee, 'View');
  }

  /**
   * Allows `everswarm volumes delete`, together with `grantOperate`. Grant it to people, not to programs. It doesn't allow
   * deleting a snapshot or the volume of a manager.
   */
  grantDeleteVolumes(grantee: iam.IGrantable): iam.Grant {
    return this.policies.grant(grantee, 'DeleteVolumes');
  }

  /** Passes the cluster's events (`docs/reference/events.md`) to a target, e.g. a function. @param id of the rule */
  onEvent(id: string, options: SwarmEventOptions = {}): events.Rule {
    return swarmEventRule(this, id, this.spec.cluster, options);
  }

  /** The metric for how many managers answer and are reachable. By default the minimum of each minute. */
  metricHealthyManagers(options?: cloudwatch.MetricOptions): cloudwatch.Metric {
    return swarmMetric(this.spec.cluster, METRIC.healthyManagers, cloudwatch.Stats.MINIMUM, options);
  }

  /** The metric for how many managers `swarm.yaml` declares. By default the maximum of each minute. */
  metricDeclaredManagers(options?: cloudwatch.MetricOptions): cloudwatch.Metric {
    return swarmMetric(this.spec.cluster, METRIC.declaredManagers, cloudwatch.Stats.MAXIMUM, options);
  }

  /** How many more managers can fail; negative when the quorum is lost. By default the minimum of each minute. */
  metricQuorumMargin(options?: cloudwatch.MetricOptions): cloudwatch.Metric {
    return swarmMetric(this.spec.cluster, METRIC.quorumMargin, cloudwatch.Stats.MINIMUM, options);
  }

  /** The metric for how many machines other than managers are ready. By default the minimum of each minute. */
  metricHealthyWorkers(options?: cloudwatch.MetricOptions): cloudwatch.Metric {
    return swarmMetric(this.spec.cluster, METRIC.healthyWorkers, cloudwatch.Stats.MINIMUM, options);
  }

  /**
   * Seconds from the first sign of a problem until all machines were healthy again. By default the maximum of each
   * minute.
   */
  metricSecondsToWhole(options?: cloudwatch.MetricOptions): cloudwatch.Metric {
    return swarmMetric(this.spec.cluster, METRIC.secondsToWhole, cloudwatch.Stats.MAXIMUM, options);
  }
}

/** The part of `Deployment` that tells the controller how to set up machines and their volumes. */
function describeMachineSettings(props: SelfHealingSwarmProps, network: SwarmNetwork, logGroup: ILogGroup) {
  const { volumeKey, ebsKeys = [], adoptVolumes } = props;
  const amiParameters = listOwnAmiParameters(props.spec);
  return {
    ...(amiParameters.length > 0 && { amiParameters }),
    ...(volumeKey === undefined ? {} : { volumeKeyArn: volumeKey.keyArn }),
    ...(ebsKeys.length > 0 && { ebsKeys }),
    securityGroupId: network.members.securityGroupId,
    ...(network.reachesLogs ? { logGroup: logGroup.logGroupName } : {}),
    ...toTokenRotationHours(props),
    ...(adoptVolumes === undefined ? {} : { adoptedVolumes: adoptVolumes }),
  };
}
