import { errorCode, errorMessage } from '../../aws/errors.ts';
import { type Lease, LeaseLostError, type Store } from '../../aws/store/store.ts';
import type { Clock } from '../../base/clock.ts';
import { Cluster } from '../../cluster/cluster.ts';
import type { PlanInput, Wait } from '../../cluster/input.ts';
import type { Records } from '../../cluster/records.ts';
import type { BalancerSeen } from '../../cluster/seen/balancer-seen.ts';
import type { LoadsSeen } from '../../cluster/seen/loads-seen.ts';
import type { NetworkSeen, Observation, Sighting } from '../../cluster/seen/observation.ts';
import type { CommittedSpec, IngressDeployment } from '../../spec/spec.ts';
import { askMachines, type Questions } from '../observe/addresses.ts';
import type { Action, Plan } from '../plan/action.ts';
import type { ActionOutcome } from '../plan/action-outcome.ts';
import { concernsBalancer, isBookkeeping, isDrastic, subjectOf } from '../plan/action-table.ts';
import { plan } from '../plan/plan.ts';
import { askMore } from './ask-more.ts';
import type { BalancerLook } from './balancer-access.ts';
import { readConfigurations } from './configurations.ts';
import { lanesOf } from './lanes.ts';
import type { LeaseKeeper } from './lease-keeper.ts';
import { hasPostponed, seeBalancer } from './see-balancer.ts';

/** The adapters that a pass needs. */
export interface PassDependencies extends Questions {
  readonly store: Store;
  readonly clock: Clock;
  /** Reads EC2 and SSM without asking the machines. @throws if EC2 doesn't answer, so that the pass concludes nothing */
  observe(): Promise<Observation>;
  /** Asks machines how their tasks reach each other. @default it asks no machine */
  askAboutNetwork?(
    via: string,
    instanceIds: readonly string[],
    signal: AbortSignal,
  ): Promise<ReadonlyMap<string, NetworkSeen>>;
  /** Asks a manager what services reserve, and EC2 what such machines have. @default it asks neither */
  askAboutLoads?(via: string, instanceTypes: readonly string[], signal: AbortSignal): Promise<Sighting<LoadsSeen>>;
  /** Reads the load balancer. Its failure must not keep the controller from repairs. @default there is none */
  observeBalancer?(ingress: IngressDeployment, look: BalancerLook): Promise<Sighting<BalancerSeen>>;
  perform(action: Action, context: PerformContext): Promise<ActionOutcome>;
  /** @default the planner of `lib/controller/plan` */
  plan?(input: PlanInput): Plan;
}

export interface PerformContext {
  readonly committed: CommittedSpec;
  readonly records: Records;
  readonly lastGoodGroups: PlanInput['lastGoodGroups'];
  readonly lease: Lease;
  /** True while the observation behind the action is recent enough. */
  isCurrent(): boolean;
  /** When it aborts, the action must not wait for a machine any longer. */
  readonly signal: AbortSignal;
}

export interface Performed {
  readonly action: Action;
  readonly outcome: ActionOutcome;
}

export interface PassResult {
  /** The input of the plan, with the machines' answers. */
  readonly cluster: Cluster;
  readonly plan: Plan;
  readonly performed: readonly Performed[];
  readonly asked: boolean;
  /** True if the pass stopped waiting for machines, because the next one has something urgent to do. */
  readonly interrupted: boolean;
}

export type PassOutcome = { readonly kind: 'undeclared' } | ({ readonly kind: 'passed' } & PassResult);

export interface PassOptions {
  /** What the last pass waited for. */
  readonly lastWaits: readonly Wait[];
  readonly lastLoads: PlanInput['lastLoads'];
  /** Ask the machines even if the plan has something to do first. */
  readonly askNow: boolean;
  /** False in the last seconds of the invocation: the pass observes and plans but starts no action. */
  mayAct(): boolean;
}

/** No action starts later than this after the observation. A function that was frozen must observe again … */
const OBSERVATION_LASTS = 40_000;
/** … and an action that could cost a vote or a working machine needs answers that are this recent. */
const ANSWERS_LAST = 20_000;

