import type { Milliseconds } from '../../../base/time.ts';
import { joinDatabasePatterns } from '../../docker/programs.ts';
import { mountsOf, type ServiceSpec } from '../../docker/service-spec.ts';
import {
  EARLY_CHECK_INTERVAL,
  hasCheck,
  healthCheckOf,
  healthSettingOf,
  healthTestOf,
  LONG_START_PERIOD,
  ownStartPeriodOf,
} from './check-settings.ts';

/** What a service's spec says about its health check. */
export interface CheckState {
  /** The interval between health checks. Under Compose, the first check comes after one interval. */
  readonly interval: Milliseconds;
  /**
   * True if `deploy` has given the health check a short start interval (`EARLY_CHECK_INTERVAL`), so that a starting
   * task is checked sooner than under Compose.
   */
  readonly isEarly: boolean;
  /** True if the check calls the client of a database that runs a temporary server at its first start. */
  readonly asksDatabase: boolean;
}

const CLIENT = new RegExp(`(^|[\\s;&|(]|bin/)${joinDatabasePatterns('clients')}(\\s|$)`);
/** Matches the folders of database sockets. A database that shares its socket may never open a port. */
const SOCKETS = new RegExp(`${joinDatabasePatterns('sockets')}/?$`);

/** Describes a service's health check, or returns `undefined` if the spec shows none. */
export function describeHealthCheck(spec: ServiceSpec): CheckState | undefined {
  const { Interval, StartPeriod, StartInterval } = healthCheckOf(spec);
  const isEarly = StartInterval === EARLY_CHECK_INTERVAL;
  if (!(hasCheck(spec) ?? isEarly)) return undefined;
  // An estimate of the health check interval that the image defines, which the service's spec doesn't show. When
  // `deploy` gives a health check a short start interval, it also sets a start period that is at least as long as the
  // check's interval. So that start period serves as the estimate.
  const imageInterval = isEarly && StartPeriod !== LONG_START_PERIOD ? ownStartPeriodOf(spec) : undefined;
  const sharesSocket = mountsOf(spec).some(({ Source, Target }) => Source && SOCKETS.test(Target ?? ''));
  return {
    interval: (Interval || imageInterval || healthSettingOf(spec, undefined, 'Interval')) / 1e6,
    isEarly,
    asksDatabase: CLIENT.test(healthTestOf(spec, undefined)?.join(' ') ?? '') && !sharesSocket,
  };
}
