import { compareText } from '../../base/text/text-order.ts';
import { MINUTE, type Milliseconds, SECOND, type Timestamp } from '../../base/time.ts';
import { hasDeadSite } from '../addresses/sites.ts';
import type { ListedService, ServiceList } from '../seen/service-list.ts';
import type { WatchedService } from './records.ts';
import {
  describeCrashLoop,
  findCrashLoop,
  findServiceSymptom,
  isCrashLoopOver,
  keepLatestFailures,
  type ServiceSymptom,
  seemsFixed,
} from './symptoms.ts';

/**
 * The durations that decide when people are told that a service is down or back. Most are ten seconds short of whole
 * minutes, because the controller checks about once a minute.
 */
const ALERT_TIMES = {
  /** A service counts as down when its problem, such as missing tasks, has lasted this long. */
  lasting: 110 * SECOND,
  /** A service is back when it has worked for this long. */
  calm: 170 * SECOND,
  /**
   * If a service's last task failure is at least this old, no task has failed since the controller's previous check.
   */
  quiet: 50 * SECOND,
  /**
   * A `Service Down` or `Service Back` event also names the services whose own event would come up to this much later.
   */
  together: MINUTE,
  /**
   * If the services of a `Service Down` or `Service Back` event began to fail less than this long ago, the event may
   * wait for one more check, so that it can also name other services that are almost due.
   */
  fresh: 140 * SECOND,
  /**
   * How long a running deployment or rollout may delay the message about a failing service. With the minute before the
   * first check and the minute after the last check, people are still notified within ten minutes.
   */
  excuse: 470 * SECOND,
  /** A service's problem that begins this soon after a deployment counts as a part of that deployment. */
  deployment: 110 * SECOND,
} as const;

/** A service is only reported after this many checks, so that a period without answers can't cause an event. */
const REQUIRED_CHECKS = 3;
/** If two checks are further apart than this, the service may have worked between them. */
const MAX_GAP_BETWEEN_CHECKS = 150 * SECOND;
/**
 * How much the computed time of one task failure may differ between two checks. A manager reports only the failure's
 * age, and its report takes a while to arrive.
 */
const FAILURE_TIME_TOLERANCE = 15 * SECOND;
/** The maximum number of failing services that the controller remembers. More would not fit into one DynamoDB item. */
const MAX_WATCHED_SERVICES = 1_000;

/** What one check of the services found. */
export interface ServicesCheck {
  readonly list: ServiceList;
  /** Whether the service has a URL without a healthy load balancer target, or `undefined` if that is unknown. */
  hasDeadAddress(service: string): boolean | undefined;
  /** True while the controller drains or replaces machines on purpose. */
  readonly isRollingOut: boolean;
  /** The services that a command such as `deploy` has waited for, and has found down. @default none */
  readonly reportedDown?: ReadonlySet<string>;
  /** By service name: the command that the service's failed release has recommended. @default none */
  readonly rescueCommands?: ReadonlyMap<string, string>;
  readonly now: Timestamp;
}

export interface ServicesVerdict {
  /** The services to remember for the next check, sorted by name. */
  readonly services: readonly WatchedService[];
  /** The services that have gone down, and that a `Service Down` event should name now. */
  readonly down: readonly WatchedService[];
  /** The services for a `Service Back` event. The `why` of each service says how its trouble ended. */
  readonly back: readonly WatchedService[];
}

/** How close a service is to its next event, which is either `Service Down` or `Service Back`. */
type EventReadiness =
  /** The service causes an event in this check. */
  | 'causesEvent'
  /**
   * The service causes no `Service Down` or `Service Back` event yet. But if another service causes one, that event
   * lists this service too, so that people get one message for both.
   */
  | 'joinsEvent'
  /**
   * The service has failed in two checks, which may have been two unrelated short outages. After one more failed check,
   * it can be named in another service's event.
   */
  | 'needsAnotherCheck'
  | 'notReady';

/** What one check has concluded about one service. */
interface ServiceJudgement {
  readonly watched: WatchedService;
  readonly readiness: EventReadiness;
  /** How the service's trouble has ended, such as `it works again`, for the event `Service Back`. */
  readonly ending?: string;
  /**
   * True if the controller doesn't store the service as failing for its next check, unless a `Service Down` event names
   * the service in this check.
   */
  readonly isTransient?: boolean;
  /** True if a command has found the service down, so that its event waits for no other service. */
  readonly isReported?: boolean;
  /**
   * True if the service has failed long enough for a `Service Down` event, but causes none yet, because a deployment or
   * a replacement of machines may explain the failure.
   */
  readonly isExcused?: boolean;
}

