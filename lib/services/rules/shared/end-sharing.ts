import type { ServiceSpec } from '../../docker/service-spec.ts';
import { replicasOf } from '../../docker/spec-parts.ts';
import { lockPortOf } from '../../swarm/specs/lock-port.ts';
import { isSharing } from '../../swarm/specs/sharing.ts';
import type { ServiceRule } from '../rule.ts';

export function endsSharing(current: ServiceSpec | undefined, spec: ServiceSpec | undefined): boolean {
  return isSharing(current) && lockPortOf(spec) !== undefined;
}

/** With bounds, a write still fits its service after `removeSurplus` has changed the number. */
export const boundLastTask: ServiceRule = ({ spec, current }) => {
  const number = replicasOf(spec);
  return number !== undefined && endsSharing(current, spec) ? { bounds: { min: number, max: number } } : {};
};
