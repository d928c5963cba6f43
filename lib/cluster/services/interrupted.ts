/**
 * What the controller knows about tasks that have exited with 0, and that the policy `on-failure` doesn't start again.
 * Why: docs/decisions/0118-a-task-that-a-shutdown-has-ended-starts-again.md
 */
import * as z from 'zod';
import { SECOND, type Timestamp } from '../../base/time.ts';
import type { ListedService } from '../seen/service-list.ts';
import { type Stored, time } from '../stored.ts';

export type EndedTaskEntry = Stored<typeof ENDED_TASK_ENTRY>;
export const ENDED_TASK_ENTRY = z.object({
  id: z.string(),
  service: z.string(),
  /** When a manager first listed the task as ended. */
  since: time,
  /** True if the task must never restart, whatever its machine says later. @default its machine is asked again */
  isFinal: z.boolean().optional(),
  /** True if the task's machine has said that the task ended by itself, because its work was done. */
  hasFinished: z.boolean().optional(),
  /** When the controller first ordered the forced update of the task's service. */
  restartedAt: time.optional(),
});

/** A forced update shows in the next list of services. If it doesn't show after this time, people must be told. */
const UPDATE_SHOWS_WITHIN = 90 * SECOND;

/**
 * Shows a service as being updated if the controller has just ordered its restart. The manager's list can be a moment
 * older than that order, and a message would then ask people for a restart that is already under way.
 */
export function withOrderedRestart(
  service: ListedService,
  ended: readonly EndedTaskEntry[] | undefined,
  now: Timestamp,
): ListedService {
  const { isAbandoned, ...restarting } = service;
  const { restartedAt = -Infinity } = ended?.find((entry) => entry.service === service.name) ?? {};
  if (!isAbandoned || now - restartedAt >= UPDATE_SHOWS_WITHIN) return service;
  return { ...restarting, isUpdating: true, isStarting: true };
}
