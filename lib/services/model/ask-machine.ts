import { SECOND } from '../../base/time.ts';
import type { TaskState } from '../swarm/stack-state.ts';
import type { ContainerFacts } from '../swarm/terminal/examine.ts';
import { resultOrError } from './side-work.ts';
import type { DeployContext } from './tools.ts';

/** An SSM agent runs only five commands at once. */
export const TASKS_AT_ONCE = 5;
/** After a machine has been silent for this long, Swarm's word counts, so that a good release can end. */
export const SILENCE_MS = 20 * SECOND;

/** Asks a task's machine about the container. Returns `undefined` if the machine refuses, or doesn't answer in time. */
export async function askMachineAboutTask(
  { clock, containers }: Pick<DeployContext, 'clock' | 'containers'>,
  { instanceId: machine, container }: Pick<TaskState, 'instanceId' | 'container'>,
  timeout = SILENCE_MS,
): Promise<ContainerFacts | undefined> {
  if (machine === undefined || container === undefined) return undefined;
  const answer = await resultOrError(clock, () => containers.examine({ machine, container }), timeout);
  return answer instanceof Error ? undefined : answer;
}
