import { promote } from '../../../lab/machines/simulated/swarm/membership.ts';
import { powerCut } from '../../../lab/region/ec2/lifecycle.ts';
import type { Instance } from '../../../lab/region/ec2/model.ts';
import { TAG } from '../../../lib/base/names.ts';
import type { Forgery } from '../adversary/forgeries.ts';
import { addStateVolume } from '../deployment.ts';
import { unrepairedFlaws } from '../flaws.ts';
import type { Violation } from '../invariants.ts';
import type { Overrides } from '../overrides.ts';
import { specOf } from '../spec.ts';
import { calmWeather } from '../weather.ts';
import { createWorld, type World } from '../world.ts';

/** A fixed course of events; only the timing depends on the seed. @returns the broken rules */
export type Scenario = (seed: number, overrides: Overrides) => Promise<readonly Violation[]>;

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;

/**
 * All managers lose their machines and volumes, and somebody deploys new, blank volumes. The controller must not
 * initialise a new Swarm.
 */
export const allVolumesLost: Scenario = (seed, overrides) =>
  runScenario(seed, overrides, async (world) => {
    for (const volume of [...world.region.internals.ec2.volumes]) {
      if (!volume.tags.has(TAG.logicalId)) continue;
      const holder = world.truth.instance(volume.attachment?.instanceId ?? '');
      if (holder !== undefined) await cutPower(world, holder);
      await world.clock.run(() => volume.attachment === undefined, 5 * MINUTE);
      world.region.internals.ec2.volumes.delete(volume.id);
      addStateVolume(world.region, volume.zone, volume.size, volume.tags);
    }
    await world.commit((spec) => spec);
    await run(world, 15 * MINUTE);
  });

/** How often the controller may try a slot whose launches fail, with the planner's backoff and parking. */
const MAX_LAUNCHES_PER_SLOT = 12;

/** All boots fail for 90 minutes, and then succeed again. */
export const bootsFailForHours: Scenario = (seed, overrides) =>
  runScenario(seed, overrides, async (world) => {
    world.weather.bootFails = 1;
    for (const instance of world.truth.live()) {
      if (!instance.tags.has(TAG.logicalId)) void cutPower(world, instance);
    }
    const before = world.invariants.launches;
    await run(world, 90 * MINUTE);
    const slots = world.truth.size('workers');
    const launches = world.invariants.launches - before;
    if (launches > slots * MAX_LAUNCHES_PER_SLOT) {
      world.report('spend-is-bounded', `${launches} launches in 90 min for ${slots} workers whose boots fail`);
    }
    Object.assign(world.weather, calmWeather());
    if (!(await isWholeWithin(world, 8 * HOUR))) world.report('whole-again', world.truth.flaws().join('; '));
  });

/**
 * One worker lies all the time, and the engine of another one dies. The controller must repair the other one.
 * @param lie the forged answers
 */
export function withLyingWorker(lie: Forgery): Scenario {
  return (seed, overrides) =>
    runScenario(seed, overrides, async (world) => {
      const [liar, other] = world.truth.live().filter(({ tags }) => !tags.has(TAG.logicalId));
      if (liar === undefined || other === undefined) throw new Error('The scenario needs two workers.');
      // The controller probes only machines that are some minutes old.
      await run(world, 6 * MINUTE);
      world.adversary.take(liar.id, lie);
      await run(world, 3 * MINUTE);
      world.fleet.faults.killEngine(other.id);
      const healed = () => world.truth.withCache(() => unrepairedFlaws(world.truth)).length === 0;
      if (!(await world.clock.run(() => world.violations.length > 0 || healed(), 6 * MINUTE))) {
        world.report('others-are-healed', unrepairedFlaws(world.truth).join('; '));
      }
    });
}

/**
 * A person promotes a worker, and then a manager leaves the Swarm. Three of four voters work, but only two of them are
 * declared managers. The controller must bring the manager back and demote the worker.
 */
export const promotedWhileManagerLeaves: Scenario = (seed, overrides) =>
  runScenario(seed, overrides, async (world) => {
    const { fleet, truth, clock } = world;
    const [worker] = truth.live().filter(({ tags }) => !tags.has(TAG.logicalId));
    const leader = truth.leader()?.engine;
    const manager = truth.live().find(({ id, tags }) => tags.has(TAG.logicalId) && id !== leader?.instanceId);
    const node = truth.engine(worker?.id ?? '')?.disk.swarm?.nodeId;
    if (leader === undefined || manager === undefined || node === undefined) throw new Error('The Swarm is not whole.');
    void promote(fleet.world, leader, node);
    await clock.run(() => truth.state()?.members.size === 4, MINUTE);
    fleet.faults.leaveSwarm(manager.id);
    if (!(await isWholeWithin(world, 10 * MINUTE))) world.report('whole-again', truth.flaws().join('; '));
  });

/**
 * A worker's engine stops, and another worker restarts its own engine under the hostname of the first one. The controller
 * must still know which node is whose, and keep the node of the stopped engine.
 */
export const workerTakesAnothersHostname: Scenario = (seed, overrides) =>
  runScenario(seed, overrides, async (world) => {
    const { faults } = world.fleet;
    const [impostor, victim] = world.truth.live().filter(({ tags }) => !tags.has(TAG.logicalId));
    if (impostor === undefined || victim === undefined) throw new Error('The scenario needs two workers.');
    // The controller probes only machines that are some minutes old.
    await run(world, 6 * MINUTE);
    faults.killEngine(victim.id);
    faults.killEngine(impostor.id);
    faults.renameMachine(impostor.id, victim.id);
    faults.startEngine(impostor.id);
    await run(world, 6 * MINUTE);
  });

/** Plays a course of events in a whole cluster. */
export async function runScenario(
  seed: number,
  overrides: Overrides,
  play: (world: World) => Promise<void>,
  spec = specOf(3, 2),
): Promise<readonly Violation[]> {
  const world = await createWorld({ seed, overrides, spec });
  if (await isWholeWithin(world, 10 * MINUTE)) await play(world);
  else world.report('whole-from-nothing', world.truth.flaws().join('; '));
  return world.violations;
}

async function cutPower(world: World, instance: Instance): Promise<void> {
  await powerCut(world.region.internals.ec2, instance);
}

/** Lets time pass, up to the first violation. */
export function run(world: World, milliseconds: number): Promise<boolean> {
  return world.clock.run(() => world.violations.length > 0, milliseconds);
}

export async function isWholeWithin(world: World, milliseconds: number): Promise<boolean> {
  const { clock, truth, lambda, violations } = world;
  const settled = () => lambda.running.size === 0 && truth.flaws().length === 0;
  await clock.run(() => violations.length > 0 || settled(), milliseconds);
  return violations.length === 0 && settled();
}
