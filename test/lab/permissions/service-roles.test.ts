import assert from 'node:assert/strict';
import { before, describe, it } from 'node:test';
import { CreateRoleCommand } from '@aws-sdk/client-iam';
import { DeleteBucketCommand, HeadObjectCommand, PutObjectCommand, S3Client } from '@aws-sdk/client-s3';
import { GetSecretValueCommand, SecretsManagerClient } from '@aws-sdk/client-secrets-manager';
import { AssumeRoleCommand, type AssumeRoleRequest, STSClient } from '@aws-sdk/client-sts';
import { Template } from 'aws-cdk-lib/assertions';
import { Role, ServicePrincipal } from 'aws-cdk-lib/aws-iam';
import type { Stack } from '../../../lab/cloudformation/stack/stack.ts';
import { roleTokenName } from '../../../lib/base/names.ts';
import { parseSpec } from '../../../lib/spec/parse.ts';
import { stackOf } from '../../lib/infra/constructs/synth.ts';
import { createDeployedWorld, type DeployedWorld } from './deployed-world.ts';
import { rolesOf } from './roles.ts';

const SPEC = `
cluster: demo
network: { cidr: 10.42.0.0/16 }
groups:
  managers: { flavor: swarm-manager, allocation: { logicalIds: [10.42.0.10] } }
buckets: { uploads: {} }
roles:
  shop: { buckets: [uploads] }
  reader: { policies: ['arn:aws:iam::aws:policy/AmazonS3ReadOnlyAccess'] }
`;
const OPERATOR = { accessKeyId: 'A', secretAccessKey: 'A' };
const DENIED = { name: 'AccessDenied' };
type Credentials = typeof OPERATOR;

