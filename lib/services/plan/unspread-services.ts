import type { ServiceSpec } from '../docker/service-spec.ts';
import type { StackPlan } from '../model/stack-plan.ts';
import { isTiedToDiskMachine } from '../rules/places.ts';
import { maxReplicasOf } from '../swarm/specs/scaling-of.ts';

/** Lists the services that have several tasks, but no placement preference that spreads them over the zones. */
export function listUnspreadServices({ changes, before }: StackPlan): readonly string[] {
  return changes.flatMap(({ kind, verb, name, spec }) => {
    if (kind !== 'service' || verb === 'remove' || spec === undefined) return [];
    const wasUnspread = before.services.some(({ Spec }) => Spec.Name === spec.Name && isUnspread(Spec));
    return isUnspread(spec) && !wasUnspread ? [name] : [];
  });
}

function isUnspread(spec: ServiceSpec): boolean {
  return (
    maxReplicasOf(spec) >= 2 && spec.TaskTemplate?.Placement?.Preferences === undefined && !isTiedToDiskMachine(spec)
  );
}
