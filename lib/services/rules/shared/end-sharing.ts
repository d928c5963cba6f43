import type { ServiceSpec } from '../../docker/service-spec.ts';
import { replicasOf } from '../../docker/spec-parts.ts';
import { lockPortOf } from '../../swarm/specs/lock-port.ts';
import { isSharing } from '../../swarm/specs/sharing.ts';
import type { ServiceRule } from '../rule.ts';

export function endsSharing(current: ServiceSpec | undefined, spec: ServiceSpec | undefined): boolean {
  return isSharing(current) && lockPortOf(spec) !== undefined;
}

/**
 * When a service stops sharing its disk among several tasks, `deploy` scales it down before updating it. This rule lets
 * the update still go ahead, although the number of replicas has then changed since the plan was made. It does so by
 * setting both `bounds` of the update to the planned number of replicas.
 */
export const boundLastTask: ServiceRule = ({ spec, current }) => {
  const number = replicasOf(spec);
  return number !== undefined && endsSharing(current, spec) ? { bounds: { min: number, max: number } } : {};
};
