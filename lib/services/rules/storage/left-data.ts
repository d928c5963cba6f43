import { isServiceHealthy, type ServiceProblem } from '../../model/stack-plan.ts';
import { imageOfTasks } from '../../swarm/look.ts';
import { outlineOf, volumesOf } from '../../swarm/specs/mounts.ts';
import type { Objection } from '../findings.ts';
import { listServerDataPlaces } from '../inventory/database-folder.ts';
import { mountsVolume } from '../inventory/owned-disks.ts';
import type { PlannedService, RuleContext } from '../rule.ts';

/** A volume whose data a service would no longer see. */
export interface LeftData extends ServiceProblem {
  readonly volume: string;
  /** The words that precede ", add `--skip VOLUME`". @default "To continue without that data" */
  readonly consent?: string;
  /** What the plan says if the command continues. @default nothing after `--skip`, and otherwise what was found */
  readonly warning?: string;
}

/** Objects to a change that takes a volume's data away from a service. The data stays in the volume. */
export function objectToLeftData(
  { volume, consent: when, warning, ...problem }: LeftData,
  service: Omit<PlannedService, 'entry'>,
  context: RuleContext,
): Objection {
  const volumes = [volume, ...listReplacingVolumes(service)];
  const isRestored = volumes.some((one) => context.intent.restored.includes(one));
  return {
    kind: servesDatabaseFrom(volume, service, context) && !isRestored ? 'databaseLeavesData' : 'leavesData',
    problem,
    ...(warning && { warning }),
    reason: `it is a healthy database, and its former version would not see the present data in ${volume}`,
    consent: { volume, when, warning },
  };
}

/** Lists the volumes that a service gets in the place of its present ones. */
function listReplacingVolumes({ spec, current }: Omit<PlannedService, 'entry'>): readonly string[] {
  return volumesOf([outlineOf(spec)]).filter((volume) => !mountsVolume(current, volume));
}

function servesDatabaseFrom(
  volume: string,
  { name, current }: Omit<PlannedService, 'entry'>,
  { before, evidence }: RuleContext,
): boolean {
  if (current === undefined || !isServiceHealthy(before, name)) return false;
  const places = listServerDataPlaces({ spec: current, image: imageOfTasks(evidence.tasks.get(name) ?? []) });
  return places.some((place) => place.volume === volume);
}
