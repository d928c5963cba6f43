import type { Duration, RemovalPolicy } from 'aws-cdk-lib';
import type { IManagedPolicy } from 'aws-cdk-lib/aws-iam';
import type { IKey } from 'aws-cdk-lib/aws-kms';
import type { RetentionDays } from 'aws-cdk-lib/aws-logs';
import type { ITopic } from 'aws-cdk-lib/aws-sns';
import type { ClusterSpec } from '../../spec/spec.ts';
import type { NetworkChoices } from './network/network.ts';

export interface SelfHealingSwarmProps extends NetworkChoices {
  /** The cluster's settings: the content of `swarm.yaml`, as `parseSpec` returns it. */
  readonly spec: ClusterSpec;
  /**
   * A customer managed key that encrypts all volumes: root volumes and those of logical IDs. The key's policy must let
   * IAM policies grant access to the key, as default key policies do. Choose it before the first deployment:
   * CloudFormation can't change the key of the managers' volumes.
   *
   * @default the account's default key for EBS, which is AWS's own and free of charge unless somebody changed it
   */
  readonly volumeKey?: IKey;
  /**
   * ARNs of the account's own default key for EBS, and of former ones that volumes still have. The controller may then
   * use them through EC2. This changes no volume, so it works on a running cluster.
   *
   * @default none: AWS's own key needs no permission
   */
  readonly ebsKeys?: readonly string[];
  /**
   * Permissions boundary of all roles, if the account requires one. This includes the roles of functions and machines.
   *
   * @default none – the roles are narrow already
   */
  readonly permissionsBoundary?: IManagedPolicy;
  /**
   * What happens to the EBS volume of a machine with a fixed IP address (logical ID) when that address or the stack is
   * removed: SNAPSHOT, RETAIN or DESTROY.
   *
   * @default RemovalPolicy.SNAPSHOT – you can restore the state, and pay only for used blocks. A retained volume keeps
   * the tag of its logical ID. Before you deploy a cluster of the same name again, pass the volume in `adoptVolumes` or
   * remove the tag, because the controller can't tell which of two volumes of a logical ID has the older state.
   */
  readonly volumeRemovalPolicy?: RemovalPolicy;
  /**
   * The IDs of existing EBS volumes, by the fixed IP address (logical ID) of the machine that should get each. Use this
   * for volumes that an earlier cluster of the same name left behind (RemovalPolicy.RETAIN): the old Swarm then comes
   * back with its node IDs, services and secrets.
   *
   * Pass the volumes of all managers or of none, and all with the state of the same moment. You can set this only at
   * the first deployment of a stack. CloudFormation never deletes these volumes.
   * @default none – every logical ID gets a new volume
   */
  readonly adoptVolumes?: Readonly<Record<string, string>>;
  /**
   * What happens to the controller's DynamoDB table when the stack is removed. It has the versions of `swarm.yaml`, the
   * records of launched machines and the event log.
   *
   * @default RemovalPolicy.DESTROY – the state of the Swarm is not in the table
   */
  readonly tableRemovalPolicy?: RemovalPolicy;
  /**
   * How often the controller rotates the Swarm's join tokens, in whole hours. It also rotates them after it has
   * replaced the machine of a manager.
   *
   * @default Duration.days(1)
   */
  readonly tokenRotation?: Duration;
  /**
   * How long the logs of the functions and of the containers are kept.
   *
   * @default RetentionDays.ONE_MONTH – as long as the event log
   */
  readonly logRetention?: RetentionDays;
  /**
   * Topic that receives the alarms. Its policy must let `cloudwatch.amazonaws.com` publish. If the topic is encrypted,
   * the policy of its key must allow this service, too.
   *
   * @default a new topic without subscribers: `alarms.topic`
   */
  readonly alarmTopic?: ITopic;
  /**
   * URL of the runbook that the alarms name, e.g. a page with your own notes. Each alarm adds `#` and its own key.
   *
   * @default the command that prints the section, e.g. `everswarm docs quorum-lost`
   */
  readonly runbookUrl?: string;
}
