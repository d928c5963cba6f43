import { compareText } from '../../../base/text/text-order.ts';
import { MINUTE, type Milliseconds, SECOND, type Timestamp } from '../../../base/time.ts';
import { describeReplicaProblem, type ReplicaWish, readReplicaLabels } from '../../../cluster/replicas/labels.ts';
import type { QuietPeriod, ReplicaReason, ScaledService, ScalingRecord } from '../../../cluster/replicas/records.ts';
import type { ListedAutoscaledService, ReplicaList } from '../../../cluster/seen/replica-list.ts';
import { canonicalJson } from '../../../spec/canonical-json.ts';
import { IpAddresses } from './ip-addresses.ts';
import { collectTaskFigures, isWarm, type ReplicaReadings, type TaskFigures } from './readings.ts';
import { computeNeededReplicas, largestStep, usedPercent } from './wanted-replicas.ts';

/** A request to scale a service to `replicas`, which applies only if the service still has this version in Swarm. */
export interface ScaleOrder {
  readonly id: string;
  readonly version: number;
  readonly replicas: number;
}

interface ReplicaPlan {
  /** The entries for the scaling record. An entry without changes is the same object as before. */
  readonly services: readonly ScaledService[];
  readonly orders: readonly ScaleOrder[];
}

/** No scaling this soon after an update, as `everswarm deploy` still checks it and the figures mix two versions. */
const SETTLING_TIME = MINUTE;
/**
 * If only a service's CPU use has changed, its entry in DynamoDB is written again only if the use differs by this many
 * percentage points, and the entry is at least this old.
 */
const SIGNIFICANT_CHANGE = { points: 5, after: 15 * MINUTE };

/**
 * Decides the number of replicas for each service that has the labels for scaling.
 * Safety 27: the number stays in the service's range, and never changes during an update.
 */
export function planReplicas(before: ScalingRecord | undefined, readings: ReplicaReadings): ReplicaPlan {
  const previousById = new Map(before?.services.map((previous) => [previous.id, previous]));
  const { list, now } = readings;
  const addresses = new IpAddresses();
  const planned = list.services.flatMap((service) => {
    const previousEntry = previousById.get(service.id);
    const { id, name, replicas, version } = service;
    const settled = previousEntry?.asked?.to === replicas ? afterScaling(previousEntry) : previousEntry;
    // If somebody else has changed the number of replicas, decide without the service's earlier CPU measurements. The
    // controller then needs five new minutes of low load before it lowers that number.
    const decision = decideReplicas(service, settled?.replicas === replicas ? settled : undefined, readings);
    if (decision === undefined) return [];
    const { to, ...verdict } = limitToFreeAddresses(decision, service, addresses);
    const { used, wish: policy } = verdict;
    const asked = to === undefined ? undefined : policy && { at: now, from: replicas, to, used, target: policy.target };
    const entry: ScaledService = { id, name, at: now, replicas, ...verdict, asked, last: settled?.last };
    const orders = to === undefined ? [] : [{ id, version, replicas: to }];
    return [
      { entry: previousEntry === undefined || isWorthStoring(previousEntry, entry) ? entry : previousEntry, orders },
    ];
  });
  return {
    services: planned.map(({ entry }) => entry).sort((a, b) => compareText(a.name, b.name)),
    orders: planned.flatMap(({ orders }) => orders),
  };
}

/** Updates a service's entry after the scaling that the controller asked for has happened. */
export function afterScaling({ asked, ...entry }: ScaledService): ScaledService {
  return asked === undefined ? entry : { ...entry, replicas: asked.to, last: asked };
}

/** The instance ids of the machines whose tasks' CPU use is needed to decide about scaling. */
export function machinesToAsk(list: ReplicaList, machines: ReplicaReadings['machines']): readonly string[] {
  const tasks = list.services.flatMap((service) => {
    const isScaled = readReplicaLabels(service)?.wish !== undefined && findReasonNotToScale(service) === undefined;
    return isScaled ? service.tasks.filter(isWarm) : [];
  });
  return [...new Set(tasks.flatMap(({ nodeId = '' }) => machines.get(nodeId) ?? []))].sort(compareText);
}

interface Decision extends Pick<ScaledService, 'wish' | 'used' | 'why' | 'quiet'> {
  /** The new number of replicas. @default the number stays as it is */
  readonly to?: number;
}

const SCALING: ReplicaReason = { kind: 'scaling' };

function decideReplicas(
  service: ListedAutoscaledService,
  previousEntry: ScaledService | undefined,
  readings: ReplicaReadings,
): Decision | undefined {
  const labels = readReplicaLabels(service);
  if (labels === undefined) return undefined;
  const { wish: policy, problems } = labels;
  if (policy === undefined) return { why: { kind: 'refused', problem: describeReplicaProblem(problems[0]) } };
  const reasonNotToScale = findReasonNotToScale(service);
  if (reasonNotToScale !== undefined) return { wish: policy, why: reasonNotToScale };
  const { replicas } = service;
  if (clampToRange(policy, replicas) !== replicas)
    return { wish: policy, why: SCALING, to: clampToRange(policy, replicas) };

  const figures = collectTaskFigures(service, readings);
  const seen = { wish: policy, used: usedPercent(policy, figures) };
  const needed = computeNeededReplicas(replicas, policy, figures);
  const wanted = clampToRange(policy, Math.min(needed, largestStep(replicas)));
  if (wanted > replicas && figures.unplaced === 0) return { ...seen, why: SCALING, to: wanted };
  if (wanted >= replicas) return { ...seen, why: explainNoChange(needed - replicas, figures) };

  const { now } = readings;
  const earlier = isSame(previousEntry?.wish, policy) ? previousEntry?.quiet : undefined;
  const quiet = extendQuietPeriod(earlier, { at: now, wanted, covered: figures.covered }, replicas);
  const to = findHighestNeed(quiet);
  const shrinksAt = quiet.since + QUIET_FOR;
  if (now >= shrinksAt) return { ...seen, quiet, why: SCALING, to };
  return { ...seen, quiet, why: { kind: 'quiet', to, shrinksAt } };
}

