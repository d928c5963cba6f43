import { isDeepStrictEqual } from 'node:util';
import { containerOf, type ServiceSpec } from '../../../../lib/services/docker/service-spec.ts';
import type { Container } from './container.ts';

/** Docker's states, and `lost`: the task runs, but its machine is silent, so Swarm no longer wants it. */
export type TaskPhase = 'preparing' | 'starting' | 'running' | 'complete' | 'failed' | 'shutdown' | 'orphaned' | 'lost';

/** What runs in a container. */
export interface Program {
  /** The Swarm asks once a second, until the task has ended. @param age the seconds since the container's start */
  phaseAt(age: number): TaskPhase;
  /** The work that a stop would cut now. @default none */
  readonly unfinished?: 'import' | 'migration' | undefined;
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
  /** It has neither until a machine has all its disks. */
  container?: Container;
  program?: Program;
}

export const isLive = ({ phase }: Task): boolean => ['preparing', 'starting', 'running'].includes(phase);

function taskPartOf(spec: ServiceSpec): unknown {
  return [containerOf(spec), spec.TaskTemplate?.ForceUpdate ?? 0, spec.EndpointSpec?.Ports];
}

export function needsNewTasks(former: ServiceSpec, spec: ServiceSpec): boolean {
  return former !== spec && !isDeepStrictEqual(taskPartOf(former), taskPartOf(spec));
}