/** Runs one pass: observe, plan, act. */
export async function runPass(deps: PassDependencies, keeper: LeaseKeeper, options: PassOptions): Promise<PassOutcome> {
  const observedAt = deps.clock.monotonic();
  const facts = await observe(deps, keeper.lease);
  if (facts === undefined) return { kind: 'undeclared' };
  const decision = await decide(
    deps,
    keeper,
    { ...facts, lastWaits: options.lastWaits, lastLoads: options.lastLoads },
    options.askNow,
  );
  if (decision === 'interrupted') return await runPass(deps, keeper, { ...options, askNow: false });
  const { committed, records, lastGoodGroups } = facts;
  const { actions } = decision.plan;
  const askedAt = decision.askedAt ?? observedAt;
  const contextOf = (action: Action, signal: AbortSignal): PerformContext => ({
    signal,
    committed,
    records,
    lastGoodGroups,
    lease: keeper.lease,
    isCurrent() {
      const now = deps.clock.monotonic();
      return now - observedAt <= OBSERVATION_LASTS && (!isDrastic(action) || now - askedAt <= ANSWERS_LAST);
    },
  });
  const { result: performed, interrupted } = options.mayAct()
    ? await unlessUrgent(deps, keeper, actions, (signal) =>
        performAll(deps, keeper, actions, (action) => contextOf(action, signal), options),
      )
    : { result: [], interrupted: false };
  const asked = decision.askedAt !== undefined;
  return { kind: 'passed', cluster: decision.cluster, plan: decision.plan, performed, asked, interrupted };
}

/** What a pass knows before it asks the machines. */
type Facts = Omit<PlanInput, 'now'>;

/** @returns `undefined` if the cluster has no spec yet */
async function observe(deps: PassDependencies, { fence }: Lease): Promise<Facts | undefined> {
  const stored = deps.store.load();
  const [{ committed, records }, observation, balancer] = await Promise.all([
    stored,
    deps.observe(),
    stored.then(({ committed: found }) => seeBalancer(deps, found?.deployment.ingress, { fence })),
  ]);
  if (committed === undefined) return undefined;
  const configurations = await readConfigurations(deps.store, { committed, records });
  return { committed, records, observation: { ...observation, balancer }, ...configurations };
}

/**
 * Runs `work`, which waits for machines. If a wake-up arrives meanwhile, and EC2 alone shows something else to do, aborts
 * the signal. So the replacement of a dead machine does not wait for the answers of others, nor for its own.
 * @param planned the actions that the pass already performs, or will
 */
async function unlessUrgent<T>(
  deps: PassDependencies,
  keeper: LeaseKeeper,
  planned: readonly Action[],
  work: (signal: AbortSignal) => Promise<T>,
): Promise<{ readonly result: T; readonly interrupted: boolean }> {
  const urgent = new AbortController();
  const keyOf = (action: Action) => `${action.kind} ${subjectOf(action)}`;
  const known = new Set(planned.map(keyOf));
  const check = async () => {
    const facts = await observe(deps, keeper.lease);
    if (facts === undefined) return;
    const { actions } = (deps.plan ?? plan)(new Cluster({ ...facts, now: deps.clock.now() }));
    if (actions.some((action) => !isBookkeeping(action) && !known.has(keyOf(action)))) urgent.abort('urgent work');
  };
  // If the check fails, the pass only waits longer.
  const result = await keeper.during(
    () => work(urgent.signal),
    () => void check().catch(() => undefined),
  );
  return { result, interrupted: urgent.signal.aborted };
}

interface Decision {
  readonly cluster: Cluster;
  readonly plan: Plan;
  /** When the pass first asked machines, by the monotonic clock; `undefined`: it asked none. */
  readonly askedAt: number | undefined;
}

/**
 * Plans first from EC2 alone, because the replacement of a missing machine must not wait for the answers of others. If
 * that gives no actions, it asks machines, and asks more as long as the plan needs them.
 */
