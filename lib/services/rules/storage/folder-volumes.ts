/** The name of a mounted folder's volume, such as `shop_folder.data`, tells where it belongs without any record. */

import { answerLine } from '../../compose/mounts/evidence/answers.ts';
import { isLasting, readDeployedMounts } from '../../compose/mounts/labels.ts';
import { volumeKeyOf } from '../../compose/mounts/paths.ts';
import { isHashed } from '../../compose/mounts/unnamed/names.ts';
import { outlineOf } from '../../swarm/specs/mounts.ts';
import { mountsVolume } from '../inventory/owned-disks.ts';
import type { PlannedState } from '../result/planned-state.ts';
import { isDeployment, type PlannedService } from '../rule.ts';
import { mayHaveForgottenDisks } from '../unnamed/left-disks.ts';

/**
 * A volume that an earlier `deploy` may have created for a bind mount of a project folder, such as `./data:/data`, with
 * the advice on how to mount that volume again.
 */
export interface FolderVolume {
  readonly volume: string;
  readonly folder: string;
  readonly target: string;
  readonly remedy: string;
}

/**
 * Finds the volumes with data that earlier deployments created for a service's bind mounts, and that no service would
 * mount now. They are searched only for a new service, or after a restore of the Swarm, because a running service keeps
 * its volumes anyway.
 */
export function findFolderVolumes(service: PlannedService, state: PlannedState): readonly FolderVolume[] {
  const { owned, planned, results } = state;
  if (!mayHaveForgottenDisks(service, state) || !isDeployment(state)) return [];
  const targets = outlineOf(service.spec).mounts.map(({ target }) => target);
  return [...listMountedFolderVolumes(service, state), ...listSubfolderVolumes(service, state)]
    .filter(({ volume }) => owned.withData.has(volume) && owned.remembered.get(volume)?.uses.length !== 0)
    .filter(({ volume }) => !planned.some(({ spec }) => mountsVolume(spec, volume)))
    .filter(({ folder, target }) => !targets.includes(target) && !results.declined?.includes(folder));
}

/**
 * Lists the volume that `deploy` may once have created for each project folder that the service mounts. A running
 * service would still have that volume, but for a new service `deploy` may now choose to copy the folder's files
 * instead.
 */
function listMountedFolderVolumes(
  { name, spec }: PlannedService,
  { stack, results }: PlannedState,
): readonly FolderVolume[] {
  const leftOut = (results.leftOut ?? []).filter((one) => one.service === name);
  return [...readDeployedMounts(spec.Labels), ...leftOut].flatMap(({ name: folder, target }) => {
    if (folder === undefined) return [];
    const withFiles = `${answerLine(folder, 'writable')}, which also copies the files that Git tracks`;
    const remedy = `the line ${answerLine(folder, 'volume')} at the top level, or ${withFiles}`;
    return [{ volume: `${stack}_${volumeKeyOf({ name: folder })}`, folder, target, remedy }];
  });
}

/**
 * Lists the volumes with data that `deploy` once created for subfolders of the service's mounted folders, such as
 * `./data/uploads` inside `./data`. A running service would still have such a volume, even after the Compose files have
 * dropped the inner mount.
 */
function listSubfolderVolumes({ spec }: PlannedService, state: PlannedState): readonly FolderVolume[] {
  const outers = readDeployedMounts(spec.Labels).filter(({ kind }) => isLasting(kind));
  return outers.flatMap((outer) => {
    const start = `${state.stack}_${volumeKeyOf(outer)}.`;
    const inner = [...state.owned.withData].filter((volume) => volume.startsWith(start));
    return inner.flatMap((volume) => {
      const rest = volume.slice(start.length).replaceAll('.', '/');
      const [folder, target] = [`${outer.name}/${rest}`, `${outer.target}/${rest}`];
      return isHashed(volume) ? [] : { volume, folder, target, remedy: `the mount \`${folder}:${target}\`` };
    });
  });
}
