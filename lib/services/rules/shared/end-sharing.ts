import type { ServiceSpec } from '../../docker/service-spec.ts';
import { replicasOf } from '../../docker/spec-parts.ts';
import { lockPortOf } from '../../swarm/specs/lock-port.ts';
import { isSharing } from '../../swarm/specs/sharing.ts';
import type { ServiceRule } from '../rule.ts';

export function endsSharing(current: ServiceSpec | undefined, spec: ServiceSpec | undefined): boolean {
  return isSharing(current) && lockPortOf(spec) !== undefined;
}

/**
 * Pins the number of replicas in the update of a service that stops sharing its disk among several tasks. `deploy`
 * scales the service down before that update. With `bounds`, the update still applies although the number of replicas
 * has changed since the plan was made.
 */
export const boundLastTask: ServiceRule = ({ spec, current }) => {
  const number = replicasOf(spec);
  return number !== undefined && endsSharing(current, spec) ? { bounds: { min: number, max: number } } : {};
};
