import { CfnCondition, CfnOutput, Fn, Stack } from 'aws-cdk-lib';
import type { Construct } from 'constructs';
import { profilePath } from '../../base/names.ts';
import { policyName } from '../../base/team-policies.ts';
import { hasSwarm, managerGroup } from '../../spec/groups/groups.ts';
import type { ClusterSpec } from '../../spec/spec.ts';
import type { SelfHealingSwarm } from './self-healing-swarm.ts';

/** Adds what an operator needs after a deployment: commands to paste into a shell, and the names behind them. */
export function addOutputs(scope: Construct, swarm: SelfHealingSwarm): void {
  const { spec, alarms, containerLogs, controller, dashboard, deployment, ingress, table } = swarm;
  const { region } = Stack.of(scope);
  const output = (id: string, description: string, ...value: readonly string[]) =>
    new CfnOutput(scope, id, { description, value: value.join(' ') });
  const reconcile = controller.reconcile.function.functionName;
  output('TableName', 'Table with the specs, the launch records and the event log', table.tableName);
  output('ReconcileFunctionName', 'Function that repairs the cluster', reconcile);
  output('DeploymentFunctionName', 'Function that applies the spec', deployment.handler.function.functionName);
  output('FailureQueueUrl', 'Dead-letter queue of the reconciler', controller.failures.queueUrl);
  output(
    'SubscribeToAlarms',
    'Sends the alarms to an email address; replace you@example.com with yours',
    `aws sns subscribe --region ${region} --topic-arn ${alarms.topic.topicArn}`,
    '--protocol email --notification-endpoint you@example.com',
  );
  const everswarm = (command: string) => `everswarm ${command} --cluster ${spec.cluster} --region ${region}`;
  output('Status', 'Shows the quorum, the machines and the work in progress', everswarm('status'));
  output('AfterDestroy', 'After `cdk destroy`, lists what stays and costs money', everswarm('cluster leftovers'));
  const place = { cluster: spec.cluster, region };
  output('ViewPolicy', 'IAM policy for those who only look at the cluster', policyName('view', place));
  output('DeployPolicy', 'IAM policy for those who deploy services', policyName('deploy', place));
  output('OperatePolicy', 'IAM policy for those who also operate the cluster', policyName('operate', place));
  const { amis } = swarm.policies;
  if (amis) output('AmiPolicy', 'IAM policy that operators need for your own AMIs', amis.managedPolicyName);
  const { role, previewRole } = swarm.github ?? {};
  if (role) output('GitHubRole', 'For `role-to-assume` in the workflow that deploys the branch', role.roleArn);
  if (previewRole) output('GitHubPreviewRole', 'For `role-to-assume` in the workflow of previews', previewRole.roleArn);
  if (spec.notify !== undefined) {
    output(
      'TestMessage',
      'Sends a test message; first click the link in the mail from AWS',
      everswarm('cluster notify test'),
    );
  }
  output(
    'DashboardUrl',
    'Shows the cluster as a map, with graphs and buttons',
    `https://${region}.console.${consoleDomain(scope)}/cloudwatch/home?region=${region}#dashboards/dashboard/${dashboard.dashboardName}`,
  );
  output(
    'ReconcileNow',
    'Wakes the reconciler at once',
    `aws lambda invoke --region ${region} --function-name ${reconcile} --invocation-type Event /dev/null`,
  );
  output(
    'ContainerLogs',
    'Prints what the containers write, if the spec declares `logs: cloudwatch`',
    `aws logs tail --region ${region} ${containerLogs.logGroupName} --follow`,
  );
  if (ingress !== undefined) addIngressOutputs(output, ingress);
  for (const name of Object.keys(spec.buckets ?? {})) {
    // The ID of an output may have only letters and digits.
    const id = `-${name}`.replace(/-([a-z]?)/g, (_, letter: string) => letter.toUpperCase() || 'Dash');
    output(`Bucket${id}`, `The bucket "${name}" in S3`, swarm.bucket(name).bucketName);
  }
  if (swarm.publicAddresses !== undefined) {
    const description = 'The address for an A record of your domain; it stays when its machine is replaced';
    output('PublicAddress', description, ...swarm.publicAddresses);
  }
  output('Warnings', 'What the last change of the spec has found', deployment.warnings);
  if (deployment.onlyManagerNote !== undefined) {
    output('YourMachine', 'Whether the last deployment has reached the only manager', deployment.onlyManagerNote);
  }
  if (!hasSwarm(spec)) return;
  // The name begins with "Your", so that the CDK, which prints the outputs alphabetically, prints this output last.
  output(
    'YourNextCommand',
    'Deploys the Compose file of the current folder',
    everswarm('deploy') + deployment.nextCommandNote,
  );
  const manager = `--target "$(${formatFindManagerCommand(spec, region)})"`;
  output(
    'ManagerShell',
    'Opens a shell on a running manager (needs the Session Manager plugin)',
    `aws ssm start-session --region ${region} ${manager}`,
  );
  output(
    'Docker',
    'Defines the shell function "swarm", which runs docker on a manager, and lists the nodes with it ' +
      '(needs the Session Manager plugin)',
    `swarm() { aws ssm start-session --region ${region} --document-name AWS-StartInteractiveCommand`,
    `--parameters "{\\"command\\":[\\"sudo docker $*\\"]}" ${manager}; }; swarm node ls`,
  );
}

type AddOutput = (id: string, description: string, value: string) => unknown;

/** Adds the URL of the load balancer, and the DNS records that the user must create outside Route 53. */
function addIngressOutputs(output: AddOutput, ingress: NonNullable<SelfHealingSwarm['ingress']>): void {
  const { balancer, domain, domains } = ingress;
  if (domain === undefined) {
    const description = 'The load balancer; a service gets an address on it with the label "everswarm.host"';
    output('Address', description, `http://${balancer.loadBalancerDnsName}`);
  } else {
    const description = 'A service gets such an address with the label "everswarm.host"';
    output('Address', description, `https://*.${domain.name}`);
    output('LoadBalancerName', 'The target for your own DNS records', balancer.loadBalancerDnsName);
  }
  for (const [index, { name }] of domains.filter(({ hasRecords }) => !hasRecords).entries()) {
    const id = `DnsRecord${index === 0 ? '' : index + 1}`;
    output(id, `Create this record where the DNS of ${name} is`, `*.${name}. CNAME ${balancer.loadBalancerDnsName}.`);
  }
}

/** The domain of the partition's web console. */
function consoleDomain(scope: Construct): string {
  const { partition } = Stack.of(scope);
  const domainIn = (name: string, id: string, domain: string, otherwise: string) => {
    const condition = new CfnCondition(scope, id, { expression: Fn.conditionEquals(partition, name) });
    return Fn.conditionIf(condition.logicalId, domain, otherwise).toString();
  };
  const usual = domainIn('aws-us-gov', 'InGovCloud', 'amazonaws-us-gov.com', 'aws.amazon.com');
  return domainIn('aws-cn', 'InChina', 'amazonaws.cn', usual);
}

/**
 * A shell command that prints the instance ID of a running manager. It filters by instance profile, because a tag is
 * easy to forge, and people may type secrets in a session on that instance.
 */
function formatFindManagerCommand(spec: ClusterSpec, region: string): string {
  return [
    `aws ec2 describe-instances --region ${region} --filters`,
    `'Name=iam-instance-profile.arn,Values=*:instance-profile${profilePath(spec.cluster, managerGroup(spec).name)}*'`,
    'Name=instance-state-name,Values=running',
    "--query 'Reservations[0].Instances[0].InstanceId' --output text",
  ].join(' ');
}