/** A service with the problem (symptom) that this check has found, such as missing tasks or a dead URL. */
interface SymptomaticService {
  readonly service: ListedService;
  readonly symptom: ServiceSymptom;
}

/**
 * Decides which services have gone down, and which services are back.
 * Safety 25: people are notified once when a service goes down, and once when it is back.
 */
export function judgeServices(before: readonly WatchedService[], check: ServicesCheck): ServicesVerdict {
  const listed = new Map(check.list.services.map((service) => [service.name, service]));
  const previouslyFailing = new Map(before.map((service) => [service.name, service]));
  // The services that were failing before come first, so that `MAX_WATCHED_SERVICES` never drops one of them.
  const judgements = [...new Set([...previouslyFailing.keys(), ...listed.keys()])]
    .flatMap((name) => judgeService(previouslyFailing.get(name), listed.get(name), check) ?? [])
    .slice(0, MAX_WATCHED_SERVICES)
    .sort((a, b) => compareText(a.watched.name, b.watched.name));

  const notYetDown = judgements.filter(({ watched }) => watched.toldAt === undefined);
  const alreadyDown = judgements.filter(({ watched }) => watched.toldAt !== undefined);
  const down = chooseServicesForEvent(notYetDown, check.now);
  const back = chooseServicesForEvent(alreadyDown, check.now);

  const markNotified = ({ watched: { name, kind, cause, why, since } }: ServiceJudgement): WatchedService => {
    const rescue = check.rescueCommands?.get(name);
    return { name, kind, cause, why, since, toldAt: check.now, ...(rescue && { rescue }) };
  };
  return {
    services: judgements
      .filter((judgement) => (judgement.isTransient ? down.has(judgement) : !back.has(judgement)))
      .map((judgement) => (down.has(judgement) ? markNotified(judgement) : judgement.watched)),
    down: [...down].map(markNotified),
    back: [...back].map(({ watched, ending = watched.why }) => ({ ...watched, why: ending })),
  };
}

/** Chooses the services that one event names, so that a common cause gives people one message instead of many. */
function chooseServicesForEvent(judgements: readonly ServiceJudgement[], now: Timestamp): Set<ServiceJudgement> {
  const causing = judgements.filter(({ readiness }) => readiness === 'causesEvent');
  if (causing.length === 0) return new Set();

  const areOthersAboutToJoin = judgements.some(({ readiness }) => readiness === 'needsAnotherCheck');
  const canWait = causing.every(({ watched, isReported }) => !isReported && now - watched.since < ALERT_TIMES.fresh);
  if (areOthersAboutToJoin && canWait) return new Set();

  const isNamed = (judgement: ServiceJudgement): boolean => {
    if (judgement.readiness === 'causesEvent' || judgement.readiness === 'joinsEvent') return true;
    return judgement.isExcused === true && causing.some((other) => isEquallyDown(judgement, other));
  };
  return new Set(judgements.filter(isNamed));
}

/** Two services with the same kind of problem for the same time probably share a cause, so an event names both. */
function isEquallyDown({ watched: a }: ServiceJudgement, { watched: b }: ServiceJudgement): boolean {
  return a.kind === b.kind && a.since <= b.since + ALERT_TIMES.together;
}

function rateByDuration(lasted: Milliseconds, needed: Milliseconds): EventReadiness {
  if (lasted >= needed) return 'causesEvent';
  return lasted >= needed - ALERT_TIMES.together ? 'joinsEvent' : 'notReady';
}

/**
 * Delays an event until three checks have confirmed a service's state. After two, the service may only join another
 * service's event.
 */
function limitByChecks(readiness: EventReadiness, checks: number): EventReadiness {
  if (checks >= REQUIRED_CHECKS) return readiness;
  return readiness !== 'notReady' && checks === REQUIRED_CHECKS - 1 ? 'joinsEvent' : 'notReady';
}

function countOneMoreCheck(before: WatchedService | undefined): number {
  return Math.min(REQUIRED_CHECKS, (before?.checks ?? 0) + 1);
}

function keepUnchanged(before: WatchedService | undefined): ServiceJudgement | undefined {
  return before && { watched: before, readiness: 'notReady' };
}

