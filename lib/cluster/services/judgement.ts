/** What a check concludes about one service, and how long it takes until people are notified. */
import { MINUTE, type Milliseconds, SECOND, type Timestamp } from '../../base/time.ts';
import type { ListedService, ServiceList } from '../seen/service-list.ts';
import type { WatchedService } from './records.ts';
import type { ServiceSymptom } from './symptoms.ts';

/**
 * The durations that decide when people are told that a service is down or back. Most are ten seconds short of whole
 * minutes, because the controller checks about once a minute.
 */
export const ALERT_TIMES = {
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
export const REQUIRED_CHECKS = 3;

/** What one check of the services found. */
export interface ServicesCheck {
  readonly list: ServiceList;
  /** Whether the load balancer can't bring visitors to the service, or `undefined` if that is unknown. */
  hasDeadAddress(service: string, visits?: ListedService['visits']): boolean | undefined;
  /** True while the controller drains or replaces machines on purpose. */
  readonly isRollingOut: boolean;
  /** The services that a command such as `deploy` has waited for, and has found down. @default none */
  readonly reportedDown?: ReadonlySet<string>;
  readonly now: Timestamp;
}

/** How close a service is to its next event, which is either `Service Down` or `Service Back`. */
export type EventReadiness =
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
export interface ServiceJudgement {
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
export interface SymptomaticService {
  readonly service: ListedService;
  readonly symptom: ServiceSymptom;
}

/**
 * Whether a service that was reported down has since worked for minutes. A failure is then a new outage for the views,
 * although people get no second message for it.
 */
export function hasWorkedForMinutes({ toldAt, worksSince }: WatchedService, now: Timestamp): boolean {
  return toldAt !== undefined && now - (worksSince ?? now) >= ALERT_TIMES.lasting;
}

export function rateByDuration(lasted: Milliseconds, needed: Milliseconds): EventReadiness {
  if (lasted >= needed) return 'causesEvent';
  return lasted >= needed - ALERT_TIMES.together ? 'joinsEvent' : 'notReady';
}

/**
 * Delays an event until three checks have confirmed a service's state. After two, the service may only join another
 * service's event.
 */
export function limitByChecks(readiness: EventReadiness, checks: number): EventReadiness {
  if (checks >= REQUIRED_CHECKS) return readiness;
  return readiness !== 'notReady' && checks === REQUIRED_CHECKS - 1 ? 'joinsEvent' : 'notReady';
}

export function countOneMoreCheck(before: WatchedService | undefined): number {
  return Math.min(REQUIRED_CHECKS, (before?.checks ?? 0) + 1);
}
