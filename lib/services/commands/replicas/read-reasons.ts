import type { Operator } from '../../../operate/operator.ts';
import { loadSpecAndRecords } from '../../../operate/situation.ts';
import type { ServiceState } from '../../swarm/stack-state.ts';
import { explainScaling, type ScalingReason } from './in-words.ts';

/** Why each autoscaled service has its number of replicas, by the service's name. */
export type ScalingReasons = ReadonlyMap<string, ScalingReason>;

/**
 * Finds out why each autoscaled service has its number of replicas. The controller's records are read from DynamoDB
 * only if at least one of the services has labels for autoscaling.
 */
export async function readScalingReasons(
  operator: Operator,
  services: readonly ServiceState[],
): Promise<ScalingReasons> {
  const labelled = services.filter(({ scaling, scalingProblem }) => (scaling ?? scalingProblem) !== undefined);
  if (labelled.length === 0) return new Map();
  const { scaling, pause } = (await loadSpecAndRecords(operator)).records;
  const seen = { isPaused: pause !== undefined, isFull: (scaling?.unlisted ?? 0) > 0, now: operator.clock.now() };
  return new Map(
    labelled.flatMap((service) => {
      const reason = explainScaling(service, { ...seen, entry: scaling?.services.find(({ id }) => id === service.id) });
      return reason === undefined ? [] : [[service.name, reason]];
    }),
  );
}

/** The field `scaling` in the JSON of a service. */
export function formatScalingAsJson({ name, scaling }: ServiceState, reasons: ScalingReasons) {
  return reasons.has(name) ? { scaling: { ...scaling, ...reasons.get(name) } } : {};
}
