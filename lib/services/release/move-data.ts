import type { Milliseconds } from '../../base/time.ts';
import { OperateError } from '../../operate/errors.ts';
import { keepVolume } from '../keep-volume.ts';
import type { DataMove } from '../model/stack-plan.ts';
import type { DeployContext } from '../model/tools.ts';

/**
 * Safety 31: runs `volumes keep`, with its own question, for the data that a release would otherwise end with its task.
 * @throws OperateError, and what `keepVolume` throws
 */
export async function moveDataToDisks(
  deployment: DeployContext,
  moves: readonly DataMove[],
  { skip, timeout }: { readonly skip: readonly string[]; readonly timeout: Milliseconds },
): Promise<void> {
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