async function decide(
  deps: PassDependencies,
  keeper: LeaseKeeper,
  facts: Facts,
  askNow: boolean,
): Promise<Decision | 'interrupted'> {
  let observation: Observation = facts.observation;
  let askedAt: number | undefined;
  const { ingress } = facts.committed.deployment;
  const hasIngress = ingress !== undefined;
  let mayReadTargets = hasPostponed(observation.balancer);
  for (;;) {
    const cluster = new Cluster({ ...facts, observation, now: deps.clock.now() });
    const decided = (deps.plan ?? plan)(cluster);
    const unanswered = decided.ask.filter((id) => observation.probes?.has(id) !== true);
    if (unanswered.length === 0 && mayReadTargets && decided.actions.length === 0) {
      // Nothing else is to do, so there is time to wait for AWS's rate limit.
      mayReadTargets = false;
      const { result: balancer, interrupted } = await unlessUrgent(deps, keeper, [], (urgent) =>
        seeBalancer(deps, ingress, { fence: keeper.lease.fence, urgent }),
      );
      if (interrupted) return 'interrupted';
      observation = { ...observation, balancer };
      continue;
    }
    if (unanswered.length === 0) {
      const more = await askMore(deps, cluster, decided, (known, work) => unlessUrgent(deps, keeper, known, work));
      if (more === 'interrupted') return more;
      if (more === undefined) return { cluster, plan: decided, askedAt };
      observation = { ...observation, ...more };
      continue;
    }
    if (askedAt === undefined) {
      const isFirst = decided.actions.some((action) => !concernsBalancer(action));
      if (!askNow && (isFirst || decided.askCanWait)) return { cluster, plan: decided, askedAt };
    } else if (decided.actions.some(isDrastic)) {
      // Act on these answers now. Asking more machines would only make them older.
      return { cluster, plan: decided, askedAt };
    }
    askedAt ??= deps.clock.monotonic();
    // SSM refuses a whole command if one of its machines lacks the cluster's tag.
    const untagged = new Set(observation.instances.flatMap((one) => (one.untagged === true ? [one.id] : [])));
    const tagged = unanswered.filter((id) => !untagged.has(id));
    const known = decided.actions.filter(concernsBalancer);
    const { result: answers, interrupted } = await unlessUrgent(deps, keeper, known, (signal) =>
      askMachines(deps, { instanceIds: tagged, witnesses: cluster.trustedManagers, hasIngress, signal }),
    );
    if (interrupted) return 'interrupted';
    const silent = unanswered.filter((id) => !answers.has(id));
    const probes = new Map([...(observation.probes ?? []), ...answers]);
    for (const id of silent) probes.set(id, { kind: 'silent', why: 'failed', reason: 'no answer was collected' });
    observation = { ...observation, probes };
  }
}

async function performAll(
  deps: PassDependencies,
  keeper: LeaseKeeper,
  actions: readonly Action[],
  contextOf: (action: Action) => PerformContext,
  options: PassOptions,
): Promise<readonly Performed[]> {
  // The controller records what it begins before it acts, so that the next pass continues it after a crash.
  const records = actions.filter(({ kind }) => kind === 'beginOperation');
  const recorded = await performLanes(deps, keeper, records, contextOf, options);
  if (recorded.length < records.length || recorded.some(({ outcome }) => !outcome.ok)) return recorded;
  const others = actions.filter(({ kind }) => kind !== 'beginOperation');
  return [...recorded, ...(await performLanes(deps, keeper, others, contextOf, options))];
}

async function performLanes(
  deps: PassDependencies,
  keeper: LeaseKeeper,
  actions: readonly Action[],
  contextOf: (action: Action) => PerformContext,
  options: PassOptions,
): Promise<readonly Performed[]> {
  const lanes = await Promise.all(
    lanesOf(actions).map(async (lane) => {
      const performed: Performed[] = [];
      for (const action of lane) {
        if (!options.mayAct()) break;
        await keeper.ensureFresh();
        const context = contextOf(action);
        if (!context.isCurrent() || context.signal.aborted) break;
        const outcome = await attempt(deps, action, context);
        performed.push({ action, outcome });
        if (!outcome.ok) break;
      }
      return performed;
    }),
  );
  return lanes.flat();
}

async function attempt(deps: PassDependencies, action: Action, context: PerformContext): Promise<ActionOutcome> {
  try {
    return await deps.perform(action, context);
  } catch (error) {
    if (error instanceof LeaseLostError) throw error;
    return { ok: false, code: errorCode(error), message: errorMessage(error), retry: 'backoff' };
  }
}
