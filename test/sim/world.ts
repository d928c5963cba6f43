import type { SimulatedFleet } from '../../lab/machines/simulated/fleet.ts';
import type { Region } from '../../lab/region/region.ts';
import { afterMicrotasks, createVirtualClock, type VirtualClock } from '../../lab/sim/clock.ts';
import type { Store } from '../../lib/aws/store/store.ts';
import type { ClusterSpec, IngressDeployment, PinnedImage } from '../../lib/spec/spec.ts';
import type { MemoryTable } from '../support/memory-table/table.ts';
import { AddressRules } from './address-rules.ts';
import type { Adversary } from './adversary/adversary.ts';
import { AwsLayer } from './aws-layer.ts';
import { isChange, shortened, zoneOfLaunch } from './calls.ts';
import { type Carry, directCarrier } from './clients.ts';
import { Coverage } from './coverage.ts';
import { deploy, volumesOf } from './deployment.ts';
import { createDice, type Dice } from './dice.ts';
import { EndingRules } from './ending-rules.ts';
import { EnsembleRules } from './ensemble-rules.ts';
import { ReconcileFunction } from './function.ts';
import { createHealthBook } from './health-book.ts';
import { deployBalancer } from './ingress.ts';
import { IntentRules } from './intent-rules.ts';
import { InterruptionRules } from './interruption-rules.ts';
import { Invariants, type Violation } from './invariants.ts';
import { JobRules } from './jobs/rules.ts';
import { LambdaModel } from './lambda.ts';
import { LoopRules } from './loop-rules.ts';
import { createMachines } from './machines.ts';
import { MessageRules } from './message-rules.ts';
import { OutageRules } from './outages/rules.ts';
import { Outlets } from './outlets.ts';
import type { Overrides } from './overrides.ts';
import { Removal } from './removal.ts';
import { ReplicaRules } from './replicas/rules.ts';
import { Restores } from './restore.ts';
import { ServiceRules } from './service-rules.ts';
import { SideRules } from './side/rules.ts';
import { SideTroubles } from './side/troubles.ts';
import { groupsInWords } from './spec.ts';
import { addStranger } from './stranger.ts';
import { createTable } from './table.ts';
import { foreignIds, Tagger } from './tagger.ts';
import { Timeline } from './timeline.ts';
import { Truth } from './truth.ts';
import { VisitorRules } from './visitors/rules.ts';
import { VolumeRules } from './volumes/rules.ts';
import { deliverWakeUps } from './wake-ups.ts';
import { calmWeather, type Weather } from './weather.ts';

export interface WorldOptions {
  readonly seed: number;
  readonly spec: ClusterSpec;
  /** @default none */
  readonly overrides?: Overrides;
  /** @default direct calls */
  readonly carrier?: (region: Region) => Carry;
  /** False: no schedule wakes the function, only events and the caller. @default true */
  readonly scheduled?: boolean;
  /** True: keep the timeline's lines. False: keep only their hash. @default false */
  readonly keepTimeline?: boolean;
}

export interface World {
  readonly seed: number;
  readonly clock: VirtualClock;
  readonly region: Region;
  readonly fleet: SimulatedFleet;
  /** Somebody with root access on a worker, in some seeds. */
  readonly adversary: Adversary;
  /** The table without faults. */
  readonly store: Store;
  /** Its raw items. */
  readonly table: MemoryTable;
  readonly lambda: LambdaModel;
  readonly outlets: Outlets;
  readonly weather: Weather;
  readonly troubles: SideTroubles;
  readonly sideRules: SideRules;
  readonly truth: Truth;
  readonly timeline: Timeline;
  readonly invariants: Invariants;
  readonly addressRules: AddressRules;
  readonly messageRules: MessageRules;
  readonly replicaRules: ReplicaRules;
  readonly volumes: VolumeRules;
  readonly jobs: JobRules;
  readonly outages: OutageRules;
  readonly coverage: Coverage;
  readonly violations: Violation[];
  /** The deletion of the stack, in some seeds. */
  readonly removal: Removal;
  /** The restore of a backup, in some seeds. */
  readonly restores: Restores;
  /** A person who may change all tags. */
  readonly tagger: Tagger;
  /** Logical IDs whose Raft state was lost or damaged. */
  readonly lostStates: string[];
  /** When the faults ended. `undefined` while they last. */
  calmSince: number | undefined;
  /** True once the faults have ended, also while a machine still lies and `calmSince` is unset for that. */
  haveFaultsEnded: boolean;
  /** Milliseconds since calm in which the controller waited for a person. They don't count against its time limits. */
  awaitedPerson: number;
  /** The number of calls by the controller that changed something in AWS or on a machine. */
  readonly changes: { count: number };
  /** When the last pass started of the newest convergence that found a whole cluster. -1 if there was none. */
  readonly lastFoundWhole: number;
  dice(stream: number): Dice;
  /** Milliseconds since the world was created. */
  now(): number;
  report(rule: string, what: string): void;
  /** Commits a changed spec and wakes the controller, as a deployment does. */
  commit(change: (spec: ClusterSpec) => ClusterSpec, ingress?: IngressDeployment): Promise<void>;
  /** Commits other pins of the AMIs, and wakes the controller. */
  pin(change: (pin: PinnedImage, group: string) => PinnedImage): Promise<void>;
}

