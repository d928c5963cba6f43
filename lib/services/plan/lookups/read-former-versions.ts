import type { StackInventory } from '../../model/inventory.ts';
import type { StackPlanInput } from '../../model/plan-input.ts';
import { isReturnCommand } from '../../model/plan-input.ts';
import { hasAddress } from '../../swarm/addressed-service.ts';
import { hasPrivateHost, hasSameAccess } from '../../swarm/specs/private-host.ts';
import type { DockerPlan } from '../evidence.ts';

/**
 * Reads the services that ran before the stack's stored releases, to find out whether a host was private. That is
 * needed only for a new public host, and for a change of access in a rollback, which could admit visitors by accident.
 * An everyday release needs no such request.
 */
export async function readFormerVersions(
  stack: string,
  { planned, answer }: DockerPlan,
  { intent, lookups }: StackPlanInput,
): Promise<Pick<StackInventory, 'formerVersions'>> {
  if (intent.approved !== undefined || answer.facts.kept.length === 0) return {};
  const changed = planned.filter(({ spec, current = {} }) => hasAddress(spec) && !hasSameAccess(spec, current));
  const isNeeded = changed.some(({ spec }) => isReturnCommand(intent.command) || !hasPrivateHost(spec));
  return isNeeded ? { formerVersions: await lookups.readVersions(stack) } : {};
}
