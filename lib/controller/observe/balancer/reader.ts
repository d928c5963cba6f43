import type { ElasticLoadBalancingV2Client } from '@aws-sdk/client-elastic-load-balancing-v2';
import type { BalancerPace } from '../../../aws/calls/balancer-pace.ts';
import { splitIntoBatches } from '../../../aws/calls/in-batches.ts';
import { ObservationError } from '../../../aws/calls/observation-error.ts';
import type { Clock } from '../../../base/clock.ts';
import { SECOND } from '../../../base/time.ts';
import type { BalancerSeen, RouteSeen } from '../../../cluster/seen/balancer-seen.ts';
import type { Sighting } from '../../../cluster/seen/observation.ts';
import type { IngressDeployment } from '../../../spec/spec.ts';
import { type BalancerSources, type GroupTargets, observeBalancer } from './balancer.ts';
import type { BalancerMemory } from './memory.ts';
import { ARNS_PER_CALL, readServiceIdsByArn } from './tags.ts';
import { readTargets } from './target-groups.ts';

export interface ReaderParts {
  readonly client: ElasticLoadBalancingV2Client;
  readonly clock: Clock;
  readonly cluster: string;
  readonly pace: BalancerPace;
  readonly memory: BalancerMemory;
  /** How many target groups with cached targets are read again, at most, each time the load balancer is read. */
  readonly again: number;
}

interface ReadOptions {
  /** Reads only the targets of the services with these IDs, and never from the cache. @default all services */
  readonly services?: readonly string[] | undefined;
  /**
   * If true, the read doesn't wait for AWS's rate limit. Target groups that are not cached and can't be read at once
   * are skipped, and marked as postponed. @default false
   */
  readonly isHurried?: boolean;
  /** When this signal aborts, no further call starts, and targets that have not arrived stay unknown. */
  readonly signal?: AbortSignal;
}

/**
 * How many calls of the load balancer's rate limit stay unused when cached targets are read again, so that the
 * controller's next action doesn't have to wait.
 */
const CALLS_RESERVED_FOR_ACTIONS = 8;

/**
 * Reads a load balancer within AWS's rate limits. AWS lists the targets of only one target group per call, and 99 such
 * calls would use an account's whole allowance for ten seconds. So this reads the targets that are not cached, and
 * refreshes some of the others in turn.
 */
export async function readBalancer(
  parts: ReaderParts,
  ingress: IngressDeployment,
  options: ReadOptions = {},
): Promise<Sighting<BalancerSeen>> {
  await parts.pace.turn({ reads: ingress.redirectListenerArn === undefined ? 2 : 3 }, options.signal);
  if (options.signal?.aborted) return { seen: false, reason: TIMED_OUT };
  const sources: BalancerSources = {
    servicesOf: (arns) => readServiceIds(arns, parts, options),
    targetsOf: (groups) => readGroupTargets(groups, parts, options),
  };
  return await observeBalancer(parts.client, parts.cluster, ingress, sources);
}

const TIMED_OUT = 'AWS did not answer in time';

async function readServiceIds(
  arns: readonly string[],
  { client, clock, cluster, pace, memory }: ReaderParts,
  { signal }: ReadOptions,
): Promise<ReadonlyMap<string, string>> {
  const serviceIds = new Map(arns.flatMap((arn) => toEntryIfDefined(arn, memory.serviceOf(arn))));
  const uncachedArns = arns.filter((arn) => !serviceIds.has(arn));
  const read = async (batch: readonly string[]) => {
    await pace.turn({ reads: 1 }, signal);
    if (signal?.aborted) throw new ObservationError('DescribeTags', 'Late', TIMED_OUT);
    for (const [arn, serviceId] of await readServiceIdsByArn(client, cluster, batch)) {
      serviceIds.set(arn, serviceId);
      memory.noteService(arn, serviceId, clock.monotonic());
    }
  };
  await Promise.all(splitIntoBatches(uncachedArns, ARNS_PER_CALL).map(read));
  return serviceIds;
}

