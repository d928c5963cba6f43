/**
 * What a release records in the DynamoDB table in case the Swarm is restored from a backup. A stack that such a restore
 * returns to an older state has a "setback" (`lib/operate/backups/setbacks.ts`).
 */

import type { StackMounts } from '../../aws/store/events.ts';
import { endSetbacks } from '../../operate/backups/setbacks.ts';
import { nameOf, type ServiceSpec, shortName } from '../docker/service-spec.ts';
import type { PlannedDeployment } from '../model/planned.ts';
import { runSideWork } from '../model/side-work.ts';
import type { StackPlan } from '../model/stack-plan.ts';
import type { DeployContext } from '../model/tools.ts';
import { disksByPath } from '../swarm/specs/mounts.ts';

/** Where the stack has its disks once the plan is carried out. */
export function listMountsAfterPlan({ stack, before, changes }: StackPlan): StackMounts {
  const specs = new Map<string, ServiceSpec | undefined>([
    ...before.services.map((one) => [shortName(nameOf(one), stack), one.Spec] as const),
    ...changes.filter(({ kind }) => kind === 'service').map(({ name, spec }) => [name, spec] as const),
  ]);
  return Object.fromEntries([...specs].flatMap(([name, spec]) => (spec ? [[name, disksByPath(spec)]] : [])));
}

/**
 * Clears the record that a restore of the Swarm has returned the stack to an older state (a setback), once the stack is
 * deployed from its files again. If that fails, the deployment still succeeds.
 */
export async function endSetback(deployment: DeployContext, { plan, input }: PlannedDeployment): Promise<void> {
  if (input.cluster.setback === undefined) return;
  const loss = `\`everswarm status\` will still show ${plan.stack} as outdated until its next deployment`;
  await runSideWork(deployment, loss, () => endSetbacks(deployment.operator, plan.stack));
}
