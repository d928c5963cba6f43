import { shortList } from '../../../base/text/few.ts';
import { readDeployedMounts, STEP_LABEL } from '../../compose/mounts/labels.ts';
import { pathBelow } from '../../compose/mounts/paths.ts';
import { STEP_FOLDERS, STEP_WORDS } from '../../compose/mounts/writable/script.ts';
import {
  CONTAINER,
  containerOf,
  FILE_LISTS,
  fileOf,
  mountsOf,
  type ObjectReference,
  type ServiceSpec,
  withValue,
} from '../../docker/service-spec.ts';
import type { StackChange } from '../../model/stack-plan.ts';
import { outlineOf, volumesOf } from '../../swarm/specs/mounts.ts';
import type { ServiceDefault } from '../defaults.ts';
import { asLine, asNote } from '../findings.ts';
import type { PlannedService, RuleContext, RuleResult } from '../rule.ts';
import { predictTaskChange } from '../task-change.ts';

/**
 * If the service is a one-off service that copies a folder of the project into a volume (a copy step), returns that
 * folder. Returns `undefined` for any other service.
 */
export function copiedFolderOf(spec: ServiceSpec | undefined): string | undefined {
  return spec?.Labels?.[STEP_LABEL];
}

export function isCopyStep({ kind, verb, spec }: StackChange): boolean {
  return kind === 'service' && verb !== 'remove' && copiedFolderOf(spec) !== undefined;
}

/** Lists the paths at which a container has its configs and secrets. */
export function listConfigAndSecretPaths(spec: ServiceSpec | undefined): readonly string[] {
  return FILE_LISTS.flatMap((list) => containerOf(spec)[list]?.map(fileOf) ?? []);
}

const RESTORED_LABEL = 'everswarm.restored';

/**
 * Copies the project's files into a volume again after the volume was restored, because the backup has older files. A
 * changed label makes the copying service run again.
 */
export function copyAgainAfterRestore({ spec, current }: PlannedService, { cluster }: RuleContext): RuleResult {
  if (copiedFolderOf(spec) === undefined || cluster.volumes === undefined) return {};
  const [volume] = volumesOf([outlineOf(spec)]);
  const id = cluster.volumes.disks.find((one) => one.volume === volume && one.isCurrent && one.isRestored)?.id;
  const isOther = current !== undefined && current.Labels?.[RESTORED_LABEL] !== id;
  return {
    spec: withValue(spec, ['Labels', RESTORED_LABEL], id),
    findings: isOther ? [asLine(`because ${volume} has another disk now`)] : [],
  };
}

/**
 * Lets a service mount the project's files itself if the volume that they should be copied into has no disk, because
 * the copying service would fill only the local volume of its own machine.
 */
export function mountFilesWithoutDisk({ name, spec: given }: PlannedService, { planned }: RuleContext): RuleResult {
  const { mounts } = outlineOf(given);
  const lacking = readDeployedMounts(given.Labels).filter(
    ({ kind, target }) => kind === 'writable' && mounts.some((one) => one.target === target && one.kind !== 'disk'),
  );
  if (copiedFolderOf(given) !== undefined || lacking.length === 0) return {};
  let spec = given;
  for (const { name: folder, target } of lacking) {
    const step = planned.find((one) => copiedFolderOf(one.spec) === folder)?.spec;
    const targets = mountsOf(spec).map((mount) => mount.Target ?? '');
    const taken = [...targets, ...listConfigAndSecretPaths(spec)].filter((other) => pathBelow(target, other));
    const moveToTarget = (reference: ObjectReference): readonly ObjectReference[] => {
      const rest = pathBelow(STEP_FOLDERS.project, fileOf(reference));
      // A large file is split into several Docker configs. These parts keep their paths, because the template that
      // joins them refers to those paths.
      if (rest === undefined) return [reference];
      if (taken.some((other) => pathBelow(other, `${target}/${rest}`) !== undefined)) return [];
      return [withValue(reference, ['File', 'Name'], `${target}/${rest}`)];
    };
    for (const list of FILE_LISTS) {
      const all = [...(containerOf(spec)[list] ?? []), ...(containerOf(step)[list] ?? []).flatMap(moveToTarget)];
      const distinct = new Map(all.map((one) => [fileOf(one), one]));
      if (all.length > 0) spec = withValue(spec, [...CONTAINER, list], [...distinct.values()]);
    }
  }
  const folders = shortList(lacking.map((one) => one.name));
  return { spec, findings: [asNote(`${name} can't change the files from ${folders} while their volume has no disk`)] };
}

/**
 * Lists the project files that a copying service (copy step) put into its volume in the previous release, and that are
 * missing now. The paths are relative to the copied folder.
 */
export function listDroppedProjectFiles({ spec, current }: PlannedService): readonly string[] {
  const remainingFiles = new Set(listConfigAndSecretPaths(spec));
  return listConfigAndSecretPaths(current).flatMap((file) =>
    remainingFiles.has(file) ? [] : (pathBelow(STEP_FOLDERS.project, file) ?? []),
  );
}

/**
 * For a service that copies project files onto a disk (a copy step), lists the files that it deletes from the disk,
 * unless another service has changed them.
 */
export function listDeletedFiles(spec: ServiceSpec | undefined): readonly string[] {
  return copiedFolderOf(spec) === undefined ? [] : (containerOf(spec).Args ?? []).slice(STEP_WORDS);
}

const COMMAND = [...CONTAINER, 'Args'] as const;
/**
 * For a service that copies project files into a volume, returns the arguments that set the owner and the mode of new
 * folders, as one text.
 */
const formatFolderSettings = (spec: ServiceSpec): string =>
  `${containerOf(spec).Args?.slice(STEP_WORDS - 2, STEP_WORDS)}`;

/**
 * Safety 31: a service that copies project files onto a disk (a copy step) deletes only the files that its command
 * names. This default puts those files into the command.
 */
export const copyCommand: ServiceDefault = {
  waitsFor: 'tasks',
  keep({ spec, current }) {
    const isSame = copiedFolderOf(spec) !== undefined && formatFolderSettings(spec) === formatFolderSettings(current);
    return isSame ? withValue(spec, COMMAND, containerOf(current).Args) : spec;
  },
  add(service, context) {
    const { name, spec } = service;
    if (copiedFolderOf(spec) === undefined) return {};
    const { asked } = predictTaskChange(service, context);
    const dropped = listDroppedProjectFiles(service);
    const deleted = context.evidence.deletions?.get(name) ?? [];
    const spared = dropped.filter((file) => !deleted.includes(file));
    const [volume] = volumesOf([outlineOf(spec)]);
    return {
      spec: withValue(spec, COMMAND, [...(containerOf(asked).Args ?? []).slice(0, STEP_WORDS), ...deleted]),
      findings: [
        ...(deleted.length > 0
          ? [`deletes ${shortList(deleted)} from ${volume}, except what a service has changed`]
          : []),
        ...(spared.length > 0
          ? [`leaves ${shortList(spared)} in ${volume}: still in the folder, or ignored by Git`]
          : []),
      ].map(asLine),
    };
  },
};
