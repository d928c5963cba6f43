import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { render } from './policy.ts';
import { templateOf } from './synth.ts';

const template = templateOf().toJSON();

test('the output Status is a command that exists', async () => {
  const command = render(template['Outputs'].Status.Value).replace(/\$\{AWS::Region\}/, 'eu-west-1');
  assert.equal(command, 'everswarm status --cluster demo --region eu-west-1');
  const cwd = fileURLToPath(new URL('../../../../', import.meta.url));
  const inClone = command.replace('everswarm', 'npm run -s everswarm --');
  const { stdout } = await promisify(execFile)('sh', ['-c', `${inClone} --help`], { cwd });
  assert.match(stdout, /everswarm status.*--cluster/s);
});

test('the last output that the CDK prints is the next command', () => {
  const last = Object.keys(template['Outputs']).sort().at(-1) ?? '';
  assert.match(render(template['Outputs'][last].Value), /^everswarm deploy --cluster demo --region /);
});

test("the outputs for managers open no machine that has only a manager's tags", async () => {
  const aws = 'aws() { case $2 in describe-instances) echo "$*" >&2; echo i-1 ;; *) echo "$*" ;; esac; }';
  for (const name of ['ManagerShell', 'Docker']) {
    const command = render(template['Outputs'][name].Value).replace(/\$\{AWS::Region\}/g, 'eu-west-1');
    const { stdout, stderr } = await promisify(execFile)('bash', ['-c', `${aws}\n${command}`]);
    assert.match(stdout, /^ssm start-session .*--target i-1$/m);
    assert.match(stderr, / Name=iam-instance-profile\.arn,Values=\*:instance-profile\/everswarm\/demo\/managers\/\* /);
  }
});

test('the output DashboardUrl leads to the dashboard, in the console of the partition', () => {
  const url = JSON.stringify(template['Outputs'].DashboardUrl.Value);
  assert.match(url, /\.console\.",\{"Fn::If":\["InChina","amazonaws\.cn",\{"Fn::If":\["InGovCloud",/);
  assert.match(url, /#dashboards\/dashboard\/everswarm-demo-",\{"Ref":"AWS::Region"\}/);
  const isIn = (partition: string) => ({ 'Fn::Equals': [{ Ref: 'AWS::Partition' }, partition] });
  assert.deepEqual(template['Conditions'], { InGovCloud: isIn('aws-us-gov'), InChina: isIn('aws-cn') });
});