/** Judges one service. Returns `undefined` if there is nothing to remember about the service. */
function judgeService(
  before: WatchedService | undefined,
  service: ListedService | undefined,
  check: ServicesCheck,
): ServiceJudgement | undefined {
  if (service === undefined) return judgeUnlistedService(before, check);
  if (!service.isWatched) return judgeRecovery(before, 'its label opts out of messages', check.now);

  const isUrlDead = service.visits ? hasDeadSite(service.visits) : check.hasDeadAddress(service.name);
  // If the service was reported down and its crash loop is over, the old task failures are ignored. Otherwise the long
  // gap between two outages would look like a slow crash loop, and would delay `Service Back`.
  const hasLoopEnded = before?.toldAt !== undefined && isCrashLoopOver(service);
  const symptom = findServiceSymptom(hasLoopEnded ? { ...service, failures: [] } : service, isUrlDead);
  if (symptom !== undefined) return judgeSymptom(before, { service, symptom }, check);

  if (service.wanted === 0) {
    return judgeRecovery(before, service.done > 0 ? 'it has finished' : 'it has no replicas', check.now);
  }
  if (before?.kind === 'address' && isUrlDead === undefined) return keepUnchanged(before);
  if (before?.toldAt !== undefined) return judgeWorkingAgain(before, service, check.now);
  // The service has no problem at this moment, but its recent task failures still count as a crash loop. Each
  // deployment gives a crashing service a new task, which works for a moment.
  if (findCrashLoop(service).length > 0)
    return judgeUnreportedFailure(before, { service, symptom: describeCrashLoop(service) }, check);
  return judgeEarlySlowLoop(service, check.now);
}

/**
 * Judges a service that was failing, and that the manager no longer lists. It counts as removed, unless the manager's
 * list was truncated.
 */
function judgeUnlistedService(before: WatchedService | undefined, check: ServicesCheck): ServiceJudgement | undefined {
  const { services, total, hasAllSuspects } = check.list;
  if (services.length >= total) return judgeRecovery(before, 'it was removed', check.now);
  const isTroubleOver = hasAllSuspects && before !== undefined && check.hasDeadAddress(before.name) === false;
  return isTroubleOver ? judgeRecovery(before, 'it works again, or was removed', check.now) : keepUnchanged(before);
}

/** Judges a service that has a problem: it is still down, its earlier trouble continues, or a new trouble begins. */
function judgeSymptom(
  before: WatchedService | undefined,
  { service, symptom }: SymptomaticService,
  check: ServicesCheck,
): ServiceJudgement {
  if (before?.toldAt !== undefined) {
    const checks =
      symptom.kind === 'crashes' && hasWorkedSinceLastCheck(service) ? countOneMoreCheck(before) : undefined;
    // True if the service was deployed again after a failed release had left it down. The command that this release
    // recommended (`rescue`) is then obsolete.
    const isRedeployed = before.rescue !== undefined && service.changedFor < check.now - before.toldAt;
    return {
      watched: { ...before, ...symptom, worksSince: undefined, checks, ...(isRedeployed && { rescue: undefined }) },
      readiness: 'notReady',
    };
  }

  // True if the service's earlier problem was a crash loop that ended before the current problem began. That is so if
  // the loop's failures are too old, or if the previous check found all tasks running.
  const isAfterLoop = before?.kind !== symptom.kind && (isCrashLoopOver(service) || before?.worksSince !== undefined);
  const isNewTrouble = hasCaughtUp(before, service) || isAfterLoop;
  const judgement = judgeUnreportedFailure(isNewTrouble ? undefined : before, { service, symptom }, check);
  if (judgement.readiness === 'causesEvent') return judgement;
  return { ...judgement, readiness: judgeEarlySlowLoop(service, check.now)?.readiness ?? judgement.readiness };
}

/** Judges a service that was reported down and works now. A new task failure restarts the wait for `Service Back`. */
function judgeWorkingAgain(
  before: WatchedService,
  service: ListedService,
  now: Timestamp,
): ServiceJudgement | undefined {
  const failedAt = now - (service.failures[0] ?? Infinity);
  const hasFailedAgain = failedAt > (before.worksSince ?? -Infinity) + FAILURE_TIME_TOLERANCE;
  if (!hasFailedAgain) return judgeRecovery(before, 'it works again', now);

  // After a crash loop, the service counts as working since its last task failure, although the end of the loop only
  // shows later.
  const worksSince = before.kind === 'crashes' ? failedAt : now;
  const checks = before.worksSince === undefined && hasWorkedSinceLastCheck(service) ? before.checks : 0;
  return judgeRecovery({ ...before, worksSince, checks }, 'it works again', now);
}

