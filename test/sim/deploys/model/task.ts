import { isDeepStrictEqual } from 'node:util';
import { containerOf, type ServiceSpec } from '../../../../lib/services/docker/service-spec.ts';
import type { Container } from './container.ts';

/**
 * Docker's states, and two in which the task runs although Swarm no longer wants it. `lost`: its machine is silent.
 * `stopping`: it uses its grace period.
 */
export type TaskPhase =
  (typeof LIVE)[number] | 'complete' | 'failed' | 'rejected' | 'shutdown' | 'orphaned' | 'lost' | 'stopping';

/** `ready`: it waits for the end of the task that it replaces. */
const LIVE = ['pending', 'ready', 'preparing', 'starting', 'running'] as const;

/** What runs in a container. */
export interface Program {
  /** The Swarm asks once a second, until the task has ended. @param age the seconds since the container's start */
  phaseAt(age: number): TaskPhase;
  /** The work that a stop would cut now. @default none */
  readonly unfinished?: 'import' | 'migration' | undefined;
  /** The time that each of its failing health checks takes. @default 0 */
  readonly checkSeconds?: number;
  /** The age from which its checks pass, while Swarm may still list the task as starting. @default they fail */
  readonly healthyAt?: number;
  /** The time that it needs after SIGTERM. @default 0 */
  readonly stopSeconds?: number;
}

export interface Task {
  readonly id: string;
  readonly spec: ServiceSpec;
  readonly slot: number;
  readonly createdAt: number;
  /** The ending tasks for which a real Swarm would not let it wait. */
  readonly unawaited: readonly Task[];
  changedAt: number;
  phase: TaskPhase;
  age: number;
  /** Docker's words for why the task can't start, or has failed. */
  error?: string | undefined;
  /** When the Swarm elected a leader during the task's life. */
  electionAt?: number;
  /** Only while it is stopping. */
  endsAt?: number;
  /** It has neither until a machine has all its disks. */
  container?: Container;
  program?: Program;
}

export const isLive = ({ phase }: Task): boolean => LIVE.some((one) => one === phase);

export function desiredOf(task: Task): string {
  if (task.phase === 'ready') return 'ready';
  return isLive(task) ? 'running' : 'shutdown';
}

function taskPartOf(spec: ServiceSpec): unknown {
  return [
    containerOf(spec),
    spec.TaskTemplate?.ForceUpdate ?? 0,
    spec.TaskTemplate?.Resources?.Reservations,
    spec.EndpointSpec?.Ports,
  ];
}

export function needsNewTasks(former: ServiceSpec, spec: ServiceSpec): boolean {
  return former !== spec && !isDeepStrictEqual(taskPartOf(former), taskPartOf(spec));
}
