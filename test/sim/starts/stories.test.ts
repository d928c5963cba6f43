import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { BrokenStarts } from '../../../lab/machines/simulated/swarm/start-faults.ts';
import { withGroup } from '../changes.ts';
import { isWholeWithin, run, runScenario } from '../planted/scenario.ts';
import { specOf } from '../spec.ts';
import { MINUTE, viaLeader } from '../stories/story.ts';
import { cut } from '../victims.ts';
import type { World } from '../world.ts';
import { breakStarts, deployEverywhere, expectRepairOrMessage, isHalfDead, takers } from './ordeal.ts';

const FOREVER: BrokenStarts = { cause: 'runtime', lasts: 'forever' };
const CURABLE: BrokenStarts = { cause: 'runtime', lasts: 'until-restart' };
const REMEDIES = ['drainNodes', 'restartEngine', 'rebootMachine', 'terminate'];

async function story(play: (world: World) => Promise<void>, spec = specOf(3, 2)): Promise<void> {
  assert.deepEqual(await runScenario(1, { checksServices: true }, play, spec), []);
}

const workers = ({ truth }: World) => truth.sizedGroup('workers').map(({ id }) => id);
const worker = (world: World) => workers(world)[0] ?? assert.fail();
const messages = ({ outlets }: World) => outlets.mailed.join('\n');

async function remedies({ store }: World): Promise<readonly string[]> {
  const events = (await store.events(1_000)).toSorted((a, b) => a.at - b.at);
  return events.map(({ name }) => name).filter((name) => REMEDIES.includes(name));
}

async function strike(world: World, ids: readonly string[], fault: BrokenStarts): Promise<void> {
  for (const id of ids) breakStarts(world, id, fault);
  await deployEverywhere(world, `api-${world.now().toFixed()}`);
}

/** @returns the seconds that it took */
async function repaired(world: World, ids: readonly string[], minutes: number): Promise<number> {
  const began = world.now();
  const isOver = await world.clock.run(() => !ids.some((id) => isHalfDead(world, id)), minutes * MINUTE);
  assert.ok(isOver, JSON.stringify((await world.store.status())?.held));
  return Math.round((world.now() - began) / 1000);
}

describe('a machine on which tasks cannot start', () => {
  const LADDER = ['drainNodes', 'restartEngine', 'drainNodes', 'rebootMachine', 'drainNodes', 'terminate'];
  for (const [index, lasts] of (['until-restart', 'until-reboot', 'forever'] as const).entries()) {
    it(`gets the gentlest remedy that works: ${lasts}`, (test) =>
      story(async (world) => {
        const id = worker(world);
        await strike(world, [id], { cause: 'vxlan', lasts });
        test.diagnostic(`repaired after ${await repaired(world, [id], 12)} s`);
        await run(world, 8 * MINUTE);
        assert.deepEqual(await remedies(world), LADDER.slice(0, 2 * index + 2));
        assert.deepEqual(world.truth.flaws(), []);
        assert.deepEqual((await world.store.status())?.held, []);
      }));
  }

  it('is replaced without a loss of the quorum, if all managers fail alike', () =>
    story(
      async (world) => {
        const ids = takers(world);
        await strike(world, ids, FOREVER);
        await repaired(world, ids, 45);
        assert.ok(await isWholeWithin(world, 10 * MINUTE));
      },
      specOf(3, 0),
    ));

  it('is only named if it passes its trial', (test) =>
    story(async (world) => {
      await strike(world, [worker(world)], { cause: 'hidden', lasts: 'forever' });
      test.diagnostic(`named after ${Math.round((await expectRepairOrMessage(world, worker(world))) / 1000)} s`);
      assert.deepEqual(await remedies(world), []);
      assert.equal((await world.store.status())?.whole, true);
    }));

  it('is only named if it has local data', () =>
    story(async (world) => {
      const mounts = [{ volume: 'data', hasDevice: false }];
      void world.fleet.swarm.createService(viaLeader(world), { name: 'db', replicas: takers(world).length, mounts });
      await run(world, MINUTE);
      await strike(world, [worker(world)], CURABLE);
      await run(world, 10 * MINUTE);
      assert.deepEqual(await remedies(world), []);
      assert.match(messages(world), /the volume data of db is only on .*aws ec2 reboot-instances/);
    }));

  it('is the only manager, and restarts only when no service works on it', () =>
    story(
      async (world) => {
        const id = viaLeader(world);
        await deployEverywhere(world, 'web');
        await run(world, MINUTE);
        await strike(world, [id], CURABLE);
        await run(world, 10 * MINUTE);
        assert.deepEqual(await remedies(world), []);
        assert.match(messages(world), new RegExp(`the container can't start on ${id}`));
        assert.match(messages(world), /only manager, and services work on it/);
        void world.fleet.swarm.removeService(id, 'web');
        await repaired(world, [id], 4);
      },
      specOf(1, 0),
    ));

  it('waits in a wave', () =>
    story(
      async (world) => {
        await strike(world, workers(world), CURABLE);
        await run(world, 10 * MINUTE);
        assert.deepEqual(await remedies(world), []);
        assert.match(messages(world), /too many machines fail at once/);
        await repaired(world, workers(world), 10);
      },
      specOf(1, 3),
    ));

  it('is not replaced again if the new machine fails too', () =>
    story(
      async (world) => {
        await strike(world, workers(world), FOREVER);
        await repaired(world, workers(world), 12);
        await run(world, 3 * MINUTE);
        await strike(world, workers(world), FOREVER);
        await run(world, 30 * MINUTE);
        assert.deepEqual(await remedies(world), [...LADDER, ...LADDER.slice(0, 4)]);
        assert.match((await world.store.status())?.held[0]?.reason ?? '', /a new machine has not helped/);
      },
      specOf(1, 1),
    ));

  it('is only named if it answers no trial, and holds no other repair', () =>
    story(async (world) => {
      const [silent = '', other = ''] = workers(world);
      world.fleet.faults.agentOffline(silent);
      await strike(world, [silent, other], CURABLE);
      await repaired(world, [other], 5);
      await expectRepairOrMessage(world, silent);
      assert.deepEqual(await remedies(world), LADDER.slice(0, 2));
    }));

  it('holds no other repair by failing every trial', () =>
    story(async (world) => {
      const [liar = '', other = ''] = workers(world);
      await strike(world, [liar], FOREVER);
      await run(world, MINUTE);
      await strike(world, [other], CURABLE);
      await repaired(world, [other], 5);
      cut(world, world.truth.instance(other) ?? assert.fail());
      await run(world, 2 * MINUTE);
      assert.ok(takers(world).some((id) => workers(world).includes(id) && id !== liar && id !== other));
    }));
});

