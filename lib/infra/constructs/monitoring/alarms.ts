import { ArnFormat, Stack } from 'aws-cdk-lib';
import type * as cloudwatch from 'aws-cdk-lib/aws-cloudwatch';
import { SnsAction } from 'aws-cdk-lib/aws-cloudwatch-actions';
import * as iam from 'aws-cdk-lib/aws-iam';
import * as sns from 'aws-cdk-lib/aws-sns';
import { Construct } from 'constructs';
import { type AlarmKey, alarmName } from '../../../base/names.ts';
import { SILENCE_ADVICE } from '../../../base/text/words.ts';
import { hasOnlyManager } from '../../../cluster/groups/only-manager.ts';
import { type AlarmConditionsProps, alarmConditions } from './alarm-conditions.ts';

interface SwarmAlarmsProps extends AlarmConditionsProps {
  /** Receives the alarms. @default a new topic without subscribers */
  readonly topic?: sns.ITopic | undefined;
  /** URL of the runbook; each alarm adds `#` and its own key. @default the command that prints the section */
  readonly runbookUrl?: string | undefined;
}

/**
 * Alarms for the person on call. Each one says what to do first, and where the runbook continues. CloudFormation creates
 * them after the Swarm and deletes them before it, so the first deployment and the removal raise no alarm.
 */
export class SwarmAlarms extends Construct {
  readonly topic: sns.ITopic;
  /** By key. A Swarm with one manager has no `quorum-at-risk`, because its quorum is always at risk. */
  readonly alarms: ReadonlyMap<AlarmKey, cloudwatch.Alarm>;

  constructor(scope: Construct, id: string, props: SwarmAlarmsProps) {
    super(scope, id);
    const { cluster } = props.spec;
    this.topic = props.topic ?? this.ownTopic(cluster);
    const action = new SnsAction(this.topic);
    const runbook = (key: AlarmKey): string =>
      props.runbookUrl === undefined ? `everswarm docs ${key}` : `${props.runbookUrl}#${key}`;
    const steps = hasOnlyManager(props.spec) ? { ...FIRST_STEPS, 'quorum-lost': WITHOUT_ONLY_MANAGER } : FIRST_STEPS;
    const made = alarmConditions(props).map(({ key, what, metric, ...condition }) => {
      const alarm = metric.createAlarm(this, key, {
        ...condition,
        // A fixed name, because the command line and the runbook find the alarm by it.
        alarmName: alarmName(cluster, key),
        alarmDescription: `Swarm "${cluster}": ${what}. ${steps[key]} More: ${runbook(key)}`,
      });
      alarm.addAlarmAction(action);
      alarm.addOkAction(action);
      return [key, alarm] as const;
    });
    this.alarms = new Map(made);
  }

  private ownTopic(cluster: string): sns.Topic {
    // Not encrypted, because CloudWatch can't publish to a topic with the AWS managed key for SNS. An alarm contains
    // only its name and figures.
    const topic = new sns.Topic(this, 'Topic', { displayName: `Everswarm ${cluster}`, enforceSSL: true });
    // `enforceSSL` replaces the topic's default policy, which allows the account's alarms to publish. So allow it
    // again.
    // Source: https://repost.aws/knowledge-center/cloudwatch-receive-sns-for-alarm-trigger
    topic.addToResourcePolicy(
      new iam.PolicyStatement({
        sid: 'AllowAlarms',
        principals: [new iam.ServicePrincipal('cloudwatch.amazonaws.com')],
        actions: ['sns:Publish'],
        resources: [topic.topicArn],
        conditions: {
          ArnLike: {
            'aws:SourceArn': Stack.of(this).formatArn({
              service: 'cloudwatch',
              resource: 'alarm',
              resourceName: alarmName(cluster, '*'),
              arnFormat: ArnFormat.COLON_RESOURCE_NAME,
            }),
          },
        },
      }),
    );
    return topic;
  }
}

const WITHOUT_ONLY_MANAGER =
  'The controller launches it again with its volume, so delete none. `everswarm status` shows what stops it. ' +
  'If a replacement and the last good configuration both failed, ' +
  '`everswarm rescue restore` brings back the snapshot from before.';

/**
 * What to do first about each alarm. It is in the alarm's description, for somebody who reads it on a phone. The runbook
 * says the rest.
 */
const FIRST_STEPS: Readonly<Record<AlarmKey, string>> = {
  'quorum-at-risk': 'Restart no manager and start no rollout. `everswarm status` shows what holds the repair.',
  'quorum-lost':
    'The controller launches missing managers again with their volumes, so delete none. ' +
    '`everswarm status` and `everswarm events` show what stops it.',
  'managers-silent': `${SILENCE_ADVICE}. \`everswarm status\` shows what was last known.`,
  'not-whole': '`everswarm status` shows what it waits for, and which rule holds an action.',
  'reconciler-failing': '`everswarm events` shows the errors. Usually somebody changed a permission: restore it.',
  'reconciler-silent': 'Run `everswarm reconcile`. If nothing happens, deploy the stack again.',
  'launches-parked':
    '`everswarm events` shows why EC2 refused them, such as a quota. Fix that, then run `everswarm reconcile`.',
  'rollout-failed':
    '`everswarm events` shows why. After a pause, `everswarm rollout undo` brings the last good version back.',
  'spec-refused': "The stack's events list every mistake. Correct them and deploy again.",
  'credentials-old': '`everswarm doctor` shows which. Check whether the controller is paused: `everswarm status`.',
  'backups-old': '`everswarm doctor` shows which. Check their policy with `aws dlm get-lifecycle-policies`.',
  'volume-waiting': '`everswarm volumes` shows which, and what it waits for. Delete no disk.',
  'disk-full':
    '`everswarm doctor` shows which. For a volume, raise its label `everswarm.size`, and run `everswarm deploy`.',
  'worker-full': '`everswarm doctor` names it. `everswarm machine replace MACHINE` gives it an empty root disk.',
  'refresh-held': '`everswarm doctor` names the volume. `everswarm volumes keep NAME` gives it a disk.',
  'requests-failing': '`everswarm logs` shows the errors. If a release has caused them, run `everswarm rollback`.',
  strangers: '`everswarm status` names it. Ask your team who joined it. If no one did, treat it as an attack.',
};
