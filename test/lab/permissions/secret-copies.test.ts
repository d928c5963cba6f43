import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SecretsManagerClient } from '@aws-sdk/client-secrets-manager';
import { Template } from 'aws-cdk-lib/assertions';
import { AccountRootPrincipal, Role } from 'aws-cdk-lib/aws-iam';
import { enforcePermissions } from '../../../lab/region/permissions/permissions.ts';
import { createSecretsManagerService } from '../../../lab/region/secrets-manager/service.ts';
import { declared, stackOf } from '../../lib/infra/constructs/synth.ts';
import { labRegion } from '../region/support/lab-region.ts';
import { createDeployedWorld } from './deployed-world.ts';
import { secretStoreOf } from './secrets-check.ts';

const spec = declared(`cluster: demo
network: { cidr: 10.42.0.0/16 }
volumes: { backup: { copyTo: us-west-2 } }
groups: { managers: { flavor: swarm-manager, allocation: { logicalIds: [10.42.0.10] } } }
`);

test('an operator writes the copies of secrets, CI only reads them, and no other role does either', async () => {
  const stack = stackOf({ spec });
  stack.swarm.grantOperate(new Role(stack, 'Ada', { assumedBy: new AccountRootPrincipal() }));
  stack.swarm.grantDeploy(new Role(stack, 'Ci', { assumedBy: new AccountRootPrincipal() }));
  const world = await createDeployedWorld();
  const second = labRegion({}, world);
  second.region.register(createSecretsManagerService(second.region.context));
  enforcePermissions(second.region, world.directory);
  const { resources } = await world.provision(Template.fromStack(stack).toJSON(), 'Everswarm-demo');

  const allowed: string[] = [];
  for (const { logicalId, identity } of resources.filter(({ type }) => type === 'AWS::IAM::Role')) {
    const session = { kind: 'function', name: 'somebody', role: identity?.physicalId ?? '' } as const;
    const credentials = world.region.credentials.issue(session, 60_000);
    const secrets = new SecretsManagerClient({ ...second.client, credentials });
    const copies = secretStoreOf({ ...world.clientsOf(session), secrets }).copiesIn('us-west-2');
    const [read, write] = await Promise.allSettled([copies.read('shop'), copies.write('shop', 1, 'text')]);
    if (read.status === 'fulfilled') allowed.push(`${logicalId.slice(0, -8)} reads`);
    if (write.status === 'fulfilled') allowed.push(`${logicalId.slice(0, -8)} writes`);
  }
  assert.deepEqual(allowed.toSorted(), ['Ada reads', 'Ada writes', 'Ci reads']);
});
