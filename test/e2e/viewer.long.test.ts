import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { CloudWatch } from '@aws-sdk/client-cloudwatch';
import { IAM } from '@aws-sdk/client-iam';
import { Lambda } from '@aws-sdk/client-lambda';
import { DEFAULT_DOCKER } from '../../lab/machines/image/recipe.ts';
import { optionsFor } from '../lab/inventory.ts';
import { unfitHost } from '../lab/machines/unfit-host.ts';
import { deployedCluster } from './deployed-cluster.ts';
import { ServiceFolder } from './service-folder.ts';
import { IDLE, stackCommands } from './stack-commands.ts';

const SPEC = `cluster: demo
network: { cidr: 10.42.0.0/16 }
ingress: {}
notify: { email: [ops@example.com] }
roles: { shop: {} }
volumes: { backup: { hourly: 24, lock: 5d, copyTo: us-west-2 } }
groups:
  managers: { flavor: swarm-manager, fallbackTypes: [t4g.medium], allocation: { logicalIds: [10.42.0.10] } }
`;
const COMPOSE = `services:
  db: { ${IDLE}, volumes: ["data:/data"] }
volumes:
  data: { labels: { everswarm.size: 1G } }
`;
const DENIED = /permission denied|not authorized|Unauthorized/;

/** With the policy that each needs. */
const REFUSED = {
  'deploy shop --yes': 'deploy',
  'exec shop_db true': 'deploy',
  'logs shop_db': 'deploy',
  'secrets export shop': 'deploy',
  'cluster pause --yes': 'operate',
  'cluster reconcile': 'operate',
  'machine replace 10.42.0.10 --yes': 'operate',
  top: 'operate',
};

describe('a colleague with the policy `view`', { skip: await unfitHost() }, () => {
  const { get } = deployedCluster('viewer', DEFAULT_DOCKER, SPEC);
  let folder: ServiceFolder;
  const { ends } = stackCommands(get, () => folder);
  const signIn = () => get().lab.region.credentials.issue({ kind: 'function', name: 'vi', role: 'vi' }, 3_600_000);

  function everswarm(line: string) {
    const { accessKeyId, secretAccessKey, sessionToken } = signIn();
    const env = {
      AWS_ACCESS_KEY_ID: accessKeyId,
      AWS_SECRET_ACCESS_KEY: secretAccessKey,
      AWS_SESSION_TOKEN: sessionToken,
    };
    return folder.everswarm(line.split(' '), { env });
  }

  before(async () => {
    const iam = new IAM(optionsFor(get().lab.region));
    const trust = { Effect: 'Allow', Principal: { AWS: 'arn:aws:iam::123456789012:root' }, Action: 'sts:AssumeRole' };
    const AssumeRolePolicyDocument = JSON.stringify({ Version: '2012-10-17', Statement: [trust] });
    await iam.createRole({ RoleName: 'vi', AssumeRolePolicyDocument });
    const PolicyArn = 'arn:aws:iam::123456789012:policy/everswarm-demo-us-east-1-view';
    await iam.attachRolePolicy({ RoleName: 'vi', PolicyArn });
    folder = await ServiceFolder.create(get().stage);
    await folder.write('compose.yaml', COMPOSE);
    await ends(0, 'deploy shop --yes');
  });
  after(() => folder?.[Symbol.asyncDispose]());

  for (const line of ['status', 'doctor', 'events', 'volumes']) {
    it(`runs \`${line}\``, async (test) => {
      const { code, stdout, stderr } = await everswarm(line);
      test.diagnostic(stdout + stderr);
      assert.equal(code, 0);
      assert.doesNotMatch(stdout + stderr, DENIED);
      if (line === 'doctor') assert.match(stdout, /^data +- skipped.*^credentials +- skipped.*^listeners +- skipped/ms);
    });
  }

  it("sees the dashboard, and can't press its buttons", async () => {
    const options = { ...optionsFor(get().lab.region), credentials: signIn() };
    const lambda = new Lambda(options);
    const { DashboardBody } = await new CloudWatch(options).getDashboard({ DashboardName: 'everswarm-demo-us-east-1' });
    const functionIn = (text = '') => /arn:aws:lambda:[\w:-]+/.exec(text)?.[0];
    const drawn = await lambda.invoke({ FunctionName: functionIn(DashboardBody), Payload: '{"widgetContext":{}}' });
    const page = drawn.Payload?.transformToString() ?? '';
    assert.match(page, /10\.42\.0\.10/);
    assert.doesNotMatch(page, DENIED);
    await assert.rejects(lambda.invoke({ FunctionName: functionIn(page), Payload: '{}' }), DENIED);
  });

  for (const [line, policy] of Object.entries(REFUSED)) {
    it(`hears that \`${line}\` needs the policy ${policy}`, async (test) => {
      const { code, stdout, stderr } = await everswarm(line);
      test.diagnostic(stdout + stderr);
      assert.notEqual(code, 0);
      assert.match(stderr, new RegExp(`You need the IAM policy everswarm-demo-us-east-1-${policy} `));
    });
  }
});
