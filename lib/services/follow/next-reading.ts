/**
 * Chooses how long a manager may hold back its next report about a stack. The manager reports a task's start or failure
 * at once, so these times only matter for what changes by the clock, or outside the Swarm.
 */

import { type Milliseconds, SECOND } from '../../base/time.ts';
import type { FollowedService } from './progress.ts';

export const STACK_POLL_MS = SECOND;
/** How long a manager may delay its report while a service lacks tasks. Warnings and timeouts can be that late. */
export const STARTING_WAIT_MS = 5 * SECOND;
/** The wait while only Swarm's update must end. It must stay far below the 45 s for which a stack's lock lasts. */
const UPDATING_WAIT_MS = 15 * SECOND;

/** @param hasDependents whether further services wait for these services, so that each service's own uptime counts */
export function chooseWait(all: readonly FollowedService[], hasDependents: boolean): Milliseconds {
  // Only a task's machine can tell whether the task has opened a port.
  if (all.some(({ doubt }) => doubt !== undefined)) return STACK_POLL_MS;
  const missingUptimes = all.map(({ missing }) => missing).filter((missing) => missing > 0);
  if (hasDependents) return Math.min(STARTING_WAIT_MS, ...missingUptimes);
  const waiting = all.filter(({ progress }) => progress.kind !== 'running');
  if (waiting.length === 0) return Math.min(UPDATING_WAIT_MS, Math.max(0, ...missingUptimes));
  return waiting.every(servesDuringUpdate) ? UPDATING_WAIT_MS : STARTING_WAIT_MS;
}

function servesDuringUpdate({ service }: FollowedService): boolean {
  return service.update?.state === 'updating' && service.running >= service.desired && !service.runsOnce;
}