async function readGroupTargets(
  groups: ReadonlyMap<string, string>,
  { client, clock, pace, memory, again }: ReaderParts,
  { services, isHurried = false, signal }: ReadOptions,
): Promise<(groupArn: string) => GroupTargets> {
  memory.keep(services === undefined ? [...groups.keys()] : [], clock.monotonic());
  const requestedArns = [...groups].flatMap(([arn, serviceId]) =>
    services?.includes(serviceId) === false ? [] : [arn],
  );
  const arnsToRefresh = memory.inTurn().slice(0, again);
  const problems = new Map<string, string>();
  const reads: Promise<void>[] = [];
  const startRead = (arn: string) => {
    problems.set(arn, TIMED_OUT);
    const read = memory.readTargets(arn, clock.monotonic(), () => readTargets(client, arn, signal));
    const noteFailure = (error: unknown) => {
      if (error instanceof ObservationError) problems.set(arn, error.reason);
      else if (signal?.aborted !== true) throw error;
    };
    reads.push(read.catch(noteFailure));
    // Mark the read's error as handled for now. It is thrown below, after the waits for the rate limit.
    reads.at(-1)?.catch(() => undefined);
  };
  for (const arn of requestedArns.filter((candidateArn) => memory.targetsOf(candidateArn) === undefined)) {
    if (!isHurried) await pace.turn({ reads: 1 }, signal);
    if (signal?.aborted || (isHurried && !pace.takeSpare(0))) break;
    startRead(arn);
  }
  for (const arn of arnsToRefresh)
    if (signal?.aborted !== true && pace.takeSpare(CALLS_RESERVED_FOR_ACTIONS)) startRead(arn);
  await Promise.race([Promise.all(reads), waitForAbort(signal)]);
  return (arn) => {
    const targets = memory.targetsOf(arn);
    const problem = problems.get(arn);
    if (targets !== undefined) return { targets };
    const reason = problem ?? 'its targets were not read yet';
    return { targets: [], unread: { reason, isPostponed: problem === undefined } };
  };
}

function toEntryIfDefined(key: string, value: string | undefined): readonly (readonly [string, string])[] {
  return value === undefined ? [] : [[key, value]];
}

function waitForAbort(signal: AbortSignal | undefined): Promise<void> {
  return new Promise((resolve) => {
    if (signal?.aborted) resolve();
    signal?.addEventListener('abort', () => resolve(), { once: true });
  });
}

/**
 * How old a target group's cached health may be for judging whether its service is up: `healthy` applies if the group
 * had a healthy target, and `dead` otherwise. With these ages, checking 99 services takes about 50 reads a minute.
 */
const MAX_TARGET_AGE = { healthy: 110 * SECOND, dead: 25 * SECOND } as const;

/**
 * Reads again those targets whose cached state is too old to judge their service. Uses only the part of the rate limit
 * that no action needs.
 * @param signal when it aborts, targets that have not arrived are `unread`
 */
export async function refreshTargets(
  parts: ReaderParts,
  seen: BalancerSeen,
  signal: AbortSignal,
): Promise<BalancerSeen> {
  const { client, clock, pace, memory } = parts;
  const startedAt = clock.monotonic();
  const findRecentTargets = ({ targetGroupArn }: RouteSeen) => {
    const isHealthy = memory.targetsOf(targetGroupArn)?.some(({ state }) => state === 'healthy');
    return memory.targetsOf(targetGroupArn, startedAt - (isHealthy ? MAX_TARGET_AGE.healthy : MAX_TARGET_AGE.dead));
  };
  const reads: Promise<unknown>[] = [];
  const errors: unknown[] = [];
  for (const route of seen.routes) {
    const arn = route.targetGroupArn;
    const isDue = () => !signal.aborted && findRecentTargets(route) === undefined && memory.mayRefresh(arn);
    while (isDue() && !pace.takeSpare(CALLS_RESERVED_FOR_ACTIONS))
      await clock.sleep(SECOND, signal).catch(() => undefined);
    if (!isDue()) continue;
    const read = memory.refreshTargets(arn, clock.monotonic(), () => readTargets(client, arn, signal));
    const noteUnexpectedError = (error: unknown) => {
      if (!(error instanceof ObservationError) && !signal.aborted) errors.push(error);
    };
    reads.push(read.catch(noteUnexpectedError));
  }
  await Promise.race([Promise.all(reads), waitForAbort(signal)]);
  if (errors.length > 0) throw errors[0];
  const unread = { reason: 'its targets were not read in time', isPostponed: false };
  const routes = seen.routes.map((route) => {
    const targets = findRecentTargets(route);
    return { ...route, targets: targets ?? [], unread: targets === undefined ? unread : undefined };
  });
  return { ...seen, routes };
}