/** Limits a service's growth, so that its networks keep their reserve of free IP addresses. */
function limitToFreeAddresses(
  decision: Decision,
  { replicas, networks }: ListedAutoscaledService,
  addresses: IpAddresses,
): Decision {
  const { to = replicas, ...verdict } = decision;
  if (to <= replicas) return decision;
  const { tasks, full } = addresses.take(networks, to - replicas);
  if (tasks > 0) return { ...verdict, to: replicas + tasks };
  const problem = `the network ${full} has no IP addresses for more tasks. See \`everswarm docs ip-addresses\``;
  return { ...verdict, why: { kind: 'refused', problem } };
}

/**
 * Finds a reason not to scale a service now. Updates are such a reason, because any write to a service ends its update
 * or resumes a paused one, and overwrites the service's definition that Swarm would roll back to.
 */
function findReasonNotToScale({
  replicas,
  update,
  deployedFor = Infinity,
}: ListedAutoscaledService): ReplicaReason | undefined {
  if (replicas === 0) return { kind: 'off' };
  if (update === 'updating' || update === 'rollback_started') return { kind: 'updating' };
  if (update === 'paused' || update === 'rollback_paused') return { kind: 'paused' };
  return deployedFor < SETTLING_TIME ? { kind: 'deployed' } : undefined;
}

function clampToRange({ min, max }: ReplicaWish, replicas: number): number {
  return Math.min(max, Math.max(min, replicas));
}

/** Explains why a service keeps its replicas. @param lacking how many more replicas its CPU use asks for */
function explainNoChange(
  lacking: number,
  { measured, load, silent, silentMachine, unplaced }: TaskFigures,
): ReplicaReason {
  if (unplaced > 0) return { kind: 'unplaced', tasks: unplaced };
  if (silent > 0) return { kind: 'silent', tasks: silent, machine: silentMachine };
  if (measured.length === 0 || (load === 0 && measured.some(({ cpus }) => cpus > 0))) return { kind: 'starting' };
  if (lacking > 0) return { kind: 'most' };
  return { kind: lacking < 0 ? 'least' : 'steady' };
}

function isWorthStoring(previousEntry: ScaledService, entry: ScaledService): boolean {
  const facts = ({ at, used, ...others }: ScaledService) => others;
  if (!isSame(facts(previousEntry), facts(entry))) return true;
  return (
    entry.at - previousEntry.at >= SIGNIFICANT_CHANGE.after &&
    Math.abs((entry.used ?? 0) - (previousEntry.used ?? 0)) >= SIGNIFICANT_CHANGE.points
  );
}

/** Compares two objects regardless of the order of their fields, because DynamoDB returns fields in any order. */
function isSame(first: object | undefined, other: object): boolean {
  return canonicalJson(first) === canonicalJson(other);
}

/** A service shrinks only after it has needed fewer replicas for this long, and to the highest need of that period. */
export const QUIET_FOR = 5 * MINUTE;
/** Two CPU measurements further apart than this count as having a gap, whatever period the machines say they cover. */
const MAX_TIME_BETWEEN_READINGS = 150 * SECOND;
/** An SSM command takes up to this long to reach a machine. */
const MAX_DELIVERY_TIME = 20 * SECOND;

interface CpuMeasurement {
  readonly at: Timestamp;
  readonly wanted: number;
  /** The length of the period before `at` over which the CPU use was measured. */
  readonly covered: Milliseconds;
}

/**
 * Adds a CPU measurement that needs fewer than `replicas` to the period of low load, after which a service shrinks.
 * After a gap between measurements the period begins again, because the load may have been high in the gap.
 */
function extendQuietPeriod(
  before: QuietPeriod | undefined,
  { at, wanted, covered }: CpuMeasurement,
  replicas: number,
): QuietPeriod {
  const between = at - (before?.results.at(-1)?.at ?? -Infinity);
  const hasGap = between < 0 || between > Math.min(MAX_TIME_BETWEEN_READINGS, covered + MAX_DELIVERY_TIME);
  if (before === undefined || hasGap) return { since: at, results: [{ at, wanted }] };
  // After the service has shrunk, earlier measurements that needed the new number of replicas no longer count as low
  // load.
  const lastHigh = before.results.findLastIndex((result) => result.wanted >= replicas);
  const recent = before.results.slice(lastHigh + 1).filter((result) => at - result.at < QUIET_FOR);
  return { since: before.results[lastHigh]?.at ?? before.since, results: [...recent, { at, wanted }] };
}

function findHighestNeed({ results }: QuietPeriod): number {
  return Math.max(...results.map(({ wanted }) => wanted));
}
