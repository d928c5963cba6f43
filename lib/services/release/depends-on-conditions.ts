import { type Milliseconds, SECOND, type Timestamp } from '../../base/time.ts';
import type { ServiceNeed } from '../compose/order/needs.ts';
import { type FollowedService, isLeftOver, listFailedTasks } from '../follow/progress.ts';
import type { ServiceState } from '../swarm/stack-state.ts';

/** Whether a condition of `depends_on` is met, is still open, or can no longer be met. */
export type GateVerdict = 'met' | 'open' | 'failed';

/**
 * How long the `depends_on` condition `service_started` waits for a started task to become healthy. It waits at all
 * because Swarm's DNS resolves a service's name only once a task is healthy. It doesn't wait forever, because the
 * health check may need the dependent service. The time includes Docker's first check, which comes after 30 s.
 */
const UNHEALTHY_MS = 40 * SECOND;
/**
 * The time allowed for one health check to finish. If a task's first check comes only after a whole check interval, the
 * `depends_on` condition `service_started` waits at least that interval plus this time.
 */
const CHECK_MS = 10 * SECOND;

export interface GateContext {
  /** When the deployment began, by the clock of the managers. */
  readonly since: Timestamp;
  readonly now: Timestamp;
  /** True if the Compose files define no `healthcheck` for the service. */
  readonly isUnchecked: boolean;
}

/**
 * Whether a service meets the condition of another service's `depends_on`. The condition can be met while Swarm is
 * still monitoring the update.
 */
export function judgeDependsOnCondition(
  until: ServiceNeed['until'],
  followed: FollowedService,
  moment: GateContext,
): GateVerdict {
  const { service, progress, missing, doubt } = followed;
  if (progress.kind === 'failed') return 'failed';
  if (doubt === 'imports' || (doubt === 'early' && until === 'healthy')) return 'open';
  if (until === 'completed') return progress.kind === 'running' ? 'met' : 'open';
  if (until === 'healthy') return isUp(service, missing) && !(moment.isUnchecked && missing > 0) ? 'met' : 'open';
  return isUp(service, missing) || hasStartedContainer(service, moment) ? 'met' : 'open';
}

function isUp({ tasks, running, desired, mode, endsByItself }: ServiceState, missing: Milliseconds): boolean {
  // A global service without tasks counts as up only once Swarm has had time to create some, because only its tasks
  // show how many it should have.
  if (mode === 'global' && tasks.length === 0) return missing === 0;
  if (endsByItself === undefined) return running >= desired && !tasks.some(isLeftOver);
  const begun = tasks.filter(({ isOutdated, state }) => !isOutdated && (state === 'running' || state === 'complete'));
  return begun.length >= desired;
}

/**
 * Whether a container has started, which is all that Compose's `service_started` asks for. The container may keep
 * crashing until the service that waits for it is there.
 */
function hasStartedContainer(service: ServiceState, { since, now }: GateContext): boolean {
  const { check } = service;
  const limit = Math.max(UNHEALTHY_MS, check === undefined || check.isEarly ? 0 : check.interval + CHECK_MS);
  const isSlow = service.tasks.some(
    ({ isOutdated, state, changedAt }) => !isOutdated && state === 'starting' && now - changedAt > limit,
  );
  const hasCrashed = listFailedTasks(service, since).some(({ isOutdated, container }) => !isOutdated && container);
  // A container has started if it has been waiting long for its health check, or has crashed. During an update, a crash
  // doesn't count, because Swarm is then about to pause the update or to roll it back.
  return isSlow || (hasCrashed && service.update?.state !== 'updating');
}
