import assert from 'node:assert/strict';
import { it } from 'node:test';
import { TAG } from '../../../lib/base/names.ts';
import { serviceAt } from '../answers.ts';
import { addDomain } from '../domain.ts';
import { changedPlan } from '../planted/planted-bug.ts';
import { run, runScenario } from '../planted/scenario.ts';
import { specOf } from '../spec.ts';
import type { World } from '../world.ts';
import { MINUTE, viaLeader } from './story.ts';

const HOST = 'a.example.com';
const PRIVATE = { 'everswarm.private-host': HOST };
const OFFICE = { 'everswarm.allow': '203.0.113.0/24' };
const KEY = { 'everswarm.key': 'a1'.repeat(16) };
const SPEC = { ...specOf(1, 1), ingress: {} };

function create(world: World, name: string, labels: Record<string, string>): void {
  void world.fleet.swarm.createService(viaLeader(world), { name, replicas: 1, labels, ports: [{ target: 80 }] });
}

it('a host that becomes private gives strangers to no wildcard, also during later changes', async () => {
  const play = async (world: World) => {
    const { fleet, region, clock, store, addressRules } = world;
    const { balancer } = region.internals;
    create(world, 'rest', { 'everswarm.host': '*' });
    create(world, 'web', { 'everswarm.host': HOST });
    const secure = await addDomain(region, (await store.load()).committed?.deployment.ingress ?? assert.fail());
    await world.commit((spec) => ({ ...spec, ingress: { domain: 'example.com', certificate: 'arn' } }), secure);
    await run(world, 2 * MINUTE);
    const web = serviceAt(balancer, HOST) ?? assert.fail();
    const strangers = [web] as (string | undefined)[];
    const isSettled = () => {
      const reached = serviceAt(balancer, HOST, false);
      if (strangers.at(-1) !== reached) strangers.push(reached);
      assert.equal(serviceAt(balancer, HOST), web);
      return addressRules.flaws().length === 0;
    };
    const both = { ...OFFICE, 'everswarm.key': 'b2'.repeat(16) };
    for (const labels of [KEY, both, { ...both, 'everswarm.protocol': 'https' }, OFFICE]) {
      void fleet.swarm.changeService(viaLeader(world), 'web', { labels: { ...PRIVATE, ...labels } });
      assert.ok(await clock.run(() => !isSettled(), MINUTE));
      assert.ok(await clock.run(isSettled, 6 * MINUTE), addressRules.flaws().join());
    }
    assert.deepEqual(strangers, [web, undefined]);

    void fleet.swarm.changeService(viaLeader(world), 'web', { labels: { ...PRIVATE, ...OFFICE, 'everswarm.key': '' } });
    await run(world, 2 * MINUTE);
    assert.equal(balancer.rules.filter(({ tags }) => tags.has(TAG.cluster)).length, 1, 'an empty key gives no address');
  };
  assert.deepEqual(await runScenario(1, {}, play, SPEC), []);
});

it('the simulation notices a rule that gets its range only in a second call', async () => {
  const bug = changedPlan((plan) => ({
    ...plan,
    actions: plan.actions.map((action) => {
      if (action.kind !== 'openAddress') return action;
      const { access: _, ...address } = action.address;
      return { ...action, address };
    }),
  }));
  const play = async (world: World) => {
    create(world, 'web', { ...PRIVATE, ...OFFICE });
    await run(world, 2 * MINUTE);
  };
  assert.match(JSON.stringify(await runScenario(1, bug(), play, SPEC)), /private-stays-closed/);
});