/**
 * True if all of the service's tasks run, and none has failed since the controller's previous check. It is too early to
 * tell whether a crash loop has ended. If it has, this check counts as one of those that `Service Back` needs.
 */
function hasWorkedSinceLastCheck({ running, wanted, failures: [newest = 0] }: ListedService): boolean {
  return running >= wanted && newest >= ALERT_TIMES.quiet;
}

/**
 * Counts the checks that have seen a service fail. After a long gap the count starts again, because the service may
 * have worked meanwhile. It restarts only once, so that a manager that rarely answers still leads to an event.
 */
function countChecks(
  now: Timestamp,
  before: WatchedService | undefined,
  loopBeganAt: Timestamp | undefined,
): { checks: number; seenAt?: Timestamp } {
  const checks = countOneMoreCheck(before);
  const seenAt = before === undefined ? now : before.seenAt;
  if (seenAt === undefined) return { checks };
  // True if the current crash loop may be a new one: the previous check found all tasks running, and no task failed for
  // a long time after it. The count of checks then starts again.
  const mayBeNewLoop = (loopBeganAt ?? 0) - (before?.worksSince ?? now) >= ALERT_TIMES.lasting;
  return now - seenAt > MAX_GAP_BETWEEN_CHECKS || mayBeNewLoop ? { checks: 1 } : { checks, seenAt: now };
}

/** Returns the time of the oldest failure, or `undefined` if there are no failures. */
function findStartOfLoop(failureAges: readonly Milliseconds[], now: Timestamp): Timestamp | undefined {
  return failureAges.length === 0 ? undefined : now - Math.max(...failureAges);
}

/**
 * True if the tasks that were missing at the previous check have started. A service that keeps growing or losing
 * machines lacks different tasks at each check, which is no lasting trouble.
 */
function hasCaughtUp(before: WatchedService | undefined, service: ListedService): boolean {
  if (before?.kind !== 'tasks') return false;
  const { running, isStarting, wasJustWhole, failures } = service;
  const hasFailedLately = failures.some((age) => age < ALERT_TIMES.calm);
  if (wasJustWhole && !hasFailedLately) return true;
  return isStarting && running >= (before.wanted ?? Infinity);
}

/**
 * Judges a service whose problem has ended, and decides whether it has worked long enough for a `Service Back` event.
 * Returns `undefined`, so that the service is forgotten, if it was never reported down.
 */
function judgeRecovery(
  before: WatchedService | undefined,
  ending: string,
  now: Timestamp,
): ServiceJudgement | undefined {
  if (before?.toldAt === undefined) return undefined;
  const { worksSince = now } = before;
  const checks = before.worksSince === undefined ? 1 : countOneMoreCheck(before);
  const readiness = limitByChecks(rateByDuration(now - worksSince, ALERT_TIMES.calm), checks);
  return { watched: { ...before, worksSince, checks }, readiness, ending };
}

/** A failing service that people have not been notified of yet. */
interface UnreportedFailure extends SymptomaticService {
  /** The ages of the task failures in the current crash loop, the newest first. Empty without a crash loop. */
  readonly loop: readonly Milliseconds[];
  readonly watched: WatchedService & { readonly checks: number };
}

/** Adds this check to the stored record of a failing service. */
function recordUnreportedFailure(
  before: WatchedService | undefined,
  { service, symptom }: SymptomaticService,
  { now, isRollingOut }: ServicesCheck,
): UnreportedFailure {
  const loop = symptom.kind === 'crashes' ? keepLatestFailures(findCrashLoop(service)) : [];
  const [newestFailureAge = 0] = loop;
  const since = before?.since ?? now - (loop.at(-1) ?? 0);
  const checkCount = countChecks(now, before, findStartOfLoop(loop, now));
  // True if the service only lacks tasks because the controller is draining or replacing machines, and Swarm is moving
  // the tasks. This is decided at the problem's first check, and again after a long gap between checks, because the
  // problem may be a new one by then.
  const isMoved = checkCount.checks === 1 ? isRollingOut && service.isStarting : before?.isMoved === true;
  const runsBetweenCrashes = loop.length > 0 && service.running >= service.wanted;
  const watched = {
    name: service.name,
    ...symptom,
    since,
    ...checkCount,
    ...(isMoved && { isMoved }),
    ...(service.follows === 'load' && { wanted: before?.wanted ?? service.wanted }),
    ...(runsBetweenCrashes && { worksSince: now - newestFailureAge }),
  };
  return { service, symptom, loop, watched };
}

