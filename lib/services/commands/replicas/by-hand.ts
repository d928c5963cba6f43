import { clampReplicas } from '../../swarm/specs/scaling-of.ts';
import type { ServiceState } from '../../swarm/stack-state.ts';

/** Whether a Docker command may set the replicas of services, or return them to their former spec. */
export function mayScale(words: readonly string[]): boolean {
  const [group, verb] = words;
  if (group !== 'service') return false;
  return (
    verb === 'scale' || isRollback(words) || (verb === 'update' && words.some((one) => /^--replicas(=|$)/.test(one)))
  );
}

function isRollback([, verb, ...rest]: readonly string[]): boolean {
  return verb === 'rollback' || (verb === 'update' && rest.includes('--rollback'));
}

/** Says what the controller will do with each autoscaled service that a person's Docker command has changed. */
export function describeScalingAfterCommand(
  words: readonly string[],
  services: readonly ServiceState[],
): readonly string[] {
  const named = words.slice(2).map((word) => word.replace(/=\d+$/, ''));
  return services.flatMap(({ id, name, stack, desired: placed, surplus = 0, scaling }) => {
    const desired = placed + surplus;
    if (scaling === undefined || !(named.includes(name) || named.includes(id))) return [];
    const lead = `${name} autoscales by CPU with ${scaling.min}-${scaling.max} replicas`;
    if (isRollback(words)) {
      const remedy = stack === undefined ? '' : `; \`everswarm rollback ${stack}\` returns to the previous deployment`;
      return `${lead}, so this may only have undone the last scaling${remedy}`;
    }
    if (desired === 0) return `${lead}, but stays off until you scale or deploy it`;
    const next = clampReplicas(desired, scaling);
    const controllerAction =
      next === desired ? `keeps ${desired} only while the load needs that` : `returns it to ${next}`;
    return `${lead}, so the controller ${controllerAction}; for a fixed number, change its labels and deploy`;
  });
}
