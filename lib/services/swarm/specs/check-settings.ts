import type { InspectedImage } from '../../compose/mounts/evidence/image.ts';
import { CONTAINER, containerOf, type Healthcheck, type ServiceSpec, withValue } from '../../docker/service-spec.ts';
import { isJob, runsOnce } from './condition.ts';
import { isScheduled } from './job-template.ts';

export const CHECK = [...CONTAINER, 'Healthcheck'] as const;
export const TEST = [...CHECK, 'Test'] as const;

/** The start period that a service with a disk gets, in nanoseconds like all times of a health check. */
export const LONG_START_PERIOD = 30 * 60 * 1e9;
/**
 * The interval between the health checks of a starting task, in nanoseconds. It is near the 5 s of newer engines, which
 * programs are known to tolerate. People rarely write this value, so it also shows that `deploy` has set it.
 */
export const EARLY_CHECK_INTERVAL = 4e9;
/**
 * The margin that `deploy` adds to a start period, in nanoseconds (`rules/start/start-margin.ts`). It is two minutes and
 * one nanosecond. Nobody writes such a time, so that nanosecond shows that a start period includes the margin.
 */
export const START_MARGIN = 120e9 + 1;
/** Docker's defaults for a health check. Source: https://docs.docker.com/reference/dockerfile/#healthcheck */
const DOCKER_DEFAULTS = { Interval: 30e9, Retries: 3, StartPeriod: 0, StartInterval: 0 };

/** Whether a service's tasks are meant to keep running, unlike those of a job or a migration. */
export function staysUp(spec: ServiceSpec): boolean {
  return !isJob(spec) && !runsOnce(spec) && !isScheduled(spec);
}

export const healthCheckOf = (spec: ServiceSpec | undefined): Healthcheck => containerOf(spec).Healthcheck ?? {};

/**
 * Returns a service's health check command, such as `['CMD', 'pg_isready']`, or `undefined` if only its unknown image
 * could tell.
 */
export function healthTestOf(spec: ServiceSpec, image: InspectedImage | undefined): readonly string[] | undefined {
  const testInSpec = healthCheckOf(spec).Test ?? [];
  return testInSpec.length > 0 ? testInSpec : image && (image.check?.Test ?? []);
}

/** Whether a service has a health check. Returns `undefined` if only its unknown image could tell. */
export function hasCheck(spec: ServiceSpec, image?: InspectedImage): boolean | undefined {
  const test = healthTestOf(spec, image);
  return test && (test[0] ?? 'NONE') !== 'NONE';
}

/** Returns a setting of a health check as the engine chooses it: from the service, the image or Docker's default. */
export function healthSettingOf(
  spec: ServiceSpec,
  image: InspectedImage | undefined,
  name: keyof typeof DOCKER_DEFAULTS,
): number {
  return healthCheckOf(spec)[name] || image?.check?.[name] || DOCKER_DEFAULTS[name];
}

export function hasStartMargin(spec: ServiceSpec | undefined): boolean {
  const period = healthCheckOf(spec).StartPeriod ?? 0;
  return period >= START_MARGIN && (period - START_MARGIN) % 1e6 === 0;
}

/** Returns the start period in a service's spec without the margin that `deploy` may have added, in nanoseconds. */
export function ownStartPeriodOf(spec: ServiceSpec | undefined): number {
  return (healthCheckOf(spec).StartPeriod ?? 0) - (hasStartMargin(spec) ? START_MARGIN : 0);
}

type Time = Healthcheck['StartPeriod'];

/** Returns a spec with this start period and this start interval (`pace`). `undefined` removes a setting. */
export function withStart(spec: ServiceSpec, period: Time, pace: Time): ServiceSpec {
  return withValue(withValue(spec, [...CHECK, 'StartPeriod'], period), [...CHECK, 'StartInterval'], pace);
}

/**
 * Returns `spec` with the health check's start period and start interval as the Compose files set them.
 * @param composeSpec the service's spec as it was made from the Compose files
 */
export function withAskedStart(spec: ServiceSpec, composeSpec: ServiceSpec): ServiceSpec {
  return withStart(spec, healthCheckOf(composeSpec).StartPeriod, healthCheckOf(composeSpec).StartInterval);
}

/** Whether a service replaces the command or the entrypoint of its image. */
export function hasOwnCommand(spec: ServiceSpec): boolean {
  const { Command, Args } = containerOf(spec);
  return Boolean(Command?.length || Args?.length);
}

/** Whether any health check of this service is its image's, and so was written for another command. */
export function inheritsCheck(spec: ServiceSpec): boolean {
  return hasOwnCommand(spec) && hasCheck(spec) === undefined;
}

export const INHERITED_CHECK_ADVICE =
  'has its own command, but the HEALTHCHECK of its image, and Swarm kills a task that fails its check. If the ' +
  "check doesn't suit that command, as for a worker, add to the service: healthcheck: { disable: true }";
