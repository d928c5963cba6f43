import { plan } from './dispatcher.ts';
import type { Participant } from './engine.ts';
import { changeService, put, type ServiceRecord, type SwarmState, type TaskRecord, without } from './log.ts';
import type { World } from './world.ts';

/** Ends a running task after a while, if its service crashes. */
export function crash(world: World, leader: Participant, task: TaskRecord, { crashesAfter }: ServiceRecord): void {
  if (crashesAfter === undefined) return;
  plan(world, leader, `task ${task.id}`, 'crashed', [crashesAfter, crashesAfter], (before) => {
    const service = before.services.get(task.serviceId);
    if (service?.crashesAfter === undefined || before.tasks.get(task.id)?.state !== 'running') return before;
    const now = world.clock.now();
    const { failedAt = [] } = service;
    // Only one replica counts, and that can't fail again so soon.
    const isOther = now - (failedAt[0] ?? -Infinity) <= crashesAfter + world.timings.reschedule[0];
    const crashes = [{ nodeId: task.nodeId, at: now }, ...(service.crashes ?? [])].slice(0, 5);
    const noted = note(before, task, { crashes, failedAt: isOther ? failedAt : [now, ...failedAt].slice(0, 3) });
    return { ...noted, tasks: without(noted.tasks, task.id) };
  });
}

/** Swarm prefers other nodes after so many failures in this time. Source: swarmkit, `manager/scheduler/scheduler.go` */
const AVOIDED = { failures: 5, within: 5 * 60_000 };

/** Ends a task before its program has started. */
export function reject(state: SwarmState, task: TaskRecord, now: number): SwarmState {
  const { failedAt = [], rejectedAt = new Map<string, number[]>() } = state.services.get(task.serviceId) ?? {};
  const times = [now, ...(rejectedAt.get(task.nodeId) ?? [])].slice(0, AVOIDED.failures);
  const facts = { failedAt: [now, ...failedAt].slice(0, 3), rejectedAt: put(rejectedAt, task.nodeId, times) };
  return { ...note(state, task, facts), tasks: without(state.tasks, task.id) };
}

/** The task has started, so its node's earlier rejections no longer count. */
export function withoutRejections(state: SwarmState, task: TaskRecord): SwarmState {
  const { rejectedAt } = state.services.get(task.serviceId) ?? {};
  return rejectedAt?.has(task.nodeId) ? note(state, task, { rejectedAt: without(rejectedAt, task.nodeId) }) : state;
}

export function avoids({ rejectedAt }: ServiceRecord, nodeId: string, now: number): boolean {
  return now - (rejectedAt?.get(nodeId)?.[AVOIDED.failures - 1] ?? -Infinity) < AVOIDED.within;
}

/** Notes what happened to a task at its service. That is no change of the service. */
export function note(
  state: SwarmState,
  { serviceId }: TaskRecord,
  facts: Pick<ServiceRecord, 'crashes' | 'failedAt' | 'lostAt' | 'wholeUntil' | 'rejectedAt'>,
): SwarmState {
  const changedAt = state.services.get(serviceId)?.changedAt;
  return changedAt === undefined ? state : changeService(state, serviceId, { ...facts, changedAt });
}
