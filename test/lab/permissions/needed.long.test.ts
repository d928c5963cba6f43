import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { Stack } from '../../../lab/cloudformation/stack/stack.ts';
import type { ClusterSpec } from '../../../lib/spec/spec.ts';
import { templateOf } from '../../lib/infra/constructs/synth.ts';
import { checkAgents } from './agent-check.ts';
import { checkBlockedAccess } from './blocked-access-check.ts';
import { createDeployedWorld, type DeployedWorld } from './deployed-world.ts';
import { createFunctionCheck, type FunctionCheck } from './function-check.ts';
import { checkPulling } from './images-check.ts';
import { type LifecycleResult, runLifecycle } from './lifecycle.ts';
import { checkSending } from './logs-check.ts';
import { checkProtection } from './protection-check.ts';
import { functionOf, type RoleStatement, type Roles, removePermission, rolesOf, statementsIn } from './roles.ts';
import { everyFlavor, MANY_WORKERS } from './samples.ts';
import { createStoreCheck, type StoreCheck } from './store-check.ts';
import { checkVersion } from './version-check.ts';
import { checkZones } from './zones-check.ts';

const SPEC = everyFlavor();
/** Some permissions are needed only with many machines. */
const MANY = everyFlavor('demo', '10.42', MANY_WORKERS);
const TEMPLATE = templateOf({ spec: SPEC }).toJSON();

interface Deployed {
  readonly world: DeployedWorld;
  readonly stack: Stack;
  readonly roles: Roles;
}

async function deployed(template: Readonly<Record<string, unknown>> = TEMPLATE): Promise<Deployed> {
  const world = await createDeployedWorld();
  const stack = await world.provision(template, 'Everswarm-demo');
  return { world, stack, roles: rolesOf(stack) };
}

const { world: world0, stack: stack0, roles: roles0 } = await deployed();
const zones0 = functionOf(stack0, 'NetworkZonesHandler');
const protection0 = functionOf(stack0, 'TableProtectionHandler');
const version0 = functionOf(stack0, 'VersionHandler');
const functions0 = [roles0.reconcile, roles0.deployment, zones0, protection0, version0];
const covered = [...functions0.map(({ role }) => role), ...roles0.machines.values()];
const statements = statementsIn(world0.directory, covered);

/**
 * Removes each statement and each action of the template's roles in turn. The product must fail each time, which proves
 * that it needs every permission.
 */
