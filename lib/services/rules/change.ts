import { replicasOf } from '../docker/spec-parts.ts';
import type { PlannedService, RuleContext, TaskChange } from './adjust-specs.ts';
import { changes } from './defaults.ts';
import type { SwarmSituation } from './situation.ts';
import { getsRollback } from './updates/safe-updates.ts';

export function changeOf(
  service: PlannedService,
  surroundings: RuleContext,
  situation: SwarmSituation & { readonly asked: readonly PlannedService[] },
): TaskChange {
  const [{ name, spec, current }, { evidence }, { asked }] = [service, surroundings, situation];
  const getsTasks = changes('tasks', service, surroundings);
  return {
    asked: asked.find((one) => one.name === name)?.spec ?? spec,
    image: evidence?.images.get(name),
    tasks: evidence?.tasks.get(name) ?? [],
    getsTasks,
    endsTasks: current !== undefined && (getsTasks || (replicasOf(spec) ?? 0) < (replicasOf(current) ?? 0)),
    rollsBack: getsRollback(service, surroundings, situation),
  };
}