/** Decides whether a failing service that people have not been notified of yet should now cause `Service Down`. */
function judgeUnreportedFailure(
  before: WatchedService | undefined,
  symptomatic: SymptomaticService,
  check: ServicesCheck,
): ServiceJudgement {
  const failure = recordUnreportedFailure(before, symptomatic, check);
  const { service, symptom, loop, watched } = failure;
  const [newestFailureAge = 0] = loop;
  // A service whose crash loop has ended is forgotten. Otherwise its next task failures would seem to be part of one
  // long outage since that loop.
  const hasLoopEnded = loop.length > 0 && isCrashLoopOver(service) && newestFailureAge >= ALERT_TIMES.calm;
  if (hasLoopEnded) return { watched, readiness: 'notReady', isTransient: true };
  // If a command such as `deploy` has also found the service down, send the event at once, even during a deployment.
  if (check.reportedDown?.has(service.name)) return { watched, readiness: 'causesEvent', isReported: true };

  const age = check.now - watched.since;
  // How long the controller has seen the service's problem without a long gap between its checks. After such a gap this
  // is 0, so that a deployment from before the gap no longer counts as the problem's cause.
  const seenFor = watched.seenAt === undefined ? 0 : age;
  const mayBeDeployment =
    age < ALERT_TIMES.excuse && (watched.isMoved === true || isBeingDeployed(service, symptom, seenFor));
  if (!mayBeDeployment) return { watched, readiness: rateUnreportedFailure(failure, age) };

  const isDownNow = service.running < service.wanted || symptom.kind === 'address';
  const isExcused = isDownNow && watched.checks >= REQUIRED_CHECKS && age >= ALERT_TIMES.lasting;
  return { watched, readiness: 'notReady', isExcused };
}

/**
 * Decides whether a service that fails outside a deployment has failed long enough for a `Service Down` event. Either
 * the controller's own checks or the times of task failures that Swarm has recorded can show that.
 */
function rateUnreportedFailure(
  { service, loop, watched: { checks } }: UnreportedFailure,
  age: Milliseconds,
): EventReadiness {
  const [newestFailureAge = 0] = loop;
  const isLooping = loop.length > 0;
  // How long the problem is known to have lasted. While all tasks of a crash loop run, the time since the last task
  // failure doesn't count, because the loop may be over.
  const lasted = service.running < service.wanted ? age : age - newestFailureAge;
  const byChecks = limitByChecks(rateByDuration(lasted, ALERT_TIMES.lasting), isLooping ? checks + 1 : checks);
  if (byChecks === 'joinsEvent' && !isLooping && checks < REQUIRED_CHECKS) return 'needsAnotherCheck';

  // Also rate the failure by the time from the crash loop's first task failure to its last. If that time is long
  // enough, `Service Down` needs no further checks by the controller, because Swarm has recorded those times.
  const byFailures = rateByDuration((loop.at(-1) ?? 0) - newestFailureAge, ALERT_TIMES.lasting);
  return byFailures === 'causesEvent' || byChecks === 'notReady' ? byFailures : byChecks;
}

/**
 * Judges a service whose tasks have failed twice and far apart, which is one failure short of a crash loop. Such a
 * service causes no `Service Down` event of its own. If another service causes one, the event names this service too,
 * because the two probably fail for the same reason.
 */
function judgeEarlySlowLoop(service: ListedService, now: Timestamp): ServiceJudgement | undefined {
  const loop = findCrashLoop(service, 2);
  // The ages of the last two task failures. Failures of an earlier, fast crash loop are dropped, because the long gap
  // after them would look like the pace of a slow loop.
  const [newest = 0, older = 0] = loop.length > 2 ? keepLatestFailures(loop) : loop;
  const mayBeDeployment = service.isUpdating || seemsFixed(service);
  if (mayBeDeployment || rateByDuration(older - newest, ALERT_TIMES.lasting) === 'notReady') return undefined;
  const watched = { name: service.name, ...describeCrashLoop(service), since: now - older };
  return { watched, readiness: 'joinsEvent', isTransient: true };
}

/**
 * True if a deployment explains the service's problem. It doesn't explain a task that fails after the update has ended.
 */
function isBeingDeployed(service: ListedService, { kind }: ServiceSymptom, symptomAge: Milliseconds): boolean {
  if (service.isUpdating || (kind === 'crashes' && seemsFixed(service))) return true;
  return service.changedFor <= symptomAge + ALERT_TIMES.deployment && (service.isStarting || kind === 'address');
}
