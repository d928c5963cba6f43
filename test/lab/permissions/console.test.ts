import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { showCluster } from '../../../lambdas/console/show-cluster.ts';
import { carryOutDashboardOrder } from '../../../lambdas/console-orders/carry-out.ts';
import { readDiskSnapshots } from '../../../lib/aws/ec2/disk-snapshots.ts';
import { createCommandRunner } from '../../../lib/aws/ssm/run-command.ts';
import { observeAddresses } from '../../../lib/controller/observe/addresses.ts';
import { observeBalancer } from '../../../lib/controller/observe/balancer/balancer.ts';
import { observeInfrastructure } from '../../../lib/controller/observe/ec2/infrastructure.ts';
import { probeMachines } from '../../../lib/controller/observe/probe.ts';
import type { DashboardOrder, Viewer } from '../../../lib/operate/dashboard/widget-event.ts';
import type { Operator } from '../../../lib/operate/operator.ts';
import { templateOf } from '../../lib/infra/constructs/synth.ts';
import { createDeployedWorld } from './deployed-world.ts';
import { type FunctionRole, functionOf, type RoleStatement, removePermission, rolesOf, statementsIn } from './roles.ts';
import { everyFlavor, MANY_WORKERS } from './samples.ts';
import { createStoreCheck, type StoreCheck } from './store-check.ts';
import { startTestCluster, type TestCluster } from './test-cluster.ts';

const SPEC = everyFlavor('demo', '10.42', MANY_WORKERS);
const VIEWER: Viewer = { theme: 'light', utcOffset: 0, timeZone: 'UTC' };
/** Methods of the store that each function calls. */
const METHODS = {
  look: ['load', 'status', 'events', 'stackEvents', 'version'],
  orders: ['load', 'status', 'events', 'stackEvents', 'version', 'log', 'wake', 'setPause', 'setOrder', 'setRetry'],
} as const;

const world = await createDeployedWorld();
const deployed = await world.provision(templateOf({ spec: SPEC }).toJSON(), 'Everswarm-demo');
const roles = rolesOf(deployed);
const functions = { look: functionOf(deployed, 'ConsoleLook'), orders: functionOf(deployed, 'ConsoleOrders') };
type Kind = keyof typeof functions;
const KINDS = ['look', 'orders'] as const;

describe("every permission of the dashboard's functions", () => {
  let testCluster: TestCluster;
  let storeCheck: StoreCheck;

  before(async () => {
    testCluster = await startTestCluster(world, roles, 'demo');
    await testCluster.request('Create', SPEC);
    await testCluster.stopController();
    assert.equal(testCluster.failure, undefined);
    storeCheck = await createStoreCheck(world.directory, tableName());
    for (const kind of KINDS) assert.equal(await failureOf(kind), undefined);
  });
  after(() => storeCheck?.stop());

  for (const kind of KINDS) {
    const { role } = functions[kind];
    for (const statement of statementsIn(world.directory, [role]).filter(({ sid }) => !sid.startsWith('Default'))) {
      if (statement.actions.some((action) => action.startsWith('logs:'))) continue;
      for (const action of statement.actions) {
        it(`is needed: ${kind} ${statement.sid}, ${action}`, async () => {
          const restore = removePermission(world.directory, statement, action);
          try {
            assert.notEqual(await failureOf(kind, statement), undefined, `nothing fails without ${action}`);
          } finally {
            restore();
          }
        });
      }
    }
  }

  it('does not let the function that draws the map carry out orders', async () => {
    const failure = await errorOf(orders(operatorOf(functions.look), { order: 'reconcile' }));
    assert.match(failure ?? '', /AccessDenied|not authorized/);
  });

  /** Does everything that the function does. Returns the first error. */
  async function failureOf(kind: Kind, statement?: RoleStatement): Promise<string | undefined> {
    if (statement?.actions[0]?.startsWith('dynamodb:') === true) return await storeFailure(kind);
    const operator = operatorOf(functions[kind]);
    const work = async (): Promise<void> => {
      const html = await showCluster({ operator, viewer: VIEWER, endpoint: 'arn' });
      // The page hides errors of single requests, so check what it shows.
      assert.match(html, /3 of 3 managers/);
      const { agentsOnline, statusChecks } = await operator.observe();
      assert.ok(agentsOnline.seen, 'else machines without an agent are waited for');
      assert.ok(statusChecks !== undefined, 'else dead machines are unknown');
      // The page reads the ages of backups in this way if a service has a disk, and hides a denial.
      await readDiskSnapshots(operator.aws.ec2, 'demo');
      const workers = testCluster.running('workers').map(({ instanceId }) => instanceId);
      const answers = await operator.probe(workers);
      for (const { kind: outcome } of answers.values()) assert.equal(outcome, 'answered');
      if (kind === 'orders') await orders(operator, { order: 'reconcile' });
    };
    return (await errorOf(work())) ?? (statement === undefined ? await storeFailure(kind) : undefined);
  }

  function storeFailure(kind: Kind): Promise<string | undefined> {
    return storeCheck.run(functions[kind], new Set<string>(METHODS[kind]));
  }

  async function orders(operator: Operator, order: DashboardOrder): Promise<void> {
    const before = world.invoked.length;
    await carryOutDashboardOrder(operator, order);
    assert.ok(world.invoked.length > before, 'AccessDenied: the reconciler was not invoked');
  }

  async function errorOf(work: Promise<unknown>): Promise<string | undefined> {
    return await testCluster.untilSettled(
      work.then(
        () => undefined,
        (error: unknown) => String(error),
      ),
    );
  }

  function operatorOf(fn: FunctionRole): Operator {
    const { clock } = world;
    const aws = world.clientsOf({ kind: 'function', ...fn });
    const { ec2, ssm, balancer } = aws;
    const runner = createCommandRunner({ ssm, clock, cluster: 'demo' });
    return {
      cluster: 'demo',
      by: 'console',
      store: testCluster.store,
      clock,
      aws,
      reconcileFunction: roles.reconcile.name,
      run: (order) => runner.run(order),
      observe: () => observeInfrastructure({ ec2, ssm, clock, cluster: 'demo' }),
      observeBalancer: (ingress) => observeBalancer(balancer, 'demo', ingress),
      probe: (instanceIds) => probeMachines({ runner, instanceIds }),
      listAddresses: (instanceIds) => observeAddresses(runner, instanceIds),
    };
  }
});

function tableName(): string {
  const [table] = deployed.resources.filter(({ type }) => type.startsWith('AWS::DynamoDB::'));
  return table?.identity?.physicalId ?? '';
}