const START = Date.UTC(2026, 0, 5, 12);

/** Creates a region with a deployed cluster and a running function, in one process and in virtual time. */
export async function createWorld(options: WorldOptions): Promise<World> {
  const { seed, overrides = {} } = options;
  // Direct calls use only promises. Other carriers may use streams, which need turns of the event loop.
  const clock = createVirtualClock(
    overrides.startsAt ?? START,
    options.carrier === undefined ? afterMicrotasks : undefined,
  );
  const now = () => clock.monotonic();
  const timeline = new Timeline(now, options.keepTimeline ?? false);
  const weather = calmWeather();
  const dice = (stream: number) => createDice(seed, stream);
  const troubles = new SideTroubles(dice(92));
  const violations: Violation[] = [];
  const coverage = new Coverage();
  const report = (rule: string, what: string) => {
    if (restores.excuses(rule) || sideRules.excuses(rule)) return;
    violations.push({ at: now(), rule, what });
    timeline.add('violation', `${rule}: ${what}`);
  };

  const { fleet, region, adversary } = createMachines({
    troubles,
    clock,
    weather,
    timeline,
    overrides,
    dice,
    report,
    began: (instanceId, task) => {
      invariants.began(instanceId, task);
      endingRules.began(task);
      for (const rules of [sparingRules, serviceRules, ensembleRules, addressRules, visitorRules])
        rules.began(instanceId, task);
    },
  });

  const table = createTable(clock, options.spec, () => invariants.specChanged());
  const store = overrides.table?.(table.store) ?? table.store;

  const truth = new Truth({ inside: region.internals, fleet, declared: table.declared, liars: adversary.machines });
  const restores: Restores = new Restores({ region, fleet, truth, report });
  const sideRules: SideRules = new SideRules({ truth, weather, timeline, report });
  const health = createHealthBook({ truth, now });
  const isSurplus: Invariants['isSurplus'] = (instance) => invariants.isSurplus(instance);
  const endingRules = new EndingRules({ inside: region.internals, truth, now: () => clock.now(), report, isSurplus });
  const invariants: Invariants = new Invariants({
    inside: region.internals,
    truth,
    health,
    now,
    report,
    ends: (instance, why) => endingRules.ends(instance, why),
  });
  const sparingRules = new InterruptionRules({ truth, health, report, isSurplus });
  const serviceRules = new ServiceRules({ truth, now: () => clock.now(), report });
  const messageRules = new MessageRules({ truth, now: () => clock.now(), report });
  const replicaRules = new ReplicaRules({ truth, fleet, now: () => clock.now(), report, coverage });
  const ensembleRules = new EnsembleRules({ truth, health, report });
  const addressRules = new AddressRules({ inside: region.internals, truth, health, now, report });
  const outages = new OutageRules({ inside: region.internals, truth, health, now, report });
  const visitorRules = new VisitorRules({
    inside: region.internals,
    truth,
    timeline,
    weather,
    clock,
    report,
    readConfirmed: () => table.declared().confirmed,
  });
  const lostStates: string[] = [];
  const isLocalDataReplaced = () => restores.takenAt !== undefined || lostStates.length > 0;
  const volumes = new VolumeRules({ inside: region.internals, fleet, truth, store, now, isLocalDataReplaced, report });
  const jobs = new JobRules({ swarm: fleet.world, truth, timeline, coverage, restores, report });
  const intentRules = new IntentRules(report);
  const loopRules = new LoopRules({ report });
  const changes = { count: 0 };
  const tagger = new Tagger();
  const aws = new AwsLayer({
    clock,
    dice: dice(4),
    weather,
    watch: { before: (...call) => lambda.watch.before(...call), after: (...call) => lambda.watch.after(...call) },
    carry: tagger.over((options.carrier ?? directCarrier)(region), options.spec.cluster),
    zoneOf: (input) => zoneOfLaunch(region, input),
    listener: {
      reaching(sent) {
        const { invocation, name, input } = sent;
        if (Reflect.get(input, 'DryRun') === true) return;
        outages.called(sent);
        visitorRules.called(sent);
        if (isChange(name, input)) {
          changes.count += 1;
          timeline.add('call', `${invocation.name} ${name} ${shortened(input)}`);
        }
        for (const rules of [invariants, ensembleRules, addressRules, volumes, jobs, replicaRules]) rules.called(sent);
        const foreign = foreignIds(region, options.spec.cluster, name, input);
        if (foreign.length > 0) report('strangers-are-untouched', `${name} names ${foreign.join(', ')}`);
        if (name === 'RunInstances') removal.launches(invocation, input);
        intentRules.called(invocation.name, name, input);
      },
      answered(invocation, name, { input, error }) {
        if (name === 'RunInstances') endingRules.refusedLaunches.note(input, error);
        if (error !== undefined) timeline.add('call', `${invocation.name} ${name} fails: ${String(error)}`);
      },
    },
  });

  const removal = new Removal({
    region,
    clock,
    cluster: options.spec.cluster,
    truth,
    timeline,
    report,
    store: (invocation) => intentRules.watch(loopRules.watch(invocation, table.store)),
  });
  const outlets = new Outlets({ dice: dice(90), weather, troubles, timeline, report });
  const code = new ReconcileFunction({
    clock,
    cluster: options.spec.cluster,
    dice: dice(6),
    weather,
    timeline,
    coverage,
    overrides,
    store: addressRules.watch(restores.watch(volumes.watch(messageRules.watch(jobs.watch(outages.watch(store)))))),
    as: table.as,
    aws,
    watch: () => lambda.watch,
    invariants,
    intentRules,
    loopRules,
    contact: messageRules.contact,
    troubles,
    sideRules,
    outlets,
  });
  const lambda: LambdaModel = new LambdaModel({
    clock,
    dice: dice(5),
    weather,
    timeline,
    run: (invocation) => code.run(invocation),
    ended: (invocation, outcome) => code.ended(invocation, outcome),
  });

  const settle = fleet.world.settle;
  fleet.world.settle = () => {
    settle();
    truth.recordNodes();
    truth.withCache(() => {
      endingRules.changed();
      for (const rules of [invariants, serviceRules, addressRules, restores, volumes]) rules.swarmChanged();
      if (overrides.checksServices) for (const rules of [messageRules, replicaRules, jobs]) rules.swarmChanged();
    });
  };
  deliverWakeUps({
    region,
    clock,
    dice: dice(8),
    weather,
    changed(id, state) {
      timeline.add('state', `${id} is ${state}`);
      coverage.reached(state);
      endingRules.changed();
      invariants.instancesChanged(state === 'pending' ? truth.instance(id) : undefined);
    },
    wake: (why) => lambda.invoke(why),
  });
  region.onFault(({ what, error }) => timeline.add('fault', `in the region: ${what}: ${String(error)}`));

  const deployed = await deployBalancer(region, deploy(region, options.spec));
  addStranger(region, 'workers');
  await clock.flush();
  await table.store.commit(0, deployed);
  if (options.scheduled ?? true) void lambda.schedule();
  lambda.invoke('deployment');

  return {
    seed,
    clock,
    region,
    fleet,
    adversary,
    store: table.store,
    table: table.items,
    lambda,
    troubles,
    sideRules,
    outlets,
    weather,
    truth,
    timeline,
    invariants,
    addressRules,
    messageRules,
    replicaRules,
    volumes,
    jobs,
    outages,
    coverage,
    violations,
    changes,
    removal,
    restores,
    tagger,
    lostStates,
    calmSince: undefined,
    haveFaultsEnded: false,
    awaitedPerson: 0,
    get lastFoundWhole() {
      return code.lastFoundWhole;
    },
    dice,
    now,
    report,
    async pin(change) {
      const { committed } = await table.store.load();
      if (committed === undefined) throw new Error('No spec was ever committed.');
      const { version, ...rest } = committed;
      const pins = Object.entries(rest.images).map(([group, pin]) => [group, change(pin, group)] as const);
      await store.commit(version, { ...rest, images: Object.fromEntries(pins) });
      lambda.invoke('by hand');
    },
    async commit(change, ingress) {
      const { committed } = await table.store.load();
      if (committed === undefined) throw new Error('No spec was ever committed.');
      const { version, confirmed: _, ...rest } = committed;
      const spec = change(rest.spec);
      const changed = { volumes: volumesOf(region, spec, rest.deployment.volumes), ...(ingress && { ingress }) };
      const next = await store.commit(version, { ...rest, spec, deployment: { ...rest.deployment, ...changed } });
      timeline.add('user', `spec version ${next.version}: ${groupsInWords(next.spec)}`);
      await table.store.wake();
      lambda.invoke('deployment');
    },
  };
}
