import { JOB_LABELS, REPLICA_LABELS } from '../../../base/names.ts';
import { hostPortsOf, nameOf, type ServiceSpec } from '../../docker/service-spec.ts';
import type { VolumeFacts } from '../../model/volume-facts.ts';
import { isJob } from '../../swarm/specs/condition.ts';
import { outlineOf } from '../../swarm/specs/mounts.ts';
import { describeMultiTaskConflict, mayShare } from '../../swarm/specs/sharing.ts';
import type { VolumeTrouble } from '../disks/kinds.ts';
import { placeVolumes, type VolumeDecisions } from '../disks/place.ts';
import { findDiskRefusals } from '../disks/refusals.ts';
import { collectSwarmServices } from '../disks/services.ts';
import type { PlannedService, RuleContext } from '../rule.ts';

/**
 * Finds a setting in the Compose files, such as several replicas, because of which a service's anonymous volume gets no
 * disk. The result's `remedy` is empty if the setting need not change: the user then only has to ask for the disk with
 * the line `x-everswarm SERVICE:PATH: volume`.
 */
export function findConflictWithDisk({ name, spec }: PlannedService, context: RuleContext): VolumeTrouble | undefined {
  const multiTaskConflict = describeMultiTaskConflict(spec);
  const shares = mayShare(outlineOf(spec));
  if (!shares && spec.Labels?.[REPLICA_LABELS.range] !== undefined) {
    return {
      found: `it has the label ${REPLICA_LABELS.range}, and a disk serves one task`,
      remedy: 'remove that label',
    };
  }
  if (spec.Labels?.[JOB_LABELS.schedule] !== undefined) return { found: 'it runs on a schedule', remedy: '' };
  if (multiTaskConflict !== undefined)
    return { found: `it ${multiTaskConflict}, and a disk serves one task`, remedy: 'run one replica' };
  if (isJob(spec) || context.results.order?.once.get(name)?.isAwaited) return { found: 'it runs once', remedy: '' };
  if (!shares && [spec.UpdateConfig?.Order, spec.RollbackConfig?.Order].includes('start-first')) {
    return { found: 'it has the order start-first, and a disk serves one task', remedy: 'remove that order' };
  }
  const port = findSharedHostPort(spec, context);
  if (port === undefined) return undefined;
  return { found: `another service may have port ${port} on the machine of its disk`, remedy: 'choose another port' };
}

/**
 * Finds a host port that another service has too. Swarm keeps such services on different machines, which it can't do if
 * a disk ties one of them to a machine.
 */
function findSharedHostPort(spec: ServiceSpec, { planned, known }: RuleContext): number | undefined {
  const others = [
    ...planned.flatMap((one) => (one.spec.Name === spec.Name ? [] : hostPortsOf(one.spec))),
    ...known.ports.flatMap(({ service, mode, published }) =>
      mode === 'host' && service !== nameOf({ Spec: spec }) ? [published] : [],
    ),
  ];
  return hostPortsOf(spec).find((port) => others.includes(port));
}

/** Works out where the deployment would place the volumes of these services, without changing the plan. */
export function simulatePlacement(
  planned: readonly PlannedService[],
  context: RuleContext,
  facts: VolumeFacts,
): VolumeDecisions {
  const services = collectSwarmServices({ ...context, planned });
  return { services, facts, placed: placeVolumes(services, facts) };
}

/**
 * Finds out whether giving disks to these anonymous volumes would go wrong: one of them would find no machine, or
 * another volume would lose its disk or be refused. `before` and `after` say which machine each volume's disk would be
 * on, without and with the new disks.
 */
export function findPlacementTrouble(
  volumes: readonly string[],
  before: VolumeDecisions,
  after: VolumeDecisions,
): VolumeTrouble | undefined {
  const volumesWithDisk = [...before.placed].flatMap(([volume, placed]) => ('home' in placed ? [volume] : []));
  for (const volume of [...volumes, ...volumesWithDisk]) {
    const placed = after.placed.get(volume);
    if (placed !== undefined && 'home' in placed) continue;
    if (placed === undefined || !('found' in placed)) return { found: `${volume} would get no disk`, remedy: '' };
    // The part of the remedy after ", then" is cut off, because it applies only to a volume that already exists.
    return { found: placed.found, remedy: placed.remedy.replace(/, then .*/, '') };
  }
  const listRefusals = (decided: VolumeDecisions) =>
    decided.services.written.flatMap((service) => findDiskRefusals(service, decided));
  const alreadyRefusedVolumes = listRefusals(before).map(({ value }) => value);
  const refusal = listRefusals(after).find(({ value }) => !alreadyRefusedVolumes.includes(value));
  return refusal && { found: `with a disk, ${refusal.value} ${refusal.found}`, remedy: `use ${refusal.remedy}` };
}