describe("the roles of services, under IAM's rules", () => {
  let world: DeployedWorld;
  let stack: Stack;
  let machine: Credentials;
  let Bucket: string;

  const options = (credentials: Credentials) => {
    return { region: 'us-east-1', requestHandler: world.region.requestHandler(), maxAttempts: 1, credentials };
  };
  const s3 = (credentials: Credentials) => new S3Client({ ...options(credentials), forcePathStyle: true });
  const physical = (type: string, part: string) =>
    stack.resources.find((one) => one.type === type && one.logicalId.includes(part))?.identity?.physicalId ?? '';
  const arnOf = (role: string) => world.directory.role(physical('AWS::IAM::Role', `Role${role}`)).arn;
  const write = (credentials: Credentials) =>
    s3(credentials).send(new PutObjectCommand({ Bucket, Key: 'a', Body: 'b' }));

  async function tokenOf(role: string, reader = OPERATOR): Promise<string | undefined> {
    const command = new GetSecretValueCommand({ SecretId: roleTokenName('demo', role) });
    return (await new SecretsManagerClient(options(reader)).send(command)).SecretString;
  }

  async function assume(caller: Credentials, role: string, change: Partial<AssumeRoleRequest> = {}) {
    const input = { RoleArn: arnOf(role), RoleSessionName: 'i-0a', ExternalId: await tokenOf(role), ...change };
    const { Credentials: given } = await new STSClient(options(caller)).send(new AssumeRoleCommand(input));
    return { accessKeyId: given?.AccessKeyId ?? '', secretAccessKey: given?.SecretAccessKey ?? '' };
  }

  before(async () => {
    world = await createDeployedWorld();
    const app = stackOf({ spec: parseSpec(SPEC) });
    app.swarm.grantDeploy(new Role(app, 'Pipeline', { assumedBy: new ServicePrincipal('codebuild.amazonaws.com') }));
    stack = await world.provision(Template.fromStack(app).toJSON(), 'Everswarm-demo');
    const [role] = rolesOf(stack).machines.values();
    machine = world.region.credentials.issue({ kind: 'instance', name: 'i-0a', role }, 86_400_000);
    Bucket = physical('AWS::S3::Bucket', 'uploads');
  });

  it('give a machine with the token the rights of that role, and no others', async () => {
    const [shop, reader] = [await assume(machine, 'shop'), await assume(machine, 'reader')];
    await write(shop);
    const { ETag } = await s3(reader).send(new HeadObjectCommand({ Bucket, Key: 'a' }));
    assert.match(ETag ?? '', /^"92eb5ffe/);
    for (const other of [reader, machine]) await assert.rejects(write(other), DENIED);
    await assert.rejects(s3(shop).send(new DeleteBucketCommand({ Bucket })), DENIED);
  });

  it("deny a machine without the token, which it can't read", async () => {
    for (const ExternalId of [undefined, await tokenOf('reader')])
      await assert.rejects(assume(machine, 'shop', { ExternalId }), DENIED);
    await assert.rejects(tokenOf('shop', machine), { name: 'AccessDeniedException' });
  });

  it('have tokens that `grantDeploy` reads, and the controller does not', async () => {
    const { credentials } = world.region;
    const role = physical('AWS::IAM::Role', 'Pipeline');
    assert.equal(
      await tokenOf('shop', credentials.issue({ kind: 'function', name: 'ci', role }, 60_000)),
      await tokenOf('shop'),
    );
    const controller = credentials.issue({ kind: 'function', ...rolesOf(stack).reconcile }, 60_000);
    await assert.rejects(tokenOf('shop', controller), { name: 'AccessDeniedException' });
  });

  it('deny all others, also with the token', async () => {
    const controller = world.region.credentials.issue({ kind: 'function', ...rolesOf(stack).reconcile }, 60_000);
    for (const caller of [controller, OPERATOR, await assume(machine, 'reader')])
      await assert.rejects(assume(caller, 'shop'), DENIED);
  });

  it("deny an administrator's role with the token, and trust a machine's role that was created again", async () => {
    const { directory, region } = world;
    const [name = ''] = rolesOf(stack).machines.values();
    const former = directory.role(name);
    const other = directory.createRole({ ...former, name: `${name}2` });
    other.attached.add('arn:aws:iam::aws:policy/AdministratorAccess');
    const stranger = region.credentials.issue({ kind: 'instance', name: 'i-0a', role: other.name }, 60_000);
    await assert.rejects(assume(stranger, 'shop'), DENIED);

    other.assumeRolePolicy = JSON.stringify({ Statement: [{ Principal: { AWS: former.arn } }] });
    const [policies, profiles] = [[...former.policies], directory.profiles().filter(({ role }) => role === former)];
    former.policies.clear();
    for (const profile of profiles) profile.role = undefined;
    directory.deleteRole(name);
    const again = directory.createRole(former);
    for (const policy of policies) again.policies.set(...policy);
    for (const profile of profiles) profile.role = again;
    assert.ok(other.assumeRolePolicy.includes(former.id), 'IAM binds a principal to its id');
    await assume(machine, 'shop');
  });

  it("lead neither to the machine's role nor to a role below another path", async () => {
    const own = [...rolesOf(stack).machines.values()].map((name) => world.directory.role(name).arn);
    for (const RoleArn of [...own, arnOf('shop').replace('/everswarm/demo/', '/')])
      await assert.rejects(assume(machine, 'shop', { RoleArn }), DENIED);
  });

  it('trust the account only for a caller whose own policy allows it', async () => {
    // As in the CDK's bootstrap stack.
    const Condition = { Null: { 'sts:ExternalId': 'true' } };
    const Statement = [{ Effect: 'Allow', Action: 'sts:AssumeRole', Principal: { AWS: '123456789012' }, Condition }];
    const input = { RoleName: 'deploy', AssumeRolePolicyDocument: JSON.stringify({ Statement }) };
    const RoleArn = (await world.administrator.iam.send(new CreateRoleCommand(input))).Role?.Arn;
    await assume(OPERATOR, 'shop', { RoleArn, ExternalId: undefined });
    await assert.rejects(assume(machine, 'shop', { RoleArn, ExternalId: undefined }), DENIED);
  });

  it('last up to six hours', async () => {
    for (const DurationSeconds of [899, 21_601])
      await assert.rejects(assume(machine, 'shop', { DurationSeconds }), { name: 'ValidationError' });
    const shop = await assume(machine, 'shop', { DurationSeconds: 21_600 });
    await world.untilSettled(world.clock.sleep(21_000_000));
    await write(shop);
    await world.untilSettled(world.clock.sleep(600_000));
    await assert.rejects(write(shop), { name: 'ExpiredToken' });
  });

  it('leave their bucket and no token after the stack is deleted', async () => {
    await world.remove(stack);
    await s3(OPERATOR).send(new HeadObjectCommand({ Bucket, Key: 'a' }));
    await assert.rejects(tokenOf('shop'), { name: 'ResourceNotFoundException' });
  });
});
