import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { ServiceAddress } from '../../../lib/cluster/addresses/service-address.ts';
import type { RouteSeen } from '../../../lib/cluster/seen/balancer-seen.ts';
import { usesRoundRobin } from '../../../lib/controller/act/balancer/target-groups.ts';
import { performAction } from '../../../lib/controller/act/perform.ts';
import { observeBalancer } from '../../../lib/controller/observe/balancer/balancer.ts';
import type { Action } from '../../../lib/controller/plan/action.ts';
import { actor } from '../../lib/controller/act/actor.ts';
import { templateOf } from '../../lib/infra/constructs/synth.ts';
import { createDeployedWorld } from './deployed-world.ts';
import { ingressOf } from './ingress-of.ts';
import { removePermission, rolesOf, statementsIn } from './roles.ts';
import { everyFlavor } from './samples.ts';

const SPEC = { ...everyFlavor(), ingress: {} };
const MANAGER = '10.42.0.10';

const world = await createDeployedWorld();
const stack = await world.provision(templateOf({ spec: SPEC }).toJSON(), 'Everswarm-demo');
const { reconcile } = rolesOf(stack);
const ingress = await ingressOf(world);

describe('every permission of the controller for the load balancer', () => {
  const statements = statementsIn(world.directory, [reconcile.role]).filter(
    ({ sid, actions }) =>
      sid === 'ReadTargetNetwork' || actions.some((action) => action.startsWith('elasticloadbalancing:')),
  );

  it('is enough', async () => {
    assert.ok(statements.length > 4);
    assert.equal(await lifeOfAnAddress(), undefined);
  });

  for (const statement of statements) {
    for (const action of statement.actions) {
      it(`is needed: ${statement.sid}, ${action}`, async () => {
        const restore = removePermission(world.directory, statement, action);
        try {
          assert.match((await lifeOfAnAddress()) ?? '', /AccessDenied/, `nothing fails without ${action}`);
        } finally {
          restore();
        }
        // Removes what is left.
        assert.equal(await lifeOfAnAddress(), undefined);
      });
    }
  }
});

/** Opens an address, changes it in all ways, and closes it. Returns the first error. */
async function lifeOfAnAddress(): Promise<string | undefined> {
  const { balancer } = world.clientsOf({ kind: 'function', ...reconcile });
  const context = await (await actor()).context();
  const committed = { ...context.committed, deployment: { ...context.committed.deployment, ingress } };
  const address: ServiceAddress = {
    serviceId: 'web',
    service: 'web',
    hosts: [],
    path: '',
    port: 30_000,
    healthPath: '/',
    protocol: 'http',
  };
  const targets = [{ address: MANAGER, port: 30_000 }];
  let seen: RouteSeen | undefined;
  const own = () => [{ targetGroupArn: seen?.targetGroupArn ?? '', port: 30_000 }];
  const rule = () => ({ ruleArn: seen?.rule?.arn ?? '', priority: 9 });
  const steps: readonly (() => Action)[] = [
    () => ({ kind: 'openAddress', reason: '', address, priority: 8, seen, targets }),
    () => ({
      kind: 'openAddress',
      reason: '',
      address: { ...address, path: '/a', healthPath: '/b' },
      priority: 8,
      seen,
      targets,
    }),
    () => ({ kind: 'deregisterManager', reason: '', logicalId: MANAGER, targets: own() }),
    () => ({ kind: 'registerManager', reason: '', logicalId: MANAGER, targets: own() }),
    () => ({ kind: 'orderAddresses', reason: '', priorities: [rule()] }),
    () => ({ kind: 'closeAddress', reason: '', service: 'web', seen: seen ?? assert.fail() }),
  ];
  for (const step of steps) {
    const balancerSeen = await observeBalancer(balancer, SPEC.cluster, ingress);
    if (!balancerSeen.seen) return balancerSeen.reason;
    [seen] = balancerSeen.value.routes;
    const algorithmProblem = seen && (await usesRoundRobin(balancer, seen.targetGroupArn).catch(String));
    if (typeof algorithmProblem === 'string') return algorithmProblem;
    const outcome = await performAction(step(), { ...context, committed, balancer });
    if (!outcome.ok) return `${outcome.code}: ${outcome.message}`;
  }
  return undefined;
}
