import type { InspectedImage } from '../../compose/mounts/evidence/image.ts';
import { CONTAINER, containerOf, type Healthcheck, type ServiceSpec, withValue } from '../../docker/service-spec.ts';
import { isJob, runsOnce } from './condition.ts';
import { isScheduled } from './job-template.ts';

export const CHECK = [...CONTAINER, 'Healthcheck'] as const;
export const TEST = [...CHECK, 'Test'] as const;

/** The start period of a service with a disk. In nanoseconds, as all times of a health check. */
export const LONG_START = 30 * 60 * 1e9;
/**
 * The pause between the checks of a task that starts, in nanoseconds. It is near the 5 s of newer engines, which programs
 * are known to stand. People rarely write this value, so it also marks the default.
 */
export const EARLY = 4e9;
/** Source: https://docs.docker.com/reference/dockerfile/#healthcheck */
const DOCKERS = { Interval: 30e9, Retries: 3, StartPeriod: 0, StartInterval: 0 };

/** Whether its tasks are meant to keep running. */
export function staysUp(spec: ServiceSpec): boolean {
  return !isJob(spec) && !runsOnce(spec) && !isScheduled(spec);
}

export const checkOf = (spec: ServiceSpec | undefined): Healthcheck => containerOf(spec).Healthcheck ?? {};

/** The command of its check, e.g. `['CMD', 'pg_isready']`. `undefined`: only its image could tell. */
export function testOf(spec: ServiceSpec, image: InspectedImage | undefined): readonly string[] | undefined {
  const own = checkOf(spec).Test ?? [];
  return own.length > 0 ? own : image && (image.check?.Test ?? []);
}

/** `undefined`: only its image could tell. */
export function hasCheck(spec: ServiceSpec, image?: InspectedImage): boolean | undefined {
  const test = testOf(spec, image);
  return test && (test[0] ?? 'NONE') !== 'NONE';
}

/** The engine takes each setting from the service, or else from the image. */
export function settingOf(spec: ServiceSpec, image: InspectedImage | undefined, name: keyof typeof DOCKERS): number {
  return checkOf(spec)[name] || image?.check?.[name] || DOCKERS[name];
}

type Time = Healthcheck['StartPeriod'];

/** A spec with this start period, and this pause between the checks in it. `undefined` removes one. */
export function withStart(spec: ServiceSpec, period: Time, pace: Time): ServiceSpec {
  return withValue(withValue(spec, [...CHECK, 'StartPeriod'], period), [...CHECK, 'StartInterval'], pace);
}

/** Drops the start period and the pace that a default has set. @param asked what Docker made of the files */
export function withAskedStart(spec: ServiceSpec, asked: ServiceSpec): ServiceSpec {
  return withStart(spec, checkOf(asked).StartPeriod, checkOf(asked).StartInterval);
}
