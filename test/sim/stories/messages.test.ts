import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ADDRESS_LABELS } from '../../../lib/base/names.ts';
import { listServiceTroubles } from '../../../lib/cluster/services/troubles.ts';
import { expectMessages } from '../crashes.ts';
import type { Overrides } from '../overrides.ts';
import { isWholeWithin, type Scenario } from '../planted/scenario.ts';
import { specOf, withWorkers } from '../spec.ts';
import { DOWN_AND_BACK, deploysAgainAndAgain, flaps, listFails, messageStory, staysDown } from './messages.ts';
import { MINUTE, viaLeader } from './story.ts';

const WEB = { name: 'web', replicas: 1 };
/** It lacks a task while the worker is drained. */
const ON_EACH = { name: 'web', replicas: 2, maxPerNode: 1 };
const holds = async (story: Scenario, overrides: Overrides = {}) => assert.deepEqual(await story(1, overrides), []);

describe('people hear of services', () => {
  it('once down and once back, although the service flaps', () => holds(flaps));
  it('nothing while no manager lists them', () => holds(listFails));
  it('only one message while a service stays down', () => holds(staysDown));
  it('within ten minutes, although deployments never end', () => holds(deploysAgainAndAgain));

  it('nothing of three short troubles within a quarter of an hour', () =>
    holds(
      messageStory([], async (shop) => {
        await shop.create(WEB);
        for (const minutes of [5.5, 7, 5]) {
          shop.crash('web', 5_000);
          await shop.wait(0.25);
          shop.fix('web');
          await shop.wait(minutes);
        }
      }),
    ));

  it('nothing of a short lack of tasks that follows a short crash loop', () =>
    holds(
      messageStory([], async (shop) => {
        await shop.create(ON_EACH);
        await shop.untilSecond(35);
        shop.crash('web', 1_000);
        await shop.wait(0.25);
        shop.fix('web');
        await shop.wait(1);
        await shop.drainFor(1.25);
        await shop.wait(4);
      }),
    ));

  it('only of the service that is down, although two checks have hit two short troubles of another', () =>
    holds(
      messageStory(['Service Down: api'], async (shop) => {
        await shop.create(ON_EACH, { name: 'api', replicas: 1 });
        await shop.untilSecond(10);
        shop.crash('api', 0);
        await shop.wait(1);
        for (let times = 0; times < 2; times += 1) {
          await shop.untilSecond(55);
          await shop.drainFor(0.25);
        }
        await shop.wait(2);
      }),
    ));

  it('once of fifty that crash within a minute, and then of another one', () => {
    const names = Array.from({ length: 50 }, (_, index) => `s${index + 10}`);
    const story = messageStory([`Service Down: ${names.join(' ')}`, 'Service Down: web'], async (shop) => {
      await shop.create(WEB, ...names.map((name) => ({ name, replicas: 1 })));
      for (const [index, name] of names.entries()) {
        shop.crash(name, 30_000);
        if (index % 5 === 4) await shop.wait(1 / 12);
      }
      await shop.wait(3);
      shop.crash('web');
      await shop.wait(4);
    });
    return holds(story);
  });

  it('while the controller is paused, and until the service is removed; the cluster stays whole', () =>
    holds(
      messageStory(DOWN_AND_BACK, async (shop) => {
        const { store, clock, fleet } = shop.world;
        await shop.create(WEB);
        shop.crash('web');
        await store.setPause({ by: 'ada', reason: 'a test', at: clock.now() });
        await shop.wait(5);
        await store.setPause(undefined);
        await shop.wait(1.5);
        assert.equal((await store.status())?.whole, true);
        assert.equal(listServiceTroubles(await store.load())[0]?.next, 'everswarm logs web');
        void fleet.swarm.removeService(viaLeader(shop.world), 'web');
        await shop.wait(5);
        assert.match((await store.events(1))[0]?.reason ?? '', /^it was removed, after \d/);
      }),
    ));

  it('once, although the answer to each write of a verdict gets lost', () => {
    const store: Overrides['store'] = (real) => ({
      ...real,
      putWatch: (...verdict) => real.putWatch(...verdict).then(() => Promise.reject(new Error('ECONNRESET'))),
    });
    return holds(flaps, { store });
  });

  it('of addresses without a healthy target, also of more than a pass reads', () => {
    const names = Array.from({ length: 45 }, (_, index) => `s${index + 10}`);
    let hangs = false;
    const carry: Overrides['carry'] =
      (real) =>
      async (...call) => {
        const answer = await real(...call);
        return hangs && 'TargetHealthDescriptions' in Object(answer)
          ? JSON.parse(JSON.stringify(answer).replaceAll('"healthy"', '"unhealthy"'))
          : answer;
      };
    const story = messageStory(
      ['Down', 'Back'].map((word) => `Service ${word}: ${names.join(' ')}`),
      async (shop) => {
        const labelsOf = (name: string) => ({ [ADDRESS_LABELS.host]: `${name}.example.com` });
        await shop.create(
          ...names.map((name) => ({ name, replicas: 1, labels: labelsOf(name), ports: [{ target: 80 }] })),
        );
        hangs = true;
        await shop.wait(4);
        assert.equal(listServiceTroubles(await shop.world.store.load())[0]?.kind, 'address');
        hangs = false;
        await shop.wait(5);
      },
      { spec: { ...specOf(1, 1), ingress: {} }, carry },
    );
    return holds(story);
  });

  it('or a rule breaks: a controller that gets answers has no excuse for not checking', async () => {
    const story = messageStory([], async (shop) => {
      await shop.create(WEB);
      void expectMessages(shop.world, new AbortController().signal);
      shop.crash('web');
      await shop.waitBlind(6);
    });
    const [first] = await story(1, { dependencies: (real) => ({ ...real, watch: undefined }) });
    assert.equal(first?.rule, 'no-missed-message');
  });

  it('and no repair waits for a list that never comes', () => {
    const story = messageStory([], async ({ world }) => {
      isAsked = false;
      assert.ok(await world.clock.run(() => isAsked, 2 * MINUTE));
      const { launches } = world.invariants;
      await world.commit((spec) => withWorkers(spec, 2));
      assert.ok(await world.clock.run(() => world.invariants.launches > launches, 5_000));
      assert.ok(await isWholeWithin(world, 5 * MINUTE));
    });
    let isAsked = false;
    const watch: Overrides['watch'] = (real) => ({
      ...real,
      list() {
        isAsked = true;
        return new Promise(() => {});
      },
    });
    return holds(story, { watch });
  });
});
