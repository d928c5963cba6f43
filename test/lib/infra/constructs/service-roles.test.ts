import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Match, Template } from 'aws-cdk-lib/assertions';
import { Role, ServicePrincipal } from 'aws-cdk-lib/aws-iam';
import { Queue } from 'aws-cdk-lib/aws-sqs';
import { declared, stackOf, templateOf } from './synth.ts';

const PLAIN = `
cluster: demo
network: { cidr: 10.42.0.0/16 }
groups:
  managers: { flavor: swarm-manager, allocation: { logicalIds: [10.42.0.10] } }
  workers: { flavor: swarm-worker, allocation: { size: 2 } }
  bastions: { flavor: vanilla, allocation: { size: 1 } }
`;
const spec = declared(`${PLAIN}
buckets: { uploads: {}, old: { existing: shop-files } }
roles:
  shop:
    buckets: [uploads, old]
    allow: [{ actions: [ses:SendEmail], resources: ["*"], conditions: { Bool: { aws:SecureTransport: true } } }]
    deny: [{ actions: [s3:DeleteObject], resources: ["arn:aws:s3:::shop-files/*"] }]
    policies: [arn:aws:iam::aws:policy/AmazonSQSFullAccess]
  mailer:
`);

/** The logical ids, without their hashes, of the resources in which a text stands. */
function mentioning(template: Template, text: string): string[] {
  const all = Object.entries<{ Properties?: unknown }>(template.toJSON()['Resources']);
  const found = all.filter(([, { Properties = {} }]) => JSON.stringify(Properties).includes(text));
  return found.map(([id]) => id.slice(0, -8).replace(/^Swarm/, '')).sort();
}

describe('the roles of services', () => {
  const stack = stackOf({ spec, privateSubnets: true });
  const ci = new Role(stack, 'Ci', { assumedBy: new ServicePrincipal('codebuild.amazonaws.com') });
  stack.swarm.grantDeploy(ci);
  new Queue(stack, 'Mails').grantSendMessages(stack.swarm.serviceRole('mailer'));
  const template = Template.fromStack(stack);
  const roles = template.findResources('AWS::IAM::Role', { Properties: { Path: '/everswarm/demo/' } });
  const roleOf = (name: string) => Object.entries(roles).find(([id]) => id.includes(name))?.[1]['Properties'];

  it("trust the Swarm's machines, and each only with its own token", () => {
    for (const name of ['shop', 'mailer']) {
      const statements: readonly Record<string, unknown>[] = roleOf(name).AssumeRolePolicyDocument.Statement;
      const principals = JSON.stringify(
        statements.map(({ Condition }) => Object(Condition).ArnEquals['aws:PrincipalArn']),
      );
      assert.deepEqual(principals.match(/(?<=NodeRoles)[A-Za-z]+?Role/g), ['ManagerRole', 'WorkerRole']);
      for (const { Condition } of statements) {
        assert.match(JSON.stringify(Condition), new RegExp(`sts:ExternalId.*resolve:secretsmanager.*Token${name}`));
      }
    }
  });

  it('have what the spec declares, and can delete no version', () => {
    const { Policies, ManagedPolicyArns } = roleOf('shop');
    const [onBuckets, onObjects, ...own] = Policies[0].PolicyDocument.Statement;
    assert.deepEqual(ManagedPolicyArns, ['arn:aws:iam::aws:policy/AmazonSQSFullAccess']);
    assert.deepEqual(own, [
      { Effect: 'Allow', Action: 'ses:SendEmail', Resource: '*', Condition: { Bool: { 'aws:SecureTransport': true } } },
      { Effect: 'Deny', Action: 's3:DeleteObject', Resource: 'arn:aws:s3:::shop-files/*' },
    ]);
    assert.match(JSON.stringify(onObjects), /s3:PutObject".*:s3:::shop-files\/\*/);
    assert.doesNotMatch(JSON.stringify([onBuckets, onObjects]), /DeleteObjectVersion|PutBucket|Acl|s3:\w*\*/);
  });

  it('take grants of a CDK app, which must name a declared role', () => {
    assert.deepEqual(mentioning(template, 'Mails'), ['ServiceRolesRolemailerDefaultPolicy']);
    assert.throws(() => stack.swarm.serviceRole('shopp'), /no role "shopp".*one of: shop, mailer/);
  });

  it('give the controller nothing: only deployers read a token, and only machines assume a role', () => {
    assert.deepEqual(mentioning(template, 'secret:everswarm-roles/demo/*'), [
      'CiDefaultPolicy',
      'PoliciesDeploy',
      'PoliciesOperate',
    ]);
    assert.deepEqual(mentioning(template, 'ServiceRolesTokenshop'), ['ServiceRolesRoleshop']);
    assert.deepEqual(mentioning(template, 'role/everswarm/demo/*'), ['NodeRolesManagerRole', 'NodeRolesWorkerRole']);
    assert.deepEqual(mentioning(template, 'ServiceRolesRoleshop'), ['Deployment']);
  });

  it('get an endpoint of STS in private subnets', () => {
    assert.equal(mentioning(template, '.sts').length, 1);
  });

  it('have a private bucket with a generated name, which outlives the stack with its policy', () => {
    template.resourceCountIs('AWS::S3::Bucket', 1);
    template.hasResource('AWS::S3::Bucket', {
      DeletionPolicy: 'RetainExceptOnCreate',
      UpdateReplacePolicy: 'Retain',
      Properties: {
        BucketName: Match.absent(),
        BucketEncryption: Match.anyValue(),
        PublicAccessBlockConfiguration: { BlockPublicAcls: true, BlockPublicPolicy: true },
        VersioningConfiguration: { Status: 'Enabled' },
        LifecycleConfiguration: { Rules: [Match.objectLike({ NoncurrentVersionExpiration: { NoncurrentDays: 30 } })] },
      },
    });
    const refusal = Match.objectLike({ Effect: 'Deny', Condition: { Bool: { 'aws:SecureTransport': 'false' } } });
    template.hasResource('AWS::S3::BucketPolicy', {
      DeletionPolicy: 'RetainExceptOnCreate',
      Properties: { PolicyDocument: { Statement: [refusal] } },
    });
  });

  it('leave no trace in a cluster without them', () => {
    const plain = templateOf({ spec: declared(`${PLAIN}roles: {}\nbuckets:\n`), privateSubnets: true });
    const traces = ['role/everswarm', 'everswarm-roles/', '.sts', '"roles', 'buckets'];
    // The probe is the same document in all clusters.
    assert.deepEqual(
      traces.flatMap((text) => mentioning(plain, text)).filter((id) => !id.startsWith('Documents')),
      [],
    );
  });
});
