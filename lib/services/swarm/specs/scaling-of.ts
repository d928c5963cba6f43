import { type ReplicaReading, type ReplicaWish, readReplicaLabels } from '../../../cluster/replicas/labels.ts';
import { type ServiceSpec, withValue } from '../../docker/service-spec.ts';
import { REPLICAS, replicasOf } from '../../docker/spec-parts.ts';
import type { ReplicaBounds } from '../requests.ts';
import { isJob } from './condition.ts';

/** Parses a spec's autoscaling labels as the controller does. Returns `undefined` if the spec has no such labels. */
export function parseScalingLabels(spec: ServiceSpec): ReplicaReading | undefined {
  const { Reservations, Limits } = spec.TaskTemplate?.Resources ?? {};
  const serviceMode = spec.Mode?.Global ? 'global' : 'replicated';
  return readReplicaLabels({
    labels: spec.Labels ?? {},
    mode: isJob(spec) ? 'job' : serviceMode,
    reserved: Math.round((Reservations?.NanoCPUs ?? 0) / 1e6),
    limit: Math.round((Limits?.NanoCPUs ?? 0) / 1e6),
  });
}

/** Returns a service's autoscaling settings, or `undefined` if the controller doesn't scale the service. */
export function scalingOf(spec: ServiceSpec | undefined): ReplicaWish | undefined {
  return spec && parseScalingLabels(spec)?.wish;
}

/**
 * Returns the highest number of replicas that a service can have: its autoscaling maximum, or else its fixed number.
 * Returns 0 for a service without replicas, such as a global service.
 */
export function maxReplicasOf(spec: ServiceSpec): number {
  return scalingOf(spec)?.max ?? replicasOf(spec) ?? 0;
}

export function clampReplicas(number: number, { min, max }: ReplicaBounds): number {
  return Math.min(Math.max(number, min), max);
}

/** A spec with this many replicas, or the nearest number within the bounds. */
export function withReplicasInBounds(spec: ServiceSpec, number: number, bounds: ReplicaBounds): ServiceSpec {
  return withValue(spec, REPLICAS, clampReplicas(number, bounds));
}

/** Returns a spec without its number of replicas if it autoscales, because the controller changes that number. */
export function withoutScaledNumber(spec: ServiceSpec): ServiceSpec {
  return scalingOf(spec) === undefined ? spec : withValue(spec, REPLICAS, undefined);
}
