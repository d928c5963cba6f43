import { setImmediate } from 'node:timers/promises';
import { inspect } from 'node:util';
import { checkAmis, hasNewAmis, refreshSometime } from './amis/new-amis.ts';
import { hasSiteBreakingAmi, refreshWithBrokenSites } from './amis/site-at-rest.ts';
import { expectAnotherType, lacksCapacity, takeCapacityAmidFaults, withFallbackTypes } from './capacity/ordeal.ts';
import { live } from './course.ts';
import { crashServices, expectMessages, hasCrashes, hearOfCrashes } from './crashes.ts';
import { createDice, type Dice } from './dice.ts';
import { drawFaultPlan, type FaultPlan, withoutKinds } from './fault-plan.ts';
import { drawIngress } from './ingress.ts';
import type { Violation } from './invariants.ts';
import { hasJobs, JobOwner } from './jobs/people.ts';
import { drawRange } from './load.ts';
import { answerHolds, changeOnlyManager } from './outages/people.ts';
import { drawFollowingWorkers, hasReplicas, LONGER_FAULTS, ShopKeeper } from './replicas/people.ts';
import { beginSideFaults, drawSidePlan, expectRepairs, hasSideFaults } from './side/ordeal.ts';
import { hasSlowManagers, slowManagersAtRest } from './slow/ordeal.ts';
import { specOf, withEnsemble } from './spec.ts';
import { breakStartsAmidFaults, breakStartsAtRest, hasStartFaults } from './starts/ordeal.ts';
import { hasSlowTerminations, slowDownTerminations } from './terminations/ordeal.ts';
import { drawSilentDeaths } from './terminations/silent-deaths.ts';
import { expectServersReachable } from './unregistered.ts';
import { hasLatentFaults, rollOutAfterLatentFault } from './visitors/ordeal.ts';
import { failDisks } from './volumes/failing-disks.ts';
import { drawBackups } from './volumes/locks.ts';
import { drawHomes, hasVolumes, useVolumes } from './volumes/people.ts';
import { createWorld, type World, type WorldOptions } from './world.ts';

export type SimulateOptions = Pick<WorldOptions, 'seed' | 'overrides' | 'carrier' | 'keepTimeline'> & {
  /** @default drawn from the seed */
  readonly faults?: FaultPlan;
  /** Kinds of faults to leave out. @default none */
  readonly without?: readonly string[];
  /** True: some services have volumes. @default in some of the seeds whose faults are drawn */
  readonly volumes?: boolean | undefined;
  /** True: some services have a schedule. @default in some of the seeds whose faults are drawn */
  readonly jobs?: boolean | undefined;
  /** True: the replicas of a service follow its CPU. @default in some of the seeds whose faults are drawn */
  readonly replicas?: boolean | undefined;
  /** True: the cluster has one manager. @default in some seeds */
  readonly outages?: boolean | undefined;
  /** True: some faults of side work never end. @default in some seeds */
  readonly side?: boolean | undefined;
  /**
   * For planted bugs, which are faults that no rule knows. True: no side faults, no invented answers, and the services
   * are checked only where the seed needs it. @default false
   */
  readonly isPlain?: boolean;
};

export interface SimulationResult {
  readonly seed: number;
  readonly violations: readonly Violation[];
  /** The kinds of faults in this seed. */
  readonly faults: readonly string[];
  /** The hash of the timeline. It is equal for equal seeds. */
  readonly digest: string;
  readonly timeline: readonly string[];
  readonly coverage: readonly (readonly [string, number])[];
  readonly calls: number;
  readonly virtualMilliseconds: number;
  /** Milliseconds from calm until the cluster was whole. `undefined` if it never was. */
  readonly wholeAfter: number | undefined;
}

