import { stop, terminate } from '../../lab/region/ec2/lifecycle.ts';
import { TAG } from '../../lib/base/names.ts';
import { isManager, isWorker } from './victims.ts';
import type { World } from './world.ts';

/** Repairs what only a person can repair, as listed in docs/reliability.md. */
export function repairByHand(world: World): void {
  const { timeline, region } = world;
  if (world.lostStates.length > 0 || world.restores.isUnderWay) restartHungEngines(world);
  // In a recovery, the controller asks a person to end a manager that hangs.
  for (const machine of world.restores.isUnderWay ? world.truth.live() : []) {
    if (!isManager(machine) || world.truth.answers(machine.id)) continue;
    terminate(region.internals.ec2, machine);
    timeline.add('user', `terminates ${machine.id}, which does not answer`);
  }
  // Only EC2 ends a machine that the Swarm may need.
  for (const machine of world.truth.live()) {
    if (machine.hostFailedAt === undefined || isWorker(machine)) continue;
    stop(region.internals.ec2, machine);
    timeline.add('state', `EC2 retires ${machine.id}, whose host failed`);
  }
  // A person may also end an outdated only manager without the controller.
  const [only, ...more] = world.truth.live().filter(isManager);
  if (only !== undefined && more.length === 0 && world.truth.isOutdated(only)) {
    terminate(region.internals.ec2, only);
    timeline.add('user', `terminates ${only.id}, the only manager, so that the controller replaces it`);
  }
  // Paused rollouts wait for a person. The faults that made them fail are over now.
  for (const group of Object.keys(world.truth.spec.groups)) void world.store.setRolloutPause(group, undefined);
}

export function restartHungEngines(world: World): void {
  for (const { instanceId, hung } of [...world.fleet.world.engines.values()])
    if (hung) restartEngine(world, instanceId);
}

export function restartEngine({ fleet, timeline }: World, instanceId: string): void {
  fleet.faults.killEngine(instanceId);
  fleet.faults.startEngine(instanceId);
  timeline.add('user', `restarts the hung engine of ${instanceId}`);
}

const CHECK_INTERVAL = 10_000;
/** A person needs some time to react. */
const REACTION_TIME = [60_000, 240_000] as const;
/** By then the controller must have reported a locked engine, unless it can't see it. */
const ANNOUNCED_WITHIN = 150_000;

/**
 * How often a person resumes the rollouts of one group after the faults have ended. A controller that pauses again and
 * again is broken. A resume doesn't count while an address has no machine, because the rollout can't continue then.
 */
const MAX_RESUMES = 2;

/**
 * Resumes rollouts that the controller pauses after the faults have ended, because of their effects: failed launches or
 * a lost quorum.
 */
export async function resumeHaltedRollouts(world: World): Promise<void> {
  const { clock, store, timeline, truth } = world;
  const dice = world.dice(11);
  const resumed = new Map<string, number>();
  for (;;) {
    await clock.sleep(dice.within(REACTION_TIME));
    if (world.calmSince === undefined) continue;
    for (const { group, pause } of (await store.load()).records.rollouts.values()) {
      const times = resumed.get(group) ?? 0;
      if (pause === undefined || times === MAX_RESUMES) continue;
      if (!truth.isMachineMissing()) resumed.set(group, times + 1);
      world.awaitedPerson += Math.min(clock.now() - pause.at, world.now() - world.calmSince);
      timeline.add('user', `resumes the rollout of ${group}`);
      await store.setRolloutPause(group, undefined);
    }
  }
}

/** An engine that waits for its key. */
interface Locked {
  readonly run: number;
  readonly at: number;
  /** When a person unlocks it. */
  readonly unlockedAt: number;
  /** Has the controller reported it? */
  isReported: boolean;
}

/**
 * Unlocks engines that wait for their key, some minutes after each was locked. After the faults have ended, the
 * controller must report such an engine before a person unlocks it.
 */
export async function unlockLockedEngines(world: World): Promise<void> {
  const { clock, fleet, truth, store, timeline } = world;
  const dice = world.dice(10);
  const since = new Map<string, Locked>();
  for (;;) {
    await clock.sleep(CHECK_INTERVAL);
    const locked = [...fleet.world.engines.values()].filter(
      ({ process, local }) => process === 'up' && local === 'locked',
    );
    if (locked.length > 0 && world.calmSince !== undefined) world.awaitedPerson += CHECK_INTERVAL;
    for (const engine of locked) {
      const { instanceId, run } = engine;
      const known = since.get(instanceId);
      if (known?.run !== run) {
        const unlockedAt = world.now() + dice.within(REACTION_TIME);
        since.set(instanceId, { run, at: world.now(), unlockedAt, isReported: false });
        continue;
      }
      const own = truth.instance(instanceId)?.tags.get(TAG.logicalId);
      const held = (await store.status())?.held ?? world.sideRules.lastHeld;
      // One report is enough, because a pass that probes no machine can't report it again.
      known.isReported ||= held.some(({ rule, subject }) => rule === 'autolock' && subject === own);
      const lockedFor = world.now() - Math.max(known.at, world.calmSince ?? Number.POSITIVE_INFINITY);
      if (world.now() < known.unlockedAt || (world.calmSince !== undefined && lockedFor < ANNOUNCED_WITHIN)) continue;
      if (engine.hung) {
        restartEngine(world, instanceId);
        continue;
      }
      const isDeclared = own !== undefined && truth.managerIds().includes(own);
      if (world.calmSince !== undefined && isDeclared && !known.isReported) {
        world.report(
          'locked-is-announced',
          `the engine of ${instanceId} at ${own} has waited for its key for ${lockedFor} ms`,
        );
      }
      timeline.add('user', `unlocks the engine of ${instanceId}`);
      fleet.faults.unlockEngine(instanceId, engine.disk.swarm?.lockKey ?? '');
    }
  }
}
