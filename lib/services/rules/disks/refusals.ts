import { VOLUME_LABELS } from '../../../base/names.ts';
import { diskLabel, parseDiskConstraint } from '../../../cluster/disks/labels.ts';
import { findUnmetConstraint } from '../../../controller/plan/services/constraints.ts';
import type { ServiceProblem } from '../../model/stack-plan.ts';
import { type VolumeMount, volumeMountOf } from '../../swarm/specs/mounts.ts';
import { suggestSharedLabel } from '../../swarm/specs/sharing.ts';
import { describeCrowdedHome, formatKeepVolumeCommand, type VolumeTrouble } from './kinds.ts';
import { findLocalVolumeLeftBehind, type VolumeDecisions, type VolumePlacement } from './place.ts';
import type { WrittenService } from './services.ts';

/** A service's mount of a volume that has a disk or gets one. */
export type DiskMount = VolumeMount & { readonly placed: Extract<VolumePlacement, { home: string }> };

export function listDiskMountsOfService(
  { mounts }: WrittenService,
  { placed: all }: VolumeDecisions,
): readonly DiskMount[] {
  return mounts.flatMap((mount) => {
    const placed = all.get(mount.volume);
    return placed !== undefined && 'home' in placed ? [{ ...mount, placed }] : [];
  });
}

/** Finds the mounts with which a service would start without its data, or never start. */
export function findDiskRefusals(service: WrittenService, decided: VolumeDecisions): readonly ServiceProblem[] {
  const disks = listDiskMountsOfService(service, decided);
  const findTrouble = (mount: VolumeMount): VolumeTrouble | undefined => {
    const placed = decided.placed.get(mount.volume);
    if (placed?.kind === 'refused') return placed;
    const disk = disks.find(({ index }) => index === mount.index);
    if (disk === undefined) return undefined;
    return checkDiskSettings(service, disk) ?? checkDiskMachine(service, disk, decided);
  };
  return service.mounts.flatMap((mount) => {
    const trouble = findTrouble(mount);
    if (trouble === undefined) return [];
    return [{ path: ['volumes', mount.index], value: mount.volume, found: trouble.found, remedy: trouble.remedy }];
  });
}

function checkDiskSettings(service: WrittenService, disk: DiskMount): VolumeTrouble | undefined {
  const { short, multiTaskConflict } = service;
  const { volume, kind, isDisposable, isShared } = disk;
  const giveUp = `To give up the data, remove the service, and run \`everswarm volumes delete ${volume}\``;
  if (multiTaskConflict !== undefined) {
    if (isShared) return describeCrowdedHome(service);
    const remedy = `one replica${suggestSharedLabel(service, disk)}`;
    return { found: `has a disk, which serves one task, but ${short} ${multiTaskConflict}`, remedy };
  }
  if (kind === 'other') {
    return {
      found: 'has a disk, so it can have no other driver',
      remedy: `no \`driver\` or \`driver_opts\`. ${giveUp}`,
    };
  }
  if (!isDisposable) return undefined;
  const { key, value } = VOLUME_LABELS.disposable;
  return { found: `has a disk, so it can't become ${value}`, remedy: `the volume without the label ${key}. ${giveUp}` };
}

function checkDiskMachine(
  service: WrittenService,
  disk: DiskMount,
  decided: VolumeDecisions,
): VolumeTrouble | undefined {
  const { short, constraints, before } = service;
  const { volume, placed } = disk;
  const move = `\`everswarm volumes move ${volume} IP_ADDRESS\` first`;
  const abandonedVolume = findLocalVolumeLeftBehind(service, decided.placed);
  if (abandonedVolume !== undefined) {
    const found = `would take ${short} to ${placed.home}, away from the data in its local volume ${abandonedVolume}`;
    return { found, remedy: `${formatKeepVolumeCommand(abandonedVolume)} first` };
  }
  // All disks of a service must be on one machine, but that is enforced only when the service gets another disk. The
  // disks that it already mounts may be on different machines for a while, because they are moved one after the other.
  const isNew = before === undefined || volumeMountOf(before, volume)?.kind !== 'disk';
  const diskOnOtherMachine = listDiskMountsOfService(service, decided).find(
    (other) => other.placed.home !== placed.home,
  );
  if (isNew && diskOnOtherMachine !== undefined) {
    const found = `is at ${placed.home}, but ${short} also needs ${diskOnOtherMachine.volume} at ${diskOnOtherMachine.placed.home}`;
    return { found, remedy: move.replace('IP_ADDRESS', diskOnOtherMachine.placed.home) };
  }
  const machine = decided.facts.homes.find(({ logicalId }) => logicalId === placed.home);
  const addedConstraints = constraints.filter((one) => isNew || !before.constraints.includes(one));
  const contradictingConstraint = addedConstraints.find(
    (one) => parseDiskConstraint(one) !== volume && one.split(/[=!]/)[0]?.trim() === `node.labels.${diskLabel(volume)}`,
  );
  const unmet = contradictingConstraint ?? (machine && findUnmetConstraint(addedConstraints, machine));
  if (unmet === undefined) return undefined;
  const found = `has its disk at ${placed.home}, which doesn't meet the constraint ${unmet} of ${short}`;
  return { found, remedy: `constraints that its group in swarm.yaml meets, or ${move}` };
}
