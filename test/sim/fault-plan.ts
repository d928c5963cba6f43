import { keysOf } from '../support/keys-of.ts';
import { CLIMATES, type ClimateKind } from './climate.ts';
import type { Dice } from './dice.ts';
import { endOwnPauses } from './person.ts';
import { STRIKES, type StrikeKind } from './strikes.ts';
import { calmWeather } from './weather.ts';
import type { World } from './world.ts';

/** The faults of one seed. Seeds differ, so that a campaign tries all combinations. */
export interface FaultPlan {
  /** True: faults start with the first call. False: they start when the cluster is whole. */
  readonly fromTheStart: boolean;
  /** Milliseconds from the first fault to calm. */
  readonly duration: number;
  /** When somebody deletes the stack, in milliseconds after the first fault. */
  readonly removedAt?: number | undefined;
  readonly climates: readonly ClimateKind[];
  /** `every` is the mean time between two strikes of a kind, in milliseconds. */
  readonly strikes: readonly { readonly kind: StrikeKind; readonly every: number }[];
}

const CLIMATE_KINDS = keysOf(CLIMATES);
const STRIKE_KINDS = keysOf(STRIKES);

/** The share of seeds in which somebody removes the cluster. */
const REMOVAL_RATE = 0.04;

export function drawFaultPlan(dice: Dice): FaultPlan {
  const mood = dice.random();
  // Some seeds have few faults, so that each is tested alone. Some have nearly all.
  const climateShare = mood < 0.2 ? 0 : mood < 0.9 ? 0.15 : 0.5;
  const strikeShare = dice.random() < 0.15 ? 0.05 : dice.random() < 0.85 ? 0.2 : 0.5;
  const plan = {
    fromTheStart: dice.chance(0.25),
    duration: dice.within([60_000, 900_000]),
    climates: CLIMATE_KINDS.filter(() => dice.chance(climateShare)),
    strikes: STRIKE_KINDS.filter(() => dice.chance(strikeShare)).map((kind) => ({
      kind,
      every: dice.within([30_000, 400_000]),
    })),
  };
  return { ...plan, removedAt: dice.chance(REMOVAL_RATE) ? dice.within([0, plan.duration]) : undefined };
}

export function withoutKinds(plan: FaultPlan, kinds: readonly string[]): FaultPlan {
  return {
    ...plan,
    climates: plan.climates.filter((kind) => !kinds.includes(kind)),
    strikes: plan.strikes.filter(({ kind }) => !kinds.includes(kind)),
  };
}

/** Starts the plan's faults. Strikes end with the plan's time, lasting faults with `calm`. Each kind has its own dice. */
export function startFaults(world: World, plan: FaultPlan): void {
  const end = world.now() + plan.duration;
  for (const kind of plan.climates) {
    CLIMATES[kind](world.weather, world.dice(100 + CLIMATE_KINDS.indexOf(kind)));
    world.coverage.fault(kind);
    world.timeline.add('fault', `${kind} begins`);
  }
  if (plan.removedAt !== undefined) void world.clock.sleep(plan.removedAt).then(() => world.removal.begin());
  for (const { kind, every } of plan.strikes) {
    void strikeRepeatedly(world, kind, every, end, world.dice(160 + STRIKE_KINDS.indexOf(kind)));
  }
}

async function strikeRepeatedly(world: World, kind: StrikeKind, every: number, end: number, dice: Dice): Promise<void> {
  for (;;) {
    await world.clock.sleep(1 - Math.log(1 - dice.random()) * every);
    if (world.now() >= end) return;
    const what = await STRIKES[kind](world, dice);
    if (what === undefined) continue;
    world.coverage.fault(kind);
    world.timeline.add('fault', what);
  }
}

/** Ends the faults, but repairs no damage. The controller must do that, or ask a person. */
export function endFaults(world: World): void {
  world.timeline.add('fault', 'all faults end');
  world.calmSince = world.now();
  world.haveFaultsEnded = true;
  Object.assign(world.weather, calmWeather());
  Object.assign(world.region.settings, {
    shutdownMilliseconds: 2_000,
    attachMilliseconds: 700,
    instanceVisibleMilliseconds: 0,
    terminatesDeadInstances: true,
    powerCutNoticeMilliseconds: 0,
    agentLostMilliseconds: 0,
  });
  world.region.internals.ec2.outages.clear();
  void endOwnPauses(world);
  world.fleet.world.startFaults.machines.clear();
  world.fleet.faults.restoreNetwork();
  world.lambda.thawAll();
  for (const [id, machine] of world.fleet.machines) if (machine.power === 'on') world.fleet.faults.agentOnline(id);
}
