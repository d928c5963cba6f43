import type { ServiceNeed } from '../compose/order/needs.ts';
import type { FollowedService } from '../follow/follow-stack.ts';
import { failuresOf, isLeftOver } from '../follow/progress.ts';
import type { ServiceState } from '../swarm/stack-state.ts';

export type GateVerdict = 'met' | 'open' | 'failed';

/**
 * Swarm resolves the name of a service only once a task is healthy, so `started` waits for that, too. But only so long,
 * because the check may need the service that waits. Docker's first check comes after 30 s.
 */
const UNHEALTHY_MS = 40_000;
/** An engine that can't check early needs the check's interval, and this much more. */
const CHECK_MS = 10_000;

export interface GateContext {
  /** When the deployment began, by the clock of the managers. */
  readonly since: number;
  readonly now: number;
  /** The files give the service no healthcheck. */
  readonly isUnchecked: boolean;
}

/** Whether a service is as far as another one needs it. It doesn't wait while Swarm only watches an update. */
export function verdictOf(until: ServiceNeed['until'], followed: FollowedService, moment: GateContext): GateVerdict {
  const { service, progress, missing, doubt } = followed;
  if (progress.kind === 'failed') return 'failed';
  if (doubt === 'imports' || (doubt === 'early' && until === 'healthy')) return 'open';
  if (until === 'completed') return progress.kind === 'running' ? 'met' : 'open';
  if (until === 'healthy') return isUp(service, missing) && !(moment.isUnchecked && missing > 0) ? 'met' : 'open';
  return isUp(service, missing) || hasBegun(service, moment) ? 'met' : 'open';
}

function isUp({ tasks, running, desired, mode, endsByItself }: ServiceState, missing: number): boolean {
  // Only its tasks show how many a global service needs.
  if (mode === 'global' && tasks.length === 0) return missing === 0;
  if (endsByItself === undefined) return running >= desired && !tasks.some(isLeftOver);
  const begun = tasks.filter(({ isOutdated, state }) => !isOutdated && (state === 'running' || state === 'complete'));
  return begun.length >= desired;
}

/** A container has started, which is all that Compose asks for. It may crash until the service that waits is there. */
function hasBegun(service: ServiceState, { since, now }: GateContext): boolean {
  const { check } = service;
  const limit = Math.max(UNHEALTHY_MS, check === undefined || check.isEarly ? 0 : check.interval + CHECK_MS);
  const isSlow = service.tasks.some(
    ({ isOutdated, state, changedAt }) => !isOutdated && state === 'starting' && now - changedAt > limit,
  );
  const hasCrashed = failuresOf(service, since).some(({ isOutdated, container }) => !isOutdated && container);
  // After a crash, Swarm is about to pause an update or to roll it back.
  return isSlow || (hasCrashed && service.update?.state !== 'updating');
}
