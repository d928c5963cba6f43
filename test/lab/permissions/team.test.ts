import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as iam from '@aws-sdk/client-iam';
import { Template } from 'aws-cdk-lib/assertions';
import { organisationDenial } from '../../../lab/region/permissions/denial.ts';
import { handleGitHubRequest } from '../../../lib/infra/custom-resources/github/handle-github.ts';
import { declared, stackOf } from '../../lib/infra/constructs/synth.ts';
import { ANSWERS, request } from '../../lib/infra/custom-resources/cluster/requests.ts';
import { createStage } from '../cloudformation/support/stage.ts';
import { createDeployedWorld } from './deployed-world.ts';
import { functionOf } from './roles.ts';

const spec = declared(`cluster: demo
network: { cidr: 10.42.0.0/16 }
ingress: {}
notify: { email: [ops@example.com] }
github: { repository: acme@1/shop@2, branch: release/live, previews: true }
groups: { managers: { flavor: swarm-manager, allocation: { logicalIds: [10.42.0.10] } } }
`);
const ISSUER = 'token.actions.githubusercontent.com';
const Provider = `arn:aws:iam::123456789012:oidc-provider/${ISSUER}`;
const PolicyArn = 'arn:aws:iam::123456789012:policy/everswarm-demo-us-east-1-deploy';

const template = Template.fromStack(stackOf({ spec })).toJSON();
const world = await createDeployedWorld({ alarms: true });
const stack = await world.provision(template, 'Everswarm-demo');

function send(type: 'Create' | 'Delete', client: iam.IAMClient) {
  const event = request(type, { Provider });
  return handleGitHubRequest({ event, clock: world.clock, put: async () => 200, answerHosts: ANSWERS, iam: client });
}

describe('`github` in swarm.yaml', () => {
  it('gives each role one subject, one audience, and only the policy for deploying', () => {
    const roles = world.directory.roles().filter(({ assumeRolePolicy }) => assumeRolePolicy.includes(ISSUER));
    const trusting = (job: string) => ({
      Action: 'sts:AssumeRoleWithWebIdentity',
      Effect: 'Allow',
      Principal: { Federated: Provider },
      Condition: {
        StringEquals: { [`${ISSUER}:aud`]: 'sts.amazonaws.com', [`${ISSUER}:sub`]: `repo:acme@1/shop@2:${job}` },
      },
    });
    assert.deepEqual(
      new Set(roles.map((one) => [...JSON.parse(one.assumeRolePolicy).Statement, ...one.attached, ...one.policies])),
      new Set(['ref:refs/heads/release/live', 'environment:preview'].map((job) => [trusting(job), PolicyArn])),
    );
  });

  it('creates the provider once, also for two clusters at a time, and leaves it to others', async () => {
    const own = world.clientsOf({ kind: 'function', ...functionOf(stack, 'GitHubHandler') }).iam;
    const first = await Promise.all([send('Create', own), send('Create', own)]);
    for (const outcome of [...first, await send('Create', own), await send('Delete', own)]) {
      assert.deepEqual(outcome, { status: 'SUCCESS', data: {} });
    }
    const found = await own.send(new iam.GetOpenIDConnectProviderCommand({ OpenIDConnectProviderArn: Provider }));
    assert.deepEqual(found.ClientIDList, ['sts.amazonaws.com']);
    const other = new iam.CreateOpenIDConnectProviderCommand({ Url: 'https://example.com' });
    await assert.rejects(own.send(other), { name: 'AccessDenied' });
  });

  it("names the remedy if the account's organisation forbids providers", async (t) => {
    t.after(world.region.intercept(({ service, action }) => organisationDenial(service, action)));
    const outcome = await send('Create', world.administrator.iam);
    assert.match(JSON.stringify(outcome), /FAILED.*Remove .*github.* from swarm\.yaml.*advanced features/);
  });

  it("names the command that adds the audience to somebody else's provider", async () => {
    const client = createStage().clients.iam;
    await client.send(new iam.CreateOpenIDConnectProviderCommand({ Url: `https://${ISSUER}`, ClientIDList: ['a'] }));
    assert.match(JSON.stringify(await send('Create', client)), /FAILED.*aws iam add-client-id-to-open-id/);
  });
});

describe('a policy that a person still has', () => {
  it('keeps nothing that costs by the hour', () => {
    const { Resources } = template;
    const kept = new Set(Object.keys(Resources).filter((id) => id.startsWith('SwarmPolicies')));
    for (const id of kept) {
      for (const word of JSON.stringify(Resources[id]).split('"')) if (Object.hasOwn(Resources, word)) kept.add(word);
    }
    const types = [...new Set([...kept].map((id) => Resources[id].Type))].join();
    assert.match(types, /DynamoDB::Table/);
    assert.doesNotMatch(types, /EverswarmDeployment|LoadBalancer|EIP|Volume|Alarm|Dashboard|Events::Rule/);
  });

  it('fails the deletion of the stack, until it is detached', async () => {
    const client = world.administrator.iam;
    await client.send(new iam.CreateUserCommand({ UserName: 'ada' }));
    await client.send(new iam.AttachUserPolicyCommand({ UserName: 'ada', PolicyArn }));
    const failure = await world.remove(stack).catch((error) => error);
    assert.match(String(failure), /Cannot delete a policy attached to entities/);
    await client.send(new iam.DetachUserPolicyCommand({ UserName: 'ada', PolicyArn }));
    await world.remove(failure.remaining);
    assert.equal(world.directory.documentOf(PolicyArn), undefined);
  });
});
