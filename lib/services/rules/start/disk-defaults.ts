import { age } from '../../../base/text/words.ts';
import type { ImageSeen } from '../../compose/mounts/evidence/image.ts';
import { containerOf, HOSTNAME, type ServiceSpec, withValue } from '../../docker/service-spec.ts';
import {
  checkOf,
  hasCheck,
  LONG_START,
  settingOf,
  staysUp,
  withAskedStart,
  withStart,
} from '../../swarm/specs/check-settings.ts';
import { usesHostNetwork } from '../../swarm/specs/condition.ts';
import { outlineOf } from '../../swarm/specs/mounts.ts';
import type { Adjusted, Adjustment, PlannedService } from '../adjust-specs.ts';
import type { Change } from '../change.ts';
import { type Advice, warnOf } from '../verdicts.ts';

/** Whether it keeps running on a disk. */
export function servesDisk(spec: ServiceSpec): boolean {
  const hasDisk = outlineOf(spec).mounts.some(({ kind }) => kind === 'disk');
  return hasDisk && staysUp(spec);
}

/** The milliseconds after which Swarm kills a task that has never been healthy; `undefined` without a known check. */
export function startLimitOf(spec: ServiceSpec, image: ImageSeen | undefined): number | undefined {
  const of = (name: Parameters<typeof settingOf>[2]): number => settingOf(spec, image, name);
  return hasCheck(spec, image) ? (of('StartPeriod') + of('Retries') * of('Interval')) / 1e6 : undefined;
}

/** A kill is what starts its rollback. */
const keepsLimits = (spec: ServiceSpec): boolean => spec.UpdateConfig?.FailureAction === 'rollback';

export function lacksStartPeriod(spec: ServiceSpec, image: ImageSeen | undefined): boolean {
  if (!servesDisk(spec) || keepsLimits(spec)) return false;
  return hasCheck(spec, image) !== false && settingOf(spec, image, 'StartPeriod') < LONG_START;
}

export function withStartPeriod(spec: ServiceSpec, image: ImageSeen | undefined): ServiceSpec {
  if (!lacksStartPeriod(spec, image)) return spec;
  const keepsPace = !hasCheck(spec, image) || checkOf(spec).StartInterval || settingOf(spec, image, 'StartPeriod') > 0;
  // In a start period, newer engines check every 5 s. Only with the pace of `addEarlyChecks` does `deploy` doubt that.
  return withStart(spec, LONG_START, keepsPace ? checkOf(spec).StartInterval : settingOf(spec, image, 'Interval'));
}

/** For a service that runs without the start period. */
export function shortStartInWords(name: string, limit: number): Advice {
  return {
    what: `Swarm kills ${name} if a start takes more than ${age(limit)}, also in the middle of a recovery`,
    remedy:
      'Its next change ends that. To restart it for that now, deploy it with `start_period: 30m` in its healthcheck',
  };
}

/** Leaves a running service the defaults that it has got, so that an unchanged file restarts nothing. */
export const keepDefaults: Adjustment = ({ spec: given, current }) => {
  if (current === undefined || !servesDisk(current) || !servesDisk(given)) return {};
  const spec = containerOf(given).Hostname ? given : withValue(given, HOSTNAME, containerOf(current).Hostname);
  if (checkOf(current).StartPeriod !== LONG_START || !lacksStartPeriod(spec, undefined)) return { spec };
  return { spec: withStart(spec, LONG_START, checkOf(spec).StartInterval ?? checkOf(current).StartInterval) };
};

/** Safety 33 and 34: gives a service with a disk its time and its host name, when it gets new tasks anyway. */
export function addDefaults(service: PlannedService, { asked, image, getsTasks, rollsBack }: Change): Adjusted {
  const { name, current } = service;
  if (!servesDisk(service.spec)) return {};
  const own = withAskedStart(service.spec, asked);
  const startLimit = rollsBack || keepsLimits(own) ? undefined : startLimitOf(own, image);
  if (!getsTasks) {
    const isShort = startLimit !== undefined && lacksStartPeriod(current ?? service.spec, image);
    return { startLimit, ...(isShort && warnOf(shortStartInWords(name, startLimit))) };
  }
  const timed = rollsBack ? own : withStartPeriod(own, image);
  const isLonger = startLimit !== undefined && timed !== own && checkOf(current).StartPeriod !== LONG_START;
  const lines = isLonger ? ['a start may take 30 minutes before its health check counts'] : [];
  if (containerOf(timed).Hostname || (current !== undefined && servesDisk(current)))
    return { spec: timed, startLimit, lines };
  // There, the name would lead to no address, and Java, for one, fails without it.
  if (usesHostNetwork(timed)) return { spec: timed, startLimit, lines };
  // templates/programs/terminal/once.py knows this name, too.
  const hostname = name.replaceAll(/[_.]/g, '-');
  return {
    spec: withValue(timed, HOSTNAME, hostname),
    startLimit,
    lines: [...lines, `keeps the host name ${hostname}`],
  };
}