describe('every permission in the template', () => {
  let whole: LifecycleResult;
  let storeCheck: StoreCheck;
  let functionCheck: FunctionCheck;

  before(async () => {
    // Everything must work with all permissions. Otherwise the failures below would prove nothing.
    whole = await runLifecycle(world0, roles0, SPEC);
    assert.equal(whole.failure, undefined);
    const { world, roles } = await deployed();
    assert.equal((await runLifecycle(world, roles, MANY)).failure, undefined);
    const blocked = await deployed();
    assert.equal(await checkBlockedAccess(blocked.world, blocked.roles, SPEC), undefined);
    storeCheck = await createStoreCheck(world0.directory, tableIn(stack0));
    functionCheck = await createFunctionCheck(world0.permissions, stack0);
    for (const kind of ['reconcile', 'deployment'] as const) {
      assert.equal(await storeCheck.run(roles0[kind], whole.storeMethods[kind]), undefined);
      assert.equal(await functionCheck.run(roles0[kind]), undefined);
    }
    for (const [flavor, role] of roles0.machines) {
      assert.equal((await checkPulling(world0, role)) === undefined, flavor !== 'Vanilla', flavor);
    }
    assert.equal(await functionCheck.run(zones0), undefined);
    assert.equal(await checkZones(world0, zones0), undefined);
    assert.equal(await functionCheck.run(protection0), undefined);
    assert.equal(await checkProtection(world0, protection0, stack0), undefined);
    assert.equal(await functionCheck.run(version0), undefined);
    assert.equal(await checkVersion(world0, version0, stack0), undefined);
  });
  after(async () => {
    await storeCheck?.stop();
    await functionCheck?.stop();
  });

  it('is in a test', (t) => {
    assert.ok(statements.length > 15);
    t.diagnostic(`${statements.length} statements with ${statements.flatMap(({ actions }) => actions).length} actions`);
  });

  it('belongs to a role that this file, console.test.ts or backups.test.ts covers', () => {
    const others = stack0.resources
      .filter(({ type, logicalId }) => type === 'AWS::IAM::Role' && !OTHER_ROLES.test(logicalId))
      .map(({ identity }) => identity?.physicalId ?? '');
    assert.deepEqual(others.toSorted(), covered.toSorted());
  });

  for (const statement of statements) {
    const { role, sid, actions } = statement;
    const where = `${shortened(role)} ${sid}`;
    it(`is needed: ${where}`, async () => {
      assert.notEqual(await without(statement), undefined, `nothing fails without ${where}: ${UNUSED}`);
    });
    if (actions.length === 1) continue;
    for (const action of actions) {
      it(`is needed: ${where}, ${action}`, async () => {
        assert.notEqual(await without(statement, action), undefined, `nothing fails without ${action}: ${UNUSED}`);
      });
    }
  }

  /** Returns what fails without the permission; `undefined` if nothing does. */
  async function without(statement: RoleStatement, action?: string): Promise<string | undefined> {
    const [service = ''] = (action ?? statement.actions[0] ?? '').split(':');
    if (service === 'logs' && [...roles0.machines.values()].includes(statement.role)) {
      return await withoutIn(world0, statement, action, () => checkSending(world0, statement.role));
    }
    if (service === 'ecr' || statement.sid === 'ReadRegistryParameters') {
      return await withoutIn(world0, statement, action, () => checkPulling(world0, statement.role));
    }
    if (statement.role === protection0.role && service !== 'logs') {
      return await withoutIn(world0, statement, action, () => checkProtection(world0, protection0, stack0));
    }
    if (statement.role === version0.role && service !== 'logs') {
      return await withoutIn(world0, statement, action, () => checkVersion(world0, version0, stack0));
    }
    if (action?.includes('BlockPublicAccess')) {
      const { world, roles } = await deployed();
      return await withoutIn(world, statement, action, () => checkBlockedAccess(world, roles, SPEC));
    }
    switch (service) {
      case 'dynamodb':
      case 'logs':
      case 'sqs':
        return await checkWithout(statement, action, service);
      case 'ec2messages':
      case 'ssmmessages':
        return await withoutIn(world0, statement, action, () => checkAgents(world0, statement));
      default: {
        if (statement.role === zones0.role) {
          return await withoutIn(world0, statement, action, () => checkZones(world0, zones0));
        }
        return (await lifecycleWithout(SPEC, statement, action)) ?? (await lifecycleWithout(MANY, statement, action));
      }
    }
  }

  /** Uses a new world each time, because a failed run leaves resources behind. */
  async function lifecycleWithout(spec: ClusterSpec, statement: RoleStatement, action: string | undefined) {
    const { world, roles } = await deployed();
    return await withoutIn(world, statement, action, async () => (await runLifecycle(world, roles, spec)).failure);
  }

  async function checkWithout(statement: RoleStatement, action: string | undefined, service: string) {
    const kind = statement.role === roles0.reconcile.role ? 'reconcile' : 'deployment';
    const user = [zones0, protection0, version0].find(({ role }) => role === statement.role) ?? roles0[kind];
    return await withoutIn(world0, statement, action, () =>
      service === 'dynamodb' ? storeCheck.run(user, whole.storeMethods[kind]) : functionCheck.run(user),
    );
  }
});

/** Roles that console.test.ts and backups.test.ts cover. */
const OTHER_ROLES = /Console(Look|Orders)Role|BackupsRole/;

const UNUSED = 'remove it from lib/infra/constructs, or add a step that needs it to test/lab/permissions/lifecycle.ts';

async function withoutIn<T>(
  { directory }: DeployedWorld,
  statement: RoleStatement,
  action: string | undefined,
  work: () => Promise<T>,
): Promise<T> {
  const restore = removePermission(directory, statement, action);
  try {
    return await work();
  } finally {
    restore();
  }
}

function tableIn({ resources }: Stack): string {
  const table = resources.find(({ type }) => type === 'AWS::DynamoDB::Table');
  assert.ok(table?.identity !== undefined);
  return table.identity.physicalId;
}

/** The part of a role's name that comes from its logical ID. */
function shortened(role: string): string {
  return /-Swarm(\w+)Role/.exec(role)?.[1] ?? role;
}
