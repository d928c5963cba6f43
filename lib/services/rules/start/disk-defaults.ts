import { remark } from '../../../base/text/remarks.ts';
import { formatAge } from '../../../base/text/words.ts';
import type { Milliseconds } from '../../../base/time.ts';
import type { InspectedImage } from '../../compose/mounts/evidence/image.ts';
import { containerOf, HOSTNAME, type ServiceSpec, withValue } from '../../docker/service-spec.ts';
import {
  hasCheck,
  healthCheckOf,
  healthSettingOf,
  LONG_START_PERIOD,
  staysUp,
  withAskedStart,
  withStart,
} from '../../swarm/specs/check-settings.ts';
import { usesHostNetwork } from '../../swarm/specs/condition.ts';
import { outlineOf } from '../../swarm/specs/mounts.ts';
import type { ServiceDefault } from '../defaults.ts';
import { asLine, asWarning, type DataAdvice, formatDataAdvice } from '../findings.ts';
import type { PlannedService, RuleContext, RuleResult } from '../rule.ts';
import type { TaskChange } from '../task-change.ts';
import { predictTaskChange } from '../task-change.ts';
import { chooseDiskHostName } from './disk-host-name.ts';

/** Whether a service has a disk and is meant to stay up, unlike a job or a migration. */
export function servesDisk(spec: ServiceSpec): boolean {
  const hasDisk = outlineOf(spec).mounts.some(({ kind }) => kind === 'disk');
  return hasDisk && staysUp(spec);
}

/** Calculates when Swarm kills a task that has never been healthy. Returns `undefined` without a known health check. */
export function calculateStartLimit(spec: ServiceSpec, image: InspectedImage | undefined): Milliseconds | undefined {
  const setting = (name: Parameters<typeof healthSettingOf>[2]): number => healthSettingOf(spec, image, name);
  return hasCheck(spec, image) ? (setting('StartPeriod') + setting('Retries') * setting('Interval')) / 1e6 : undefined;
}

/**
 * Whether a service keeps the start period of its own health check, and doesn't get the long default. That is so with
 * `failure_action: rollback`, because Swarm rolls back only once it has killed the new task, and a long start period
 * would delay that.
 */
const keepsOwnStartPeriod = (spec: ServiceSpec): boolean => spec.UpdateConfig?.FailureAction === 'rollback';

export function lacksStartPeriod(spec: ServiceSpec, image: InspectedImage | undefined): boolean {
  if (!servesDisk(spec) || keepsOwnStartPeriod(spec)) return false;
  return hasCheck(spec, image) !== false && healthSettingOf(spec, image, 'StartPeriod') < LONG_START_PERIOD;
}

export function withStartPeriod(spec: ServiceSpec, image: InspectedImage | undefined): ServiceSpec {
  if (!lacksStartPeriod(spec, image)) return spec;
  const keepsPace =
    !hasCheck(spec, image) || healthCheckOf(spec).StartInterval || healthSettingOf(spec, image, 'StartPeriod') > 0;
  // Newer Docker engines run a health check every 5 s during its start period. So if the check had no start period
  // before, its regular interval is set as `StartInterval`, and it runs no more often than the user wanted.
  // The message about a failed start relies on this: it names frequent checks as a cause only if they have the short
  // interval that `earlyChecks` sets.
  return withStart(
    spec,
    LONG_START_PERIOD,
    keepsPace ? healthCheckOf(spec).StartInterval : healthSettingOf(spec, image, 'Interval'),
  );
}

/**
 * Warns about a service with a disk whose health check still lacks a start period of 30 minutes, so that Swarm could
 * kill a slow start.
 */
export function describeShortStartPeriod(name: string, limit: number): DataAdvice {
  return {
    what: `Swarm kills ${name} if a start takes more than ${formatAge(limit)}, also in the middle of a recovery`,
    remedy:
      'Its next change ends that. To restart it for that now, deploy it with `start_period: 30m` in its healthcheck',
  };
}

/**
 * Safety 33 and 34: gives a service with a disk a long start period for its health check, so that Swarm doesn't kill a
 * slow start, and a fixed host name.
 */
export const diskDefaults: ServiceDefault = {
  waitsFor: 'tasks',
  keep({ spec: plannedSpec, current }) {
    if (!servesDisk(current) || !servesDisk(plannedSpec)) return plannedSpec;
    const spec = containerOf(plannedSpec).Hostname
      ? plannedSpec
      : withValue(plannedSpec, HOSTNAME, containerOf(current).Hostname);
    if (healthCheckOf(current).StartPeriod !== LONG_START_PERIOD || !lacksStartPeriod(spec, undefined)) return spec;
    return withStart(
      spec,
      LONG_START_PERIOD,
      healthCheckOf(spec).StartInterval ?? healthCheckOf(current).StartInterval,
    );
  },
  add: addStartPeriodAndHostName,
  meanwhile(service, context) {
    const { name, spec, current = spec } = service;
    if (!servesDisk(spec)) return {};
    const change = predictTaskChange(service, context);
    const startLimit = calculateOwnStartLimit(spec, change);
    const isShort = startLimit !== undefined && lacksStartPeriod(current, change.image);
    return {
      startLimit,
      findings: isShort ? [asWarning('mayNotWork', formatDataAdvice(describeShortStartPeriod(name, startLimit)))] : [],
    };
  },
};

/**
 * Calculates how long the service may take to start according to its own health check, without the longer start period
 * that `deploy` adds. Returns `undefined` for a service that rolls back on failure, because it gets no longer start
 * period.
 */
function calculateOwnStartLimit(spec: ServiceSpec, { asked, image, rollsBack }: TaskChange): Milliseconds | undefined {
  return rollsBack || keepsOwnStartPeriod(spec) ? undefined : calculateStartLimit(withAskedStart(spec, asked), image);
}

function addStartPeriodAndHostName(service: PlannedService, context: RuleContext): RuleResult {
  const { spec, current } = service;
  if (!servesDisk(spec)) return {};
  const change = predictTaskChange(service, context);
  const { asked, image, rollsBack } = change;
  const specWithOwnStart = withAskedStart(spec, asked);
  const startLimit = calculateOwnStartLimit(spec, change);
  const specWithStartPeriod = rollsBack ? specWithOwnStart : withStartPeriod(specWithOwnStart, image);
  const isLonger =
    startLimit !== undefined &&
    specWithStartPeriod !== specWithOwnStart &&
    healthCheckOf(current).StartPeriod !== LONG_START_PERIOD;
  const lines = isLonger
    ? [remark('longStartPeriod', 'a start may take 30 minutes before its health check counts')]
    : [];
  if (containerOf(specWithStartPeriod).Hostname || (current !== undefined && servesDisk(current)))
    return { spec: specWithStartPeriod, startLimit, findings: lines.map(asLine) };
  // A service in the `host` network gets no fixed host name, because that name would not resolve there, and programs
  // such as Java fail if it doesn't.
  if (usesHostNetwork(specWithStartPeriod))
    return { spec: specWithStartPeriod, startLimit, findings: lines.map(asLine) };
  const { hostname, findings } = chooseDiskHostName(service, context);
  return {
    spec: withValue(specWithStartPeriod, HOSTNAME, hostname),
    startLimit,
    findings: [...lines.map(asLine), ...findings],
  };
}
