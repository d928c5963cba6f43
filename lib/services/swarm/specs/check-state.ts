import { anyDatabase } from '../../docker/programs.ts';
import { mountsOf, type ServiceSpec } from '../../docker/service-spec.ts';
import { checkOf, EARLY, hasCheck, LONG_START, settingOf, testOf } from './check-settings.ts';

/** What a service's spec says about its health check. */
export interface CheckState {
  /** In milliseconds. Compose checks for the first time after it. */
  readonly interval: number;
  /** `deploy` has made its first checks come sooner. */
  readonly isEarly: boolean;
  /** It calls the client of a database that has a temporary server at its first start. */
  readonly asksDatabase: boolean;
}

const CLIENT = new RegExp(`(^|[\\s;&|(]|bin/)${anyDatabase('clients')}(\\s|$)`);
/** A database that shares its socket may never open a port. */
const SOCKETS = new RegExp(`${anyDatabase('sockets')}/?$`);

/** @returns `undefined` if the spec shows no check */
export function checkStateOf(spec: ServiceSpec): CheckState | undefined {
  const { Interval, StartPeriod, StartInterval } = checkOf(spec);
  const isEarly = StartInterval === EARLY;
  if (!(hasCheck(spec) ?? isEarly)) return undefined;
  // The period of early checks is at least the interval that the image has.
  const ofImage = isEarly && StartPeriod !== LONG_START ? StartPeriod : undefined;
  const sharesSocket = mountsOf(spec).some(({ Source, Target }) => Source && SOCKETS.test(Target ?? ''));
  return {
    interval: (Interval || ofImage || settingOf(spec, undefined, 'Interval')) / 1e6,
    isEarly,
    asksDatabase: CLIENT.test(testOf(spec, undefined)?.join(' ') ?? '') && !sharesSocket,
  };
}
