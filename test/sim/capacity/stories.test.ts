import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { withdrawImage } from '../../../lab/region/ec2/images.ts';
import { terminate } from '../../../lab/region/ec2/lifecycle.ts';
import { variants } from '../../support/variants.ts';
import { publishAll, refreshByHand } from '../amis/new-amis.ts';
import { awsError } from '../aws-error.ts';
import { allowOutage } from '../outages/people.ts';
import { typesOf } from '../outages/stories.ts';
import type { Overrides } from '../overrides.ts';
import { isWholeWithin, run, runScenario } from '../planted/scenario.ts';
import { specOf } from '../spec.ts';
import { MINUTE, scenarioOf } from '../stories/story.ts';
import { cut, isWorker, running } from '../victims.ts';
import type { World } from '../world.ts';
import { expectAnotherType, NOT_OFFERED, SOLD_OUT, SPARE, takeCapacity, withFallbackTypes } from './ordeal.ts';
import { CAPACITY_STORIES } from './stories.ts';

const FIRST = 't4g.small';
const ALONE = withFallbackTypes(specOf(1, 0));

async function play(story: (world: World) => Promise<void>, spec = ALONE, overrides: Overrides = {}): Promise<void> {
  const settled = async (world: World) => {
    await run(world, 2 * MINUTE);
    await story(world);
  };
  assert.deepEqual(await runScenario(1, overrides, settled, spec), []);
}

function loseMachines(world: World, victims = running(world)): void {
  takeCapacity(world);
  for (const victim of victims) cut(world, victim);
}

const declare = (world: World, types: string[]) => world.commit((spec) => withFallbackTypes(spec, types));
const liveTypes = ({ truth }: World) => truth.live().map(({ type }) => type);
const lastLaunch = async ({ store }: World) => (await store.load()).records.launches.get('10.42.0.10');

/** Gives `answer` the type of each launch, and the function that sends it. */
function onLaunch(answer: (type: unknown, send: () => Promise<object>) => Promise<object>): Overrides {
  return {
    carry: (real) => (service, name, input, command) => {
      const send = () => real(service, name, input, command);
      return name === 'RunInstances' ? answer(Reflect.get(input, 'InstanceType'), send) : send();
    },
  };
}

