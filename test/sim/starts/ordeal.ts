import { SwarmError } from '../../../lab/machines/simulated/swarm/errors.ts';
import { type BrokenStarts, machineFaultOf } from '../../../lab/machines/simulated/swarm/start-faults.ts';
import type { Dice } from '../dice.ts';
import { run } from '../planted/scenario.ts';
import { MINUTE, viaLeader } from '../stories/story.ts';
import type { World } from '../world.ts';

/** The time limit of guarantee 39. */
const LIMIT = 10 * MINUTE;
const STREAMS = { early: 391, late: 392 };

export function hasStartFaults(seed: number): boolean {
  return seed % 8 === 2;
}

function drawFault(dice: Dice): BrokenStarts {
  return {
    cause: dice.pick(['runtime', 'vxlan'] as const) ?? 'runtime',
    lasts: dice.pick(['until-restart', 'until-reboot', 'forever'] as const) ?? 'forever',
  };
}

function activeNodes({ truth }: World) {
  const nodes = [...(truth.state()?.nodes.values() ?? [])];
  return nodes.filter(({ state, availability }) => state === 'ready' && availability === 'active');
}

/** The honest machines whose nodes take tasks. */
export function takers(world: World): readonly string[] {
  const { truth } = world;
  return activeNodes(world)
    .map((node) => truth.machineOf(node))
    .filter((id) => truth.answers(id) && !truth.lies(id));
}

export function breakStarts({ fleet, timeline, coverage }: World, instanceId: string, fault: BrokenStarts): void {
  fleet.faults.breakStarts(instanceId, fault);
  coverage.fault('half-dead');
  timeline.add('fault', `${instanceId} starts no tasks (${fault.cause}, ${fault.lasts})`);
}

/** Creates a service with a task for each machine. */
export async function deployEverywhere(world: World, name: string): Promise<void> {
  void world.fleet.swarm.createService(viaLeader(world), { name, replicas: activeNodes(world).length });
  await run(world, 1_000);
}

export function isHalfDead({ truth, fleet }: World, instanceId: string): boolean {
  if (!truth.live().some(({ id }) => id === instanceId)) return false;
  const engine = truth.engine(instanceId);
  return engine === undefined || machineFaultOf(fleet.world, engine) !== undefined;
}

/** Guarantee 39. @returns the milliseconds until the machine was repaired, or a message named it */
export async function expectRepairOrMessage(world: World, instanceId: string): Promise<number> {
  const { outlets, clock, violations, coverage } = world;
  const [began, earlier] = [world.now(), outlets.mailed.length];
  const isNamed = () => outlets.mailed.slice(earlier).some((text) => text.includes(`can't start on ${instanceId}`));
  const isOver = await clock.run(() => violations.length > 0 || !isHalfDead(world, instanceId) || isNamed(), LIMIT);
  if (isOver) coverage.reached(`a half-dead machine is ${isNamed() ? 'named' : 'repaired'}`);
  else world.report('half-dead-is-repaired-or-named', `${instanceId} has started no task for ${LIMIT / MINUTE} min`);
  return world.now() - began;
}

/** Amid the other faults, a machine rejects the tasks of a new service. A person repairs it when those faults end. */
export async function breakStartsAmidFaults(world: World, duration: number): Promise<void> {
  const { clock, fleet, truth } = world;
  const dice = world.dice(STREAMS.early);
  await clock.sleep(dice.within([0, duration / 2]));
  const victim = dice.pick(takers(world));
  if (victim === undefined) return;
  breakStarts(world, victim, drawFault(dice));
  const via = viaLeader(world);
  try {
    await fleet.swarm.createService(via, { name: 'early', replicas: takers(world).length, memoryMiB: 8 });
  } catch (error) {
    if (!(error instanceof SwarmError) && truth.engine(via) !== undefined) throw error;
  }
}

/** In a cluster at rest, tasks first fail for reasons of their own, which must restart nothing. Then a machine fails. */
export async function breakStartsAtRest(world: World): Promise<void> {
  const { fleet, timeline, coverage } = world;
  const dice = world.dice(STREAMS.late);
  const lacking = takers(world).filter(() => dice.chance(0.6));
  fleet.world.startFaults.services.set('innocent', (id) => lacking.includes(id));
  coverage.fault('innocent-tasks-fail');
  timeline.add('fault', `the tasks of innocent lack their image on ${lacking.join(', ') || 'no machine'}`);
  await deployEverywhere(world, 'innocent');
  if (await run(world, 4 * MINUTE)) return;
  void fleet.swarm.removeService(viaLeader(world), 'innocent');
  if (await run(world, 3 * MINUTE)) return;

  const victim = dice.pick(takers(world));
  if (victim === undefined) return;
  breakStarts(world, victim, drawFault(dice));
  await deployEverywhere(world, 'late');
  await expectRepairOrMessage(world, victim);
  // The other rules watch the remaining remedies.
  await world.clock.run(() => world.violations.length > 0 || !isHalfDead(world, victim), LIMIT);
}
