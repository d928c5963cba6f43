import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { Template } from 'aws-cdk-lib/assertions';
import { AccountRootPrincipal, Role } from 'aws-cdk-lib/aws-iam';
import { tagLastUse } from '../../../lib/aws/ec2/tag-disk.ts';
import { locateCluster } from '../../../lib/operate/locate.ts';
import { startPass } from '../../../lib/operate/reconcile-now.ts';
import { readSituation } from '../../../lib/operate/situation.ts';
import { readVolumeFacts } from '../../../lib/services/disks/read-facts.ts';
import { readStepOutput } from '../../../lib/services/swarm/session-steps.ts';
import { stackOf } from '../../lib/infra/constructs/synth.ts';
import { createDeployedWorld } from './deployed-world.ts';
import { pushImage } from './images-check.ts';
import { readContainerLogs } from './logs-check.ts';
import { operatorOf } from './operator-commands.ts';
import { removePermission, rolesOf, statementsIn } from './roles.ts';
import { everyFlavor, MANY_WORKERS } from './samples.ts';
import { readSecrets, secretStoreOf } from './secrets-check.ts';
import { addDisk, BEFORE_RELEASE, snapshotNewDisk } from './service-disks.ts';
import { createStoreCheck, type StoreCheck } from './store-check.ts';
import { refuseOtherSessions, useTerminal } from './terminal-check.ts';
import { startTestCluster, type TestCluster } from './test-cluster.ts';

const SPEC = everyFlavor('demo', '10.42', MANY_WORKERS);

function template(): Readonly<Record<string, unknown>> {
  const stack = stackOf({ spec: SPEC });
  stack.swarm.grantDeploy(new Role(stack, 'CiRole', { assumedBy: new AccountRootPrincipal() }));
  return Template.fromStack(stack).toJSON();
}

const world = await createDeployedWorld();
const deployed = await world.provision(template(), 'Everswarm-demo');
const physical = (type: string, part: string): string =>
  deployed.resources.find((one) => one.type === type && one.logicalId.startsWith(part))?.identity?.physicalId ?? '';
const role = physical('AWS::IAM::Role', 'CiRole');

describe('a role with grantDeploy', () => {
  let testCluster: TestCluster;
  let storeCheck: StoreCheck;

  before(async () => {
    testCluster = await startTestCluster(world, rolesOf(deployed), 'demo');
    await testCluster.request('Create', SPEC);
    await testCluster.stopController();
    assert.equal(testCluster.failure, undefined);
    storeCheck = await createStoreCheck(world.directory, physical('AWS::DynamoDB::Table', 'Swarm'));
  });
  after(() => storeCheck?.stop());

  const session = () => {
    const { reconcile } = rolesOf(deployed);
    return operatorOf({ world, role, store: testCluster.store, reconcile, called: new Set() });
  };
  /** Everything that a session, a build and `everswarm logs` need. A simulated machine answers that it has no Docker. */
  const connected = async (): Promise<void> => {
    const { clients, operator } = session();
    await readContainerLogs(world, clients);
    await pushImage(world, clients);
    await readSecrets(world, clients);
    const entry = await locateCluster(clients.ssm, 'demo');
    assert.deepEqual(await locateCluster(clients.ssm, undefined), entry);
    const { cluster } = await readSituation(operator, { ask: false });
    assert.ok(cluster.observation.agentsOnline.seen && cluster.observation.statusChecks !== undefined);
    const { snapshots } = await readVolumeFacts(operator, new Map());
    if (snapshots instanceof Error) throw snapshots;
    await snapshotNewDisk(world, clients.ec2, BEFORE_RELEASE);
    await tagLastUse(clients.ec2, (await addDisk(world)).id, 'stack=shop');
    assert.ok(await startPass(operator));
    const [manager = ''] = cluster.trustedManagers;
    await useTerminal(world, { role, name: 'ci' }, manager);
    for (const [document, step] of [
      ['session', 'open'],
      ['session-any', 'open-any'],
    ] as const) {
      const order = { document, instanceIds: [manager], deliverySeconds: 10, waitSeconds: 20 };
      const outcomes = await operator.run({ ...order, parameters: { session: '0'.repeat(32), step } });
      const outcome = outcomes.get(manager);
      // With another code, a command would retry for minutes.
      const refusal = { code: 'CommandRefused', message: /simulated machines have no Docker/ };
      assert.throws(() => readStepOutput(manager, outcome), refusal);
    }
  };
  const usesTable = () =>
    storeCheck.run(
      { name: 'ci', role },
      new Set([
        'load',
        'version',
        'status',
        'log',
        'events',
        'stackEvents',
        'inventory',
        'putInventory',
        'foundData',
        'putFoundData',
      ]),
      'demo',
    );

  it('may open a session with a manager, and write to the event log', async () => {
    assert.equal(await testCluster.untilSettled(connected()), undefined);
    assert.equal(await usesTable(), undefined);
  });

  it('may open no shell, and neither use nor end the sessions of others', async () => {
    const [machine] = (await readSituation(session().operator, { ask: false })).cluster.trustedManagers;
    assert.ok(machine !== undefined);
    await testCluster.untilSettled(refuseOtherSessions(world, { role, name: 'ci' }, machine));
  });

  it('may not change the spec, give orders, or write to the event log of another cluster', async () => {
    const write = (method: string, cluster: string) => storeCheck.run({ name: 'ci', role }, new Set([method]), cluster);
    assert.match((await write('commit', 'demo')) ?? '', /AccessDenied/);
    assert.match((await write('setOrder', 'demo')) ?? '', /AccessDenied/);
    assert.match((await write('log', 'other')) ?? '', /AccessDenied/);
    assert.match((await write('setDiskOrder', 'demo')) ?? '', /AccessDenied/);
  });

  it('may not change stored secrets, or read those of another cluster', async () => {
    const { clients } = session();
    await assert.rejects(secretStoreOf(clients).write('shop', 2, 'other'), /AccessDenied/);
    await assert.rejects(secretStoreOf(clients, 'demo-2').read('shop'), /AccessDenied/);
  });

  it('is the only role of the stack that may read stored secrets', async () => {
    const others = deployed.resources.filter(
      ({ type, identity }) => type === 'AWS::IAM::Role' && identity?.physicalId !== role,
    );
    assert.ok(others.length > 6);
    for (const { logicalId, identity } of others) {
      const kind = logicalId.includes('NodeRoles') ? 'instance' : 'function';
      const clients = world.clientsOf({ kind, name: 'i-0a', role: identity?.physicalId ?? '' });
      await assert.rejects(readSecrets(world, clients), /AccessDenied/, logicalId);
    }
  });

  for (const statement of statementsIn(world.directory, [role])) {
    for (const action of statement.actions) {
      it(`needs ${action} on ${statement.resources.join(', ').slice(0, 90)}`, async () => {
        const restore = removePermission(world.directory, statement, action);
        try {
          const connecting = connected().then(
            () => undefined,
            (error: unknown) => String(error),
          );
          const failure = (await testCluster.untilSettled(connecting)) ?? (await usesTable());
          assert.notEqual(failure, undefined, `remove ${action} from lib/infra/constructs/policies/operate-policy.ts`);
        } finally {
          restore();
        }
      });
    }
  }
});