describe('EC2 lacks the instance type', () => {
  for (const story of CAPACITY_STORIES)
    it(story.name, async () => assert.deepEqual(await scenarioOf(story)(1, {}), []));

  it('the rule of the campaign fails without a list', async () => {
    const ordeal = (world: World) => {
      takeCapacity(world);
      return expectAnotherType(world);
    };
    await play(ordeal);
    const [violation] = await runScenario(1, {}, ordeal, specOf(1, 0));
    assert.equal(violation?.rule, 'returns-with-another-type');
  });

  it('a launch without an answer is repeated with its type, although the list changes', async () => {
    let isLost = true;
    const asked = new Set<unknown>();
    const losing = onLaunch(async (type, send) => {
      asked.add(type);
      const answer = await send();
      if (type === SPARE && isLost) throw awsError('ECONNRESET', undefined);
      return answer;
    });
    const story = async (world: World) => {
      Object.assign(world.region.settings, { instanceVisibleMilliseconds: 40_000 });
      loseMachines(world, running(world).filter(isWorker));
      await world.clock.run(() => asked.has(SPARE), MINUTE);
      await declare(world, ['r7g.large']);
      await run(world, 30_000);
      isLost = false;
      await run(world, 5 * MINUTE);
      assert.deepEqual([...asked], [FIRST, SOLD_OUT, NOT_OFFERED, SPARE]);
      assert.deepEqual([liveTypes(world), world.truth.flaws()], [[FIRST, SPARE], []]);
    };
    await play(story, withFallbackTypes(specOf(1, 1)), losing);
  });

  it('a forbidden type parks nothing, and the remedy of the message works at once', async () => {
    const forbidding = onLaunch((type, send) =>
      type === SPARE ? Promise.reject(awsError('UnauthorizedOperation', 403)) : send(),
    );
    const story = async (world: World) => {
      loseMachines(world);
      await run(world, 20 * MINUTE);
      const hold = (await world.store.status())?.held.find(({ rule }) => rule === 'backoff');
      assert.match(hold?.reason ?? '', /t4g.small capacity.*m7g.large \(UnauthorizedOperation\); add .* fallbackTypes/);
      await declare(world, [SPARE, 'r7g.large']);
      await run(world, 10_000);
      assert.deepEqual(liveTypes(world), ['r7g.large']);
      assert.equal((await lastLaunch(world))?.failedMachines, 0);
    };
    await play(story, ALONE, forbidding);
  });

  it('the next type follows if EC2 ends a machine that it had accepted', () =>
    play(async (world) => {
      const [old = assert.fail()] = running(world);
      const successor = () => world.truth.live().find((one) => one !== old);
      cut(world, old);
      await world.clock.run(() => successor() !== undefined, MINUTE);
      const reason = { code: 'Server.InsufficientInstanceCapacity', message: 'Insufficient capacity.' };
      terminate(world.region.internals.ec2, successor() ?? assert.fail(), { reason });
      assert.ok(await isWholeWithin(world, 5 * MINUTE));
      assert.deepEqual([typesOf(world), (await lastLaunch(world))?.failures], [[FIRST, FIRST, SOLD_OUT].join(), 0]);
    }));

  it('a paused group whose previous AMI is gone takes the new AMI with a fallback type', () =>
    play(
      async (world) => {
        const newer = publishAll(world);
        await refreshByHand(world, newer);
        for (const group of ['managers', 'workers']) {
          const hash = world.truth.desiredHash(group) ?? assert.fail();
          await world.store.setRolloutPause(group, { hash, by: 'a person', reason: 'a test', at: world.clock.now() });
        }
        for (const former of newer.keys()) withdrawImage(world.region.internals.ec2, former);
        loseMachines(world, running(world).filter(isWorker));
        await run(world, 4 * MINUTE);
        assert.deepEqual(liveTypes(world), [FIRST, SPARE]);
      },
      withFallbackTypes(specOf(1, 1)),
    ));

  it('machines of a fallback type whose boots fail still park their slot', () =>
    play(async (world) => {
      world.weather.bootFails = 1;
      loseMachines(world);
      await run(world, 45 * MINUTE);
      assert.ok((await world.store.status())?.held.some(({ rule }) => rule === 'parked'));
      assert.equal(world.truth.instances().filter(({ type }) => type === SPARE).length, 8);
      assert.equal((await lastLaunch(world))?.failedMachines, 7);
    }));

  for (const [managers, workers] of [[1, 0], ...variants([3, 1] as const)] as const) {
    it(`a refresh of ${managers + workers} takes a fallback type, and only the next one returns`, async () => {
      const refresh = async (world: World, type: string) => {
        const newer = publishAll(world);
        await refreshByHand(world, newer);
        assert.ok(await isWholeWithin(world, 40 * MINUTE), world.truth.flaws().join('; '));
        assert.deepEqual(new Set(liveTypes(world)), new Set([type]));
        assert.ok(world.truth.live().every(({ imageId }) => !newer.has(imageId)));
      };
      const story = async (world: World) => {
        if (managers === 1) await allowOutage(world, 'any');
        takeCapacity(world);
        await refresh(world, SPARE);
        const before = world.truth.live();
        world.region.ec2.setSoldOut(FIRST, false);
        await declare(world, ['r7g.large']);
        await run(world, 8 * MINUTE);
        assert.deepEqual(world.truth.live(), before);
        await refresh(world, FIRST);
      };
      await play(story, withFallbackTypes(specOf(managers, workers)), { checksServices: true });
    });
  }
});
