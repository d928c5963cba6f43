// Handles a Swarm that has no running manager while the controller is paused. A paused controller replaces no machine,
// so commands would wait for a manager in vain. This can happen when a Region returns after an outage.
import { OperateError } from '../../operate/errors.ts';
import type { Operator } from '../../operate/operator.ts';
import { runningSwarmMachines } from '../../operate/running-managers.ts';
import { readMachines } from '../../operate/situation.ts';
import { isNoManager } from '../swarm/session.ts';

/** True if no service can run until somebody resumes the controller, because no machine of the Swarm runs or starts. */
export async function isSwarmHalted(operator: Operator): Promise<boolean> {
  const cluster = await readMachines(operator);
  const isStarting = cluster.instances.some(({ state }) => state === 'pending');
  return cluster.records.pause !== undefined && !isStarting && runningSwarmMachines(cluster).length === 0;
}

/**
 * Improves the error of `remove` if no manager has answered while the controller is paused. Waiting won't help then, so
 * the new error says what does.
 */
export async function explainPausedRemoval(error: unknown, operator: Operator, stack: string): Promise<unknown> {
  if (!isNoManager(error) || (await operator.store.load()).records.pause === undefined) return error;
  return new OperateError(
    error.code,
    `${error.message}. The controller is paused, so it brings no manager back`,
    `To remove ${stack}, run \`everswarm cluster resume\` and repeat this command; its services then start ` +
      'for a moment. To keep them from running instead, leave the controller paused, and stop any remaining machines ' +
      'in EC2. ' +
      `\`everswarm remove ${stack} --if-running\` then confirms that nothing runs.`,
  );
}
