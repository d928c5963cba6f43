import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { CloudFormation } from '@aws-sdk/client-cloudformation';
import { S3 } from '@aws-sdk/client-s3';
import { SSM } from '@aws-sdk/client-ssm';
import { LAB_CREDENTIALS } from '../../lab/cli/credentials.ts';
import type { Progress } from '../../lab/demo/progress.ts';
import { BOOTSTRAP_VERSION } from '../../lab/deploy-stack.ts';
import { LAB_REGION, type Lab } from '../../lab/lab.ts';

const APP = join(import.meta.dirname, '../../bin/installed-app.ts');
const TEMPLATE = '.template.json';
/** Where the template expects the functions' code. */
const Bucket = `cdk-hnb659fds-assets-${LAB_REGION.account}-${LAB_REGION.region}`;

/**
 * Creates the CloudFormation stack of a spec without the CDK's command line, and returns its outputs. The lab has no
 * bootstrap stack afterwards, so a test that runs `cdk deploy` later needs `deployedStage` instead.
 */
export async function createStack(lab: Lab, spec: string, progress: Progress): Promise<Record<string, string>> {
  const assembly = join(lab.stateDirectory, 'cdk.out');
  const env = { CDK_OUTDIR: assembly, CDK_CONTEXT_JSON: JSON.stringify({ spec }), CDK_VALIDATION: 'false' };
  await progress.during('synthesis', promisify(execFile)(process.execPath, [APP], { env: { ...process.env, ...env } }));
  const files = await readdir(assembly);
  for (const folder of files.filter((name) => name.startsWith('asset.'))) {
    lab.services.lambda.assets.register(Bucket, `${folder.slice('asset.'.length)}.zip`, join(assembly, folder));
  }

  const options = { region: LAB_REGION.region, credentials: LAB_CREDENTIALS, endpoint: lab.endpoint };
  using clients = new DisposableStack();
  const s3 = clients.adopt(new S3({ ...options, forcePathStyle: true }), (one) => one.destroy());
  const ssm = clients.adopt(new SSM(options), (one) => one.destroy());
  const stacks = clients.adopt(new CloudFormation(options), (one) => one.destroy());

  const Key = files.find((name) => name.endsWith(TEMPLATE)) ?? assert.fail(`${assembly} has no template`);
  await s3.createBucket({ Bucket });
  await s3.putObject({ Bucket, Key, Body: await readFile(join(assembly, Key)) });
  // A rule of the template asks for at least this version.
  await ssm.putParameter({ Name: BOOTSTRAP_VERSION, Type: 'String', Value: '6' });

  const StackName = Key.slice(0, -TEMPLATE.length);
  const change = { StackName, ChangeSetName: 'create' };
  await stacks.createChangeSet({
    ...change,
    ChangeSetType: 'CREATE',
    TemplateURL: `https://s3.${LAB_REGION.region}.amazonaws.com/${Bucket}/${Key}`,
    Capabilities: ['CAPABILITY_NAMED_IAM'],
  });
  await stacks.executeChangeSet(change);
  // The stack has a time limit of its own.
  const stack = await progress.until('the stack is created', Number.POSITIVE_INFINITY, async () => {
    const { Stacks = [] } = await stacks.describeStacks({ StackName });
    return Stacks.find(
      ({ StackStatus }) => StackStatus !== 'REVIEW_IN_PROGRESS' && StackStatus !== 'CREATE_IN_PROGRESS',
    );
  });
  if (stack.StackStatus !== 'CREATE_COMPLETE') {
    const { StackEvents = [] } = await stacks.describeStackEvents({ StackName });
    const failed = StackEvents.filter(({ ResourceStatus }) => ResourceStatus === 'CREATE_FAILED');
    const reasons = failed.map((one) => `${one.LogicalResourceId}: ${one.ResourceStatusReason}`);
    assert.fail([`${StackName} is ${stack.StackStatus}: ${stack.StackStatusReason}`, ...reasons].join('\n'));
  }
  return Object.fromEntries((stack.Outputs ?? []).map(({ OutputKey, OutputValue }) => [OutputKey, OutputValue]));
}