describe('a machine whose Docker hangs while its tasks seem to run', () => {
  const HANG: BrokenStarts = { cause: 'hang', lasts: 'until-restart' };

  /** No task starts after the fault, so only the monitor can notice the fault. */
  async function strikeAtRest(world: World, id: string, fault: BrokenStarts): Promise<void> {
    await deployEverywhere(world, 'web');
    await run(world, 2 * MINUTE);
    breakStarts(world, id, fault);
  }

  for (const [role, choose] of [
    ['worker', worker],
    ['leader', viaLeader],
  ] as const) {
    it(`gets a restart if it is the ${role}`, () =>
      story(async (world) => {
        const id = choose(world);
        await strikeAtRest(world, id, HANG);
        await repaired(world, [id], 8);
        assert.ok(await isWholeWithin(world, 5 * MINUTE));
        assert.deepEqual(await remedies(world), ['drainNodes', 'restartEngine']);
      }));
  }

  it('waits while the quorum needs it, and a message names it', () =>
    story(
      async (world) => {
        const id = viaLeader(world);
        world.fleet.faults.agentOffline(takers(world).find((other) => other !== id) ?? assert.fail());
        await strikeAtRest(world, id, HANG);
        await run(world, 10 * MINUTE);
        assert.deepEqual(await remedies(world), []);
        assert.match(messages(world), new RegExp(`Docker hangs on ${id}.*another machine is unhealthy`));
      },
      specOf(3, 0),
    ));

  it('gets a restart although a service can run nowhere else', () =>
    story(
      async (world) => {
        await strikeAtRest(world, worker(world), HANG);
        await repaired(world, workers(world), 8);
      },
      withGroup(specOf(1, 1), 'managers', { workloads: false }),
    ));

  it('is only named if it is overloaded', () =>
    story(async (world) => {
      await strikeAtRest(world, worker(world), { cause: 'overload', lasts: 'forever' });
      await run(world, 15 * MINUTE);
      assert.deepEqual(await remedies(world), []);
      assert.match(messages(world), new RegExp(`Docker does not answer in time on ${worker(world)}`));
    }));
});

it('ten bad releases and the outage of a registry restart nothing', () =>
  story(
    async (world) => {
      const {
        swarm,
        world: { startFaults },
      } = world.fleet;
      await deployEverywhere(world, 'api');
      await run(world, MINUTE);
      startFaults.services.set('api', () => true);
      for (let release = 0; release < 10; release++) {
        void swarm.redeployService(viaLeader(world), 'api', {});
        await run(world, MINUTE);
      }
      startFaults.services.set('api', (id) => id === worker(world));
      await run(world, 5 * MINUTE);
      assert.ok((await world.store.load()).records.watch?.machines?.some(({ triedAt }) => triedAt !== undefined));
      assert.deepEqual(await remedies(world), []);
    },
    specOf(1, 2),
  ));
