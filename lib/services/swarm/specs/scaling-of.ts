import { type ReplicaReading, type ReplicaWish, readReplicaLabels } from '../../../cluster/replicas/labels.ts';
import { type ServiceSpec, withValue } from '../../docker/service-spec.ts';
import { REPLICAS, replicasOf } from '../../docker/spec-parts.ts';
import type { ReplicaBounds } from '../requests.ts';
import { isJob } from './condition.ts';

/** Reads the labels of a spec as the controller does. @returns `undefined` if it has none for replicas */
export function readingOf(spec: ServiceSpec): ReplicaReading | undefined {
  const { Reservations, Limits } = spec.TaskTemplate?.Resources ?? {};
  return readReplicaLabels({
    labels: spec.Labels ?? {},
    mode: isJob(spec) ? 'job' : spec.Mode?.Global ? 'global' : 'replicated',
    reserved: Math.round((Reservations?.NanoCPUs ?? 0) / 1e6),
    limit: Math.round((Limits?.NanoCPUs ?? 0) / 1e6),
  });
}

/** @returns `undefined` unless the controller scales a service with this spec */
export function scalingOf(spec: ServiceSpec | undefined): ReplicaWish | undefined {
  return spec && readingOf(spec)?.wish;
}

/** The most tasks that a replicated service can get; 0 for other services. */
export function mostReplicas(spec: ServiceSpec): number {
  return scalingOf(spec)?.max ?? replicasOf(spec) ?? 0;
}

export function nearest(number: number, { min, max }: ReplicaBounds): number {
  return Math.min(Math.max(number, min), max);
}

/** A spec with this many replicas, or the nearest number within the bounds. */
export function withNumber(spec: ServiceSpec, number: number, bounds: ReplicaBounds): ServiceSpec {
  return withValue(spec, REPLICAS, nearest(number, bounds));
}

/** What stays the same however often the controller scales a service. */
export function withoutScaledNumber(spec: ServiceSpec): ServiceSpec {
  return scalingOf(spec) === undefined ? spec : withValue(spec, REPLICAS, undefined);
}
