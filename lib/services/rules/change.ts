import type { ImageSeen } from '../compose/mounts/evidence/image.ts';
import type { ServiceSpec } from '../docker/service-spec.ts';
import { forTasks, replicasOf } from '../docker/spec-parts.ts';
import type { TaskSeen } from '../swarm/look.ts';
import type { PlannedService, Surroundings } from './adjust-specs.ts';
import type { Situation } from './situation.ts';
import { getsRollback } from './updates/safe-updates.ts';

/** What a deployment does to the tasks of a service, when all other adjustments are made. */
export interface Change {
  /** The spec that Docker made of the files. */
  readonly asked: ServiceSpec;
  readonly image: ImageSeen | undefined;
  readonly tasks: readonly TaskSeen[];
  /** It is new, or Swarm replaces its tasks. */
  readonly getsTasks: boolean;
  /** Swarm replaces or removes a task that it has now. */
  readonly endsTasks: boolean;
  /** It will roll back by default. */
  readonly rollsBack: boolean;
}

export function changeOf(
  service: PlannedService,
  surroundings: Surroundings,
  situation: Situation & { readonly asked: readonly PlannedService[] },
): Change {
  const [{ name, spec, current }, { evidence }, { compare, asked }] = [service, surroundings, situation];
  const getsTasks = current === undefined || compare(forTasks(current), forTasks(spec)).length > 0;
  return {
    asked: asked.find((one) => one.name === name)?.spec ?? spec,
    image: evidence?.images.get(name),
    tasks: evidence?.tasks.get(name) ?? [],
    getsTasks,
    endsTasks: current !== undefined && (getsTasks || (replicasOf(spec) ?? 0) < (replicasOf(current) ?? 0)),
    rollsBack: getsRollback(service, surroundings, situation),
  };
}
