/** Decides when a failing service that people don't know about yet causes a `Service Down` event. */
import { type Milliseconds, SECOND, type Timestamp } from '../../base/time.ts';
import type { ListedService } from '../seen/service-list.ts';
import {
  ALERT_TIMES,
  countOneMoreCheck,
  type EventReadiness,
  limitByChecks,
  REQUIRED_CHECKS,
  rateByDuration,
  type ServiceJudgement,
  type ServicesCheck,
  type SymptomaticService,
} from './judgement.ts';
import type { WatchedService } from './records.ts';
import {
  describeCrashLoop,
  findCrashLoop,
  isCrashLoopOver,
  keepLatestFailures,
  type ServiceSymptom,
  seemsFixed,
} from './symptoms.ts';

/** If two checks are further apart than this, the service may have worked between them. */
const MAX_GAP_BETWEEN_CHECKS = 150 * SECOND;
/**
 * A manager suspects a health check only after it has failed for about this long, or longer. Counting that time keeps
 * the event, which is late already, from also waiting for other services (Safety 25).
 */
const UNSEEN_CHECK_FAILURE = 30 * SECOND;

/** A failing service that people have not been notified of yet. */
interface UnreportedFailure extends SymptomaticService {
  /** The ages of the task failures in the current crash loop, the newest first. Empty without a crash loop. */
  readonly loop: readonly Milliseconds[];
  readonly watched: WatchedService & { readonly checks: number };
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

/** Adds this check to the stored record of a failing service. */
function recordUnreportedFailure(
  before: WatchedService | undefined,
  { service, symptom }: SymptomaticService,
  { now, isRollingOut }: ServicesCheck,
): UnreportedFailure {
  const loop = symptom.kind === 'crashes' ? keepLatestFailures(findCrashLoop(service)) : [];
  const [newestFailureAge = 0] = loop;
  const unseenFor = symptom.kind === 'tasks' && service.mayBeUnhealthy ? UNSEEN_CHECK_FAILURE : 0;
  const since = before?.since ?? now - (loop.at(-1) ?? unseenFor);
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
export function judgeUnreportedFailure(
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
export function judgeEarlySlowLoop(service: ListedService, now: Timestamp): ServiceJudgement | undefined {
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
