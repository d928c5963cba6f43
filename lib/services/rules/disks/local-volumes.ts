import { VOLUME_LABELS } from '../../../base/names.ts';
import { isForPackages, mayHoldData } from '../../compose/mounts/evidence/signs.ts';
import { isNamedAsScratch } from '../../compose/mounts/scratch-folders.ts';
import {
  isDisposableMount,
  isTemplate,
  knownOutline,
  type VolumeMount,
  volumeMountOf,
} from '../../swarm/specs/mounts.ts';
import { formatSharedVolumeLine } from '../../swarm/specs/sharing.ts';
import { objectToMissingDisk } from '../data/new-data.ts';
import type { PlanFindings } from '../findings.ts';
import type { RuleContext } from '../rule.ts';
import type { VolumeDecisions } from './place.ts';
import { findServicesMounting, type WrittenService } from './services.ts';

/**
 * Safety 30: objects to a new volume that would stay local, so that its data would end with a machine. An external
 * volume and one for each task (`data-{{.Task.Slot}}`) are the user's own choice, and only get a warning.
 */
export function objectToLocalVolumes(
  service: WrittenService,
  { placed, services }: VolumeDecisions,
  context: RuleContext,
): PlanFindings {
  if (!services.isDeployment) return [];
  return service.mounts.flatMap((mount) => {
    const { volume, index, isExternal } = mount;
    const local = placed.get(volume);
    if (local?.kind !== 'local' || isExternal || isTemplate(volume)) return [];
    const isNew = findServicesMounting(context.known.services.map(knownOutline), volume).length === 0;
    const users = findServicesMounting(services.written, volume);
    const writer = users.find((user) => writesData(user, volumeMountOf(user, volume), users.length > 1));
    const crowded = users.find(({ multiTaskConflict }) => multiTaskConflict !== undefined);
    // A volume gets only one objection. It names the service whose replicas prevent a disk, or else the first writer.
    if (!isNew || writer === undefined || (crowded ?? writer) !== service) return [];

    const { key, value } = VOLUME_LABELS.disposable;
    const { Global, GlobalJob } = context.planned.find(({ name }) => name === service.short)?.spec.Mode ?? {};
    const sharing =
      '. If it has only files such as uploads, and no database, let the replicas share it: ' +
      `write ${formatSharedVolumeLine(volume, context)} below the top-level \`volumes\``;
    const oneReplica = `one replica${Global || GlobalJob ? '' : sharing}`;
    const cure = crowded ? oneReplica : `a disk: ${local.firstStep ?? local.remedy}`;
    const problem = {
      path: ['volumes', index],
      value: volume,
      found: `would get no disk, because ${local.found}. Its data would be lost when a task moves or a machine is replaced`,
      remedy: `${cure}. If its data may be lost, label the volume \`${key}: ${value}\``,
    };
    return objectToMissingDisk(problem, volume);
  });
}

/** Whether a service may write files to a volume that it can't create again, or that the volume's other services need. */
function writesData(service: WrittenService, mount: VolumeMount | undefined, hasOtherUsers: boolean): boolean {
  if (mount === undefined || mount.isReadOnly || isDisposableMount(service, mount)) return false;
  const { target } = mount;
  return mayHoldData(target) || (hasOtherUsers && !isNamedAsScratch(target) && !isForPackages(target));
}