/** Runs one seed: from an empty region, through its faults, to a whole cluster at rest. Ends at the first violation. */
export async function simulate(options: SimulateOptions): Promise<SimulationResult> {
  const dice = createDice(options.seed, 9);
  const { seed, without = [], volumes = options.faults === undefined && hasVolumes(seed) } = options;
  const { replicas = options.faults === undefined && hasReplicas(seed) } = options;
  const drawn = drawRange(drawIngress(drawSpec(dice, options.outages), seed), seed);
  // Disks may need managers that run tasks.
  const spec = replicas && !volumes ? drawFollowingWorkers(drawn, seed) : drawn;
  const { jobs = options.faults === undefined && hasJobs(seed) } = options;
  const crashes = options.overrides?.checksServices ?? (options.faults === undefined && hasCrashes(seed));
  const { isPlain = false, side = !isPlain && hasSideFaults(seed) } = options;
  const mayDieSilently = !isPlain && options.faults === undefined && !without.includes('silent-deaths');
  const silentDeaths = mayDieSilently ? drawSilentDeaths(seed) : undefined;
  const settings = { ...silentDeaths, ...options.overrides?.settings };
  const overrides = { ...options.overrides, settings, checksServices: !isPlain || crashes || jobs || replicas };
  const soldOut = !isPlain && options.faults === undefined && lacksCapacity(seed) && !without.includes('sold-out');
  const declared = volumes ? drawBackups(drawHomes(spec, seed), seed) : spec;
  const world = await createWorld({ ...options, overrides, spec: soldOut ? withFallbackTypes(declared) : declared });
  const faults = withoutKinds(options.faults ?? drawFaultPlan(dice), without);
  const plan = replicas ? { ...faults, duration: faults.duration + LONGER_FAULTS } : faults;
  const owner = jobs ? new JobOwner(world) : undefined;
  const shop = replicas ? new ShopKeeper(world) : undefined;
  const lasting = side ? drawSidePlan(world, without) : undefined;
  const deeds: string[] = [...(lasting?.kinds ?? [])];
  world.sideRules.knowsAllFaults = !isPlain;
  if (!isPlain) world.adversary.invention = world.dice(95).pick([0, 0.2, 1]) ?? 0;
  if (!isPlain && options.faults === undefined && hasSlowTerminations(seed) && !without.includes('slow-terminations')) {
    slowDownTerminations(world);
    deeds.push('slow-terminations');
  }
  if (silentDeaths !== undefined) {
    world.timeline.add('fault', `machines die silently: ${JSON.stringify(silentDeaths)}`);
    deeds.push('silent-deaths');
  }
  const starts =
    !isPlain && !side && options.faults === undefined && hasStartFaults(seed) && !without.includes('half-dead');
  if (starts) deeds.push('half-dead');
  const amis = !isPlain && options.faults === undefined && hasNewAmis(seed) && !without.includes('new-amis');
  if (amis) deeds.push('new-amis');
  const slow = !isPlain && !side && options.faults === undefined && hasSlowManagers(seed) && !without.includes('slow');
  if (slow) deeds.push('slow');
  if (soldOut) deeds.push('sold-out');
  const latent =
    !isPlain && !side && options.faults === undefined && hasLatentFaults(seed) && !without.includes('latent');
  if (latent) deeds.push('latent');
  const isLastFault = !isPlain && !side && !starts && !soldOut && options.faults === undefined;
  const breaksSites = isLastFault && hasSiteBreakingAmi(seed) && !without.includes('broken-sites');
  if (breaksSites) deeds.push('broken-sites');
  const atRest = new AbortController();
  const wholeAfter = await live(world, plan, {
    // A task that reserves nothing keeps its machine, so the machines could not follow the replicas.
    reserved: replicas ? { memoryMiB: 8 } : {},
    hasLastingFaults: lasting?.isEarly === true,
    begins() {
      if (lasting?.isEarly) beginSideFaults(world, lasting.kinds);
      if (volumes) deeds.push(...useVolumes(world, plan.duration, without));
      if (volumes && !isPlain && !without.includes('disk-fails')) {
        deeds.push('disk-fails');
        void failDisks(world, plan.duration);
      }
      if (owner !== undefined) deeds.push(...owner.begin(plan.duration, without));
      if (world.truth.managerIds().length === 1) {
        void answerHolds(world);
        if (options.faults === undefined && !without.includes('outages')) void changeOnlyManager(world);
      }
      if (starts) void breakStartsAmidFaults(world, plan.duration);
      if (soldOut) void takeCapacityAmidFaults(world, plan.duration);
      if (amis) void refreshSometime(world, plan);
      if (crashes) void crashServices(world, atRest.signal);
      if (overrides.checksServices) void expectMessages(world, atRest.signal);
      if (shop !== undefined) deeds.push(...shop.begin(plan.duration, without));
    },
    async isWhole() {
      await owner?.finish();
      await shop?.finish();
      if (overrides.checksServices && !lasting?.isEarly) await expectServersReachable(world);
    },
  });
  atRest.abort();
  if (amis && wholeAfter !== undefined) checkAmis(world);
  if (crashes && wholeAfter !== undefined && !world.removal.begun) await hearOfCrashes(world);
  if (slow && world.violations.length === 0 && !world.removal.begun) await slowManagersAtRest(world);
  if (latent && world.violations.length === 0 && !world.removal.begun) await rollOutAfterLatentFault(world);
  if (breaksSites && world.violations.length === 0 && !world.removal.begun) await refreshWithBrokenSites(world);
  if (starts && world.violations.length === 0 && !world.removal.begun) await breakStartsAtRest(world);
  if (lasting?.isEarly === false && world.violations.length === 0 && !world.removal.begun) {
    beginSideFaults(world, lasting.kinds);
    await expectRepairs(world);
  }
  if (soldOut && !side && !starts && world.violations.length === 0 && !world.removal.begun)
    await expectAnotherType(world);
  await reportCrashedTasks(world);
  return {
    seed: options.seed,
    violations: world.violations,
    faults: [...plan.climates, ...plan.strikes.map(({ kind }) => kind), ...deeds],
    digest: world.timeline.digest(),
    timeline: world.timeline.lines,
    coverage: [...world.coverage.counts],
    calls: world.lambda.calls,
    virtualMilliseconds: world.now(),
    wholeAfter,
  };
}

/**
 * Reports the errors of tasks that nobody awaits, such as a person's command. Node reports them only in a turn of the
 * event loop, and the virtual clock allows none while the world runs.
 */
async function reportCrashedTasks(world: World): Promise<void> {
  const report = (error: unknown) => world.report('nothing-crashes', inspect(error));
  process.on('unhandledRejection', report);
  await setImmediate();
  process.off('unhandledRejection', report);
}

function drawSpec(dice: Dice, hasOneManager = false) {
  const managers = dice.random();
  const spec = specOf(hasOneManager || managers < 0.05 ? 1 : managers < 0.9 ? 3 : 5, Math.floor(dice.random() * 4));
  return dice.chance(0.25) ? withEnsemble(spec) : spec;
}
