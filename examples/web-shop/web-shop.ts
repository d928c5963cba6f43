import { CfnParameter, RemovalPolicy, SecretValue, Stack } from 'aws-cdk-lib';
import { ComparisonOperator, TreatMissingData } from 'aws-cdk-lib/aws-cloudwatch';
import { SnsAction } from 'aws-cdk-lib/aws-cloudwatch-actions';
import { ApiDestination, Authorization, Connection, EventField, RuleTargetInput } from 'aws-cdk-lib/aws-events';
import { ApiDestination as ApiTarget } from 'aws-cdk-lib/aws-events-targets';
import { AccountRootPrincipal, Role } from 'aws-cdk-lib/aws-iam';
import { BlockPublicAccess, Bucket } from 'aws-cdk-lib/aws-s3';
import { Topic } from 'aws-cdk-lib/aws-sns';
import type { Construct } from 'constructs';
import { addOutputs, type ClusterSpec, SelfHealingSwarm } from 'everswarm';

/**
 * A stack with a Swarm, a bucket for its workers, an alarm, messages in a chat, and a role for its operators. The spec
 * declares the load balancer.
 */
export class WebShop extends Stack {
  constructor(scope: Construct, id: string, spec: ClusterSpec) {
    super(scope, id, { suppressTemplateIndentation: true });
    const swarm = new SelfHealingSwarm(this, 'Swarm', { spec, alarmTopic: new Topic(this, 'Pager') });
    addOutputs(this, swarm);
    this.addPictures(swarm);
    this.addAlarm(swarm);
    this.addChat(swarm);
    swarm.grantOperate(new Role(this, 'OnCall', { assumedBy: new AccountRootPrincipal() }));
  }

  /**
   * Lets tasks on the host's network (`--network host`) read a bucket. Other tasks can't use the machine's credentials.
   */
  private addPictures(swarm: SelfHealingSwarm): void {
    const pictures = new Bucket(this, 'Pictures', {
      blockPublicAccess: BlockPublicAccess.BLOCK_ALL,
      enforceSSL: true,
      removalPolicy: RemovalPolicy.RETAIN,
    });
    pictures.grantRead(swarm.roleOf('swarm-worker'));
  }

  /** Adds an alarm for slow repairs. The Swarm's own alarms already go to the pager. */
  private addAlarm(swarm: SelfHealingSwarm): void {
    const alarm = swarm.metricSecondsToWhole().createAlarm(this, 'SlowHealing', {
      alarmDescription: 'The Swarm needed more than five minutes to repair itself',
      comparisonOperator: ComparisonOperator.GREATER_THAN_THRESHOLD,
      threshold: 300,
      evaluationPeriods: 1,
      treatMissingData: TreatMissingData.NOT_BREACHING,
    });
    alarm.addAlarmAction(new SnsAction(swarm.alarms.topic));
  }

  /** Posts the Swarm's events to a chat with incoming webhooks, such as Slack or Mattermost. This needs no function. */
  private addChat(swarm: SelfHealingSwarm): void {
    const webhook = new CfnParameter(this, 'ChatWebhook', {
      description: 'URL of an incoming webhook of the chat',
      // Everybody who knows the URL can post there. As a parameter, it is not in the template.
      noEcho: true,
    });
    const connection = new Connection(this, 'ChatConnection', {
      // EventBridge demands a key, but webhooks ignore it.
      authorization: Authorization.apiKey('X-Unused', SecretValue.unsafePlainText('unused')),
    });
    const chat = new ApiDestination(this, 'Chat', { connection, endpoint: webhook.valueAsString });
    const event = RuleTargetInput.fromObject({ text: EventField.fromPath('$.detail.text') });
    swarm.onEvent('TellChat', { target: new ApiTarget(chat, { event }) });
  }
}
