import { SwarmError } from '../../lab/machines/simulated/swarm/errors.ts';
import { NOTIFY_LABEL } from '../../lib/base/names.ts';
import type { Dice } from './dice.ts';
import type { World } from './world.ts';

const MINUTE = 60_000;

/** The name of a service that stays broken after the faults. */
export const NEVER_FIXED = 'forgotten';

export function hasCrashes(seed: number): boolean {
  return seed % 11 === 0;
}

/** The services that crash now and then. The last one opts out of messages. */
const FRAGILE = [
  { name: 'cart', replicas: 1 },
  { name: 'search', replicas: 3 },
  { name: 'preview', replicas: 1, labels: { [NOTIFY_LABEL.key]: NOTIFY_LABEL.off } },
] as const;

/** Does something through the leader. Without one, it does nothing. */
export async function viaLeader({ truth }: World, work: (via: string) => Promise<unknown>): Promise<void> {
  const via = truth.leader()?.engine.instanceId;
  try {
    if (via !== undefined) await work(via);
  } catch (error) {
    if (!(error instanceof SwarmError) && truth.engine(via ?? '') !== undefined) throw error;
  }
}

/** Lets a service crash, briefly or for up to `longest` milliseconds. It stays broken if the Swarm then has no leader. */
export async function crashOne(world: World, dice: Dice, longest: number): Promise<void> {
  const { fleet, clock, timeline } = world;
  const service = dice.pick([...FRAGILE]) ?? FRAGILE[0];
  const isBrief = dice.chance(0.3);
  const after = dice.within([0, isBrief ? 5_000 : 40_000]);
  await viaLeader(world, async (via) => {
    if (fleet.swarm.services().every(({ name }) => name !== service.name))
      await fleet.swarm.createService(via, service);
    await fleet.swarm.crashService(via, service.name, after);
    timeline.add('fault', `the tasks of ${service.name} crash after ${after} ms`);
  });
  await clock.sleep(isBrief ? dice.within([5_000, 30_000]) : dice.within([MINUTE, longest]));
  await viaLeader(world, async (via) => {
    await fleet.swarm.crashService(via, service.name, undefined);
    timeline.add('fault', `the tasks of ${service.name} no longer crash`);
  });
}

/** Lets services crash until the faults end. Then a person fixes them, also those that a restore brings back. */
export async function crashServices(world: World, until: AbortSignal): Promise<void> {
  const { clock, fleet } = world;
  const dice = world.dice(40);
  const crashes = async () => {
    while (world.calmSince === undefined) await crashOne(world, dice, 6 * MINUTE);
  };
  void crashes();
  while (!until.aborted) {
    const broken =
      world.calmSince === undefined
        ? []
        : fleet.swarm.services().filter((one) => one.crashesAfter !== undefined && one.name !== NEVER_FIXED);
    for (const { name } of broken) await viaLeader(world, (via) => fleet.swarm.crashService(via, name, undefined));
    await clock.sleep(15_000);
  }
}

/** Checks the time limit of each message while a manager answers, also in the middle of the faults. */
export async function expectMessages({ clock, messageRules, removal }: World, until: AbortSignal): Promise<void> {
  while (!until.aborted && !removal.begun) {
    messageRules.checkDue();
    await clock.sleep(5_000);
  }
}

/** In a whole cluster, one more service crashes. People must hear of it in time, and of all that has ended. */
export async function hearOfCrashes(world: World): Promise<void> {
  const { clock, violations, messageRules } = world;
  const since = clock.now();
  void crashOne(world, world.dice(41), 7 * MINUTE);
  do {
    await clock.run(() => violations.length > 0, 10_000);
    messageRules.checkDue(since);
  } while (violations.length === 0 && messageRules.isBusy && clock.now() - since < 13 * MINUTE);
}
