import type { Milliseconds } from '../base/time.ts';
import { OperateError } from '../operate/errors.ts';
import { keepVolume } from './keep-volume.ts';
import type { DataMove } from './model/stack-plan.ts';
import type { DeployContext } from './model/tools.ts';

type MoveOptions = { readonly skip: readonly string[]; readonly timeout: Milliseconds };

/**
 * Safety 31: returns a function that runs `volumes keep`, with its own question, for the data that a release would
 * otherwise end with its task. That function throws OperateError, and what `keepVolume` throws.
 */
export function createDataMover(deployment: DeployContext, options: MoveOptions) {
  return (moves: readonly DataMove[]) => moveDataToDisks(deployment, moves, options);
}

async function moveDataToDisks(deployment: DeployContext, moves: readonly DataMove[], { skip, timeout }: MoveOptions) {
  const { person, operator } = deployment;
  for (const { folders, warning } of moves) {
    person.tell({ kind: 'warnings', warnings: [warning] });
    operator.timeouts?.restart();
    const { end } = await keepVolume(deployment, { operands: folders, skip, waits: true, timeout });
    if (end === 'done') continue;
    const problem = `the data in ${folders.join(' and ')} has not reached its disk`;
    throw new OperateError('StackUnfinished', problem, 'See `everswarm volumes`, and then repeat this command.');
  }
}
