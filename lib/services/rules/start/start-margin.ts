/**
 * Safety 49: keeps Docker from stopping an unhealthy new task before `deploy` has rolled its service back. Swarm can
 * take a task that Docker has stopped for a healthy task, and then stops the old task too (decision 129).
 */

import type { InspectedImage } from '../../compose/mounts/evidence/image.ts';
import type { ServiceSpec } from '../../docker/service-spec.ts';
import {
  hasCheck,
  hasStartMargin,
  healthCheckOf,
  healthSettingOf,
  ownStartPeriodOf,
  START_MARGIN,
  staysUp,
  withStart,
} from '../../swarm/specs/check-settings.ts';
import type { ServiceDefault } from '../defaults.ts';
import type { PlannedService, RuleContext, RuleResult } from '../rule.ts';

/**
 * The default that adds a margin to the start period of a service whose update starts first and rolls back.
 * `follow/unhealthy-starts.ts` enforces the service's own limit instead of Docker.
 */
export const startMargin: ServiceDefault = {
  waitsFor: 'tasks',
  keep({ name, spec, current }, { evidence }) {
    if (!hasStartMargin(current) || hasStartMargin(spec) || !staysUp(spec)) return spec;
    const period = ownStartPeriodOf(current);
    const plannedPeriod = findStartPeriod(spec, evidence.images.get(name)) ?? period;
    if (plannedPeriod !== period) return spec;
    const addedPace = period === 0 ? healthCheckOf(current).StartInterval : undefined;
    return withStart(spec, period + START_MARGIN, healthCheckOf(spec).StartInterval ?? addedPace);
  },
  add: addStartMargin,
};

function addStartMargin({ name, spec, current }: PlannedService, { evidence }: RuleContext): RuleResult {
  const { Order, FailureAction, MaxFailureRatio } = spec.UpdateConfig ?? {};
  const rollsBackAtFirstFailure = FailureAction === 'rollback' && !MaxFailureRatio;
  // A new service has no old task to protect, and its tasks may need Docker's restarts until their database is ready.
  if (current === undefined || Order !== 'start-first' || !rollsBackAtFirstFailure) return {};
  const image = evidence.images.get(name);
  const period = findStartPeriod(spec, image);
  if (period === undefined || !staysUp(spec) || !hasCheck(spec, image) || hasStartMargin(spec)) return {};
  // Docker checks every 5 s during a start period, so a check that had no start period keeps its regular interval.
  const pace = period === 0 ? healthSettingOf(spec, image, 'Interval') : undefined;
  return { spec: withStart(spec, period + START_MARGIN, healthCheckOf(spec).StartInterval ?? pace) };
}

/** Returns `undefined` if only the service's image could tell the start period, and no machine has inspected it. */
function findStartPeriod(spec: ServiceSpec, image: InspectedImage | undefined): number | undefined {
  const isKnown = image !== undefined || Boolean(healthCheckOf(spec).StartPeriod);
  return isKnown ? healthSettingOf(spec, image, 'StartPeriod') : undefined;
}
