import type { StackPlan } from '../model/stack-plan.ts';
import { isTiedToDiskMachine } from '../rules/places.ts';
import { maxReplicasOf } from '../swarm/specs/scaling-of.ts';

/** Lists the services that have several tasks, but no placement preference that spreads them over the zones. */
export function listUnspreadServices({ changes }: StackPlan): readonly string[] {
  return changes.flatMap(({ kind, verb, name, spec }) => {
    if (kind !== 'service' || verb === 'remove' || spec === undefined || maxReplicasOf(spec) < 2) return [];
    return spec.TaskTemplate?.Placement?.Preferences === undefined && !isTiedToDiskMachine(spec) ? [name] : [];
  });
}
