import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { routingAlgorithm } from '../../../lab/region/balancer/attributes.ts';
import { ADDRESS_LABELS, TAG } from '../../../lib/base/names.ts';
import { awsError } from '../aws-error.ts';
import type { Carry } from '../clients.ts';
import { isWholeWithin, run, runScenario } from '../planted/scenario.ts';
import { specOf } from '../spec.ts';
import type { World } from '../world.ts';
import { MINUTE, viaLeader } from './story.ts';

const ALGORITHM = 'load_balancing.algorithm.type';

/** The controller's calls to the load balancer, and how AWS treats those about the routing algorithm. */
interface BalancerApi {
  readonly calls: string[];
  trouble?: 'refuses' | 'hangs' | undefined;
}

/** Plays a story in a cluster that has one site. */
async function withSite(seed: number, story: (world: World, api: BalancerApi) => Promise<void>): Promise<void> {
  const api: BalancerApi = { calls: [] };
  const carry =
    (real: Carry): Carry =>
    async (service, name, input, command) => {
      if (service === 'balancer') api.calls.push(name);
      const trouble = JSON.stringify(input).includes(ALGORITHM) ? api.trouble : undefined;
      if (trouble === 'refuses') throw awsError('ValidationError', 400);
      if (trouble === 'hangs') await new Promise(() => {});
      return await real(service, name, input, command);
    };
  const play = async (world: World) => {
    await addSite(world, 'shop');
    api.calls.length = 0;
    await story(world, api);
  };
  assert.deepEqual(await runScenario(seed, { carry }, play, { ...specOf(3, 1), ingress: {} }), []);
}

async function addSite(world: World, name: string): Promise<void> {
  const labels = { [ADDRESS_LABELS.host]: `${name}.example.com` };
  void world.fleet.swarm.createService(viaLeader(world), { name, replicas: 1, labels, ports: [{ target: 80 }] });
  await run(world, 6 * MINUTE);
}

const groupsOf = ({ region }: World) => region.internals.balancer.groups.filter(({ tags }) => tags.has(TAG.cluster));
const algorithmsOf = (world: World) => groupsOf(world).map(({ attributes }) => routingAlgorithm(attributes));
const targetChanges = ({ calls }: BalancerApi) => calls.filter((name) => name.endsWith('Targets'));

/** Cuts a manager off from the other machines. The load balancer and Systems Manager still reach it. */
function isolate(world: World, role: 'leader' | 'follower') {
  const { id, privateIp } =
    world.truth
      .live()
      .find((one) => one.tags.has(TAG.logicalId) && (one.id === viaLeader(world)) === (role === 'leader')) ??
    assert.fail();
  world.fleet.faults.partition([[id]]);
  const isTarget = () =>
    groupsOf(world).some(({ targets }) => targets.some((one) => one.address === privateIp && !one.drainsUntil));
  const untilItLeaves = async () => assert.ok(await world.clock.run(() => !isTarget(), 3 * MINUTE));
  return { id, isTarget, untilItLeaves };
}

describe('a manager without its peers', () => {
  for (const [seed, role] of [
    [1, 'follower'],
    [2, 'leader'],
  ] as const) {
    it(`leaves the load balancer half a minute after the first sighting, and returns once: the ${role}`, () =>
      withSite(seed, async (world, api) => {
        await isolate(world, role).untilItLeaves();
        const [{ listedSince = 0 } = {}] = (await world.store.status())?.known?.isolatedManagers ?? [];
        const delay = world.clock.now() - listedSince;
        assert.ok(delay >= 30_000 && delay < 45_000, `${delay} ms`);
        await run(world, MINUTE);
        world.fleet.faults.restoreNetwork();
        await run(world, 5 * MINUTE);
        assert.deepEqual(targetChanges(api), ['DeregisterTargets', 'RegisterTargets']);
        assert.equal((await world.store.status())?.known?.isolatedManagers, undefined);
      }));
  }

  it('stays through cuts of 25 s, whenever the controller looks', () =>
    withSite(3, async (world, api) => {
      for (let cut = 0; cut < 6; cut++) {
        isolate(world, 'follower');
        await run(world, 25_000);
        world.fleet.faults.restoreNetwork();
        await run(world, 105_000);
      }
      assert.deepEqual(targetChanges(api), []);
    }));

  it('returns without a quorum when the other managers freeze', () =>
    withSite(4, async (world) => {
      const { id, isTarget, untilItLeaves } = isolate(world, 'follower');
      await untilItLeaves();
      for (const other of world.truth.live()) if (other.id !== id) world.fleet.faults.hangMachine(other.id);
      assert.ok(await world.clock.run(isTarget, MINUTE));
      assert.equal(world.truth.leader(), undefined);
    }));
});

describe('the routing algorithm', () => {
  it('of an existing target group changes in place, with few calls', () =>
    withSite(5, async (world, { calls }) => {
      assert.deepEqual(algorithmsOf(world), ['least_outstanding_requests']);
      for (const { attributes } of groupsOf(world)) attributes.delete(ALGORITHM);
      await run(world, 20 * MINUTE);
      assert.deepEqual(algorithmsOf(world), ['least_outstanding_requests']);
      assert.deepEqual(
        calls.filter((name) => !name.startsWith('Describe')),
        ['ModifyTargetGroupAttributes'],
      );
      assert.ok(calls.filter((name) => name === 'DescribeTargetGroupAttributes').length <= 4);
    }));

  it('stays if a person has chosen another one, or a slow start that excludes ours', () =>
    withSite(6, async (world) => {
      await addSite(world, 'blog');
      const [shop, blog] = groupsOf(world).map(({ attributes }) => attributes);
      shop?.set(ALGORITHM, 'weighted_random');
      blog?.set(ALGORITHM, 'round_robin').set('slow_start.duration_seconds', '30');
      await run(world, 12 * MINUTE);
      assert.deepEqual([shop?.get(ALGORITHM), blog?.get(ALGORITHM)], ['weighted_random', 'round_robin']);
    }));

  it('stays while the controller is paused', () =>
    withSite(9, async (world) => {
      await world.store.setPause({ by: 'ada', reason: 'to investigate', at: world.clock.now() });
      for (const { attributes } of groupsOf(world)) attributes.delete(ALGORITHM);
      await run(world, 12 * MINUTE);
      assert.deepEqual(algorithmsOf(world), ['round_robin']);
      await world.store.setPause(undefined);
    }));

  it('holds up no new site and alarms nobody if AWS refuses it, and is set later', () =>
    withSite(7, async (world, api) => {
      api.trouble = 'refuses';
      await addSite(world, 'blog');
      assert.deepEqual(world.addressRules.flaws(), []);
      assert.deepEqual([...(groupsOf(world)[1]?.attributes ?? [])], [['deregistration_delay.timeout_seconds', '70']]);
      const status = await world.store.status();
      assert.deepEqual([status?.whole, status?.held, world.outlets.mails], [true, [], []]);
      api.trouble = undefined;
      await run(world, 11 * MINUTE);
      assert.equal(algorithmsOf(world)[1], 'least_outstanding_requests');
    }));

  it('holds up no repair if AWS does not answer', () =>
    withSite(8, async (world, api) => {
      api.trouble = 'hangs';
      for (const { attributes } of groupsOf(world)) attributes.delete(ALGORITHM);
      assert.ok(await world.clock.run(() => api.calls.includes('ModifyTargetGroupAttributes'), 11 * MINUTE));
      world.fleet.faults.killEngine(viaLeader(world));
      assert.ok(await isWholeWithin(world, 4 * MINUTE));
    }));
});
