import { DRAINED_LABEL } from '../../../base/names.ts';
import { DISK_LIMITS, findTiedVolumes, parseDiskConstraint } from '../../../cluster/disks/labels.ts';
import { isNamedAsScratch } from '../../compose/mounts/scratch-folders.ts';
import { joinDatabasePatterns } from '../../docker/programs.ts';
import { type DiskFound, findRecordedDisk, type HomeNow, type VolumeFacts } from '../../model/volume-facts.ts';
import { isDisposableMount, type ServiceOutline, volumeMountOf, volumesOf } from '../../swarm/specs/mounts.ts';
import {
  explainWhyNoMachineFits,
  type HomeRequirements,
  listMachinesForDisks,
  runsImages,
  TOO_MANY_TOGETHER,
} from './fit.ts';
import {
  classifyVolume,
  describeFoundDisk,
  formatKeepVolumeCommand,
  type VolumeKind,
  type VolumeTrouble,
} from './kinds.ts';
import { findServicesMounting, type SwarmServices, type WrittenService } from './services.ts';

/** What a deployment does with a volume: whether the volume has or gets a disk, and on which machine (`home`). */
export type VolumePlacement =
  | Exclude<VolumeKind, { kind: 'new' | 'found' }>
  | { readonly kind: 'new'; readonly home: string }
  | { readonly kind: 'found'; readonly home: string; readonly disk: DiskFound };

/** Decides for each volume of the Swarm's services whether it has a disk, and where. */
export function placeVolumes(services: SwarmServices, facts: VolumeFacts): ReadonlyMap<string, VolumePlacement> {
  const all = [...services.written, ...services.others];
  const stackVolumes = volumesOf(services.written);
  const kinds = new Map<string, VolumeKind>();
  for (const volume of new Set([
    ...stackVolumes,
    ...all.flatMap(listTiedVolumes),
    ...facts.records.keys(),
    ...facts.orders.keys(),
  ])) {
    const kind = classifyVolume(volume, services, facts);
    if (stackVolumes.includes(volume) || kind.kind === 'disk') kinds.set(volume, kind);
  }
  for (const volume of stackVolumes) keepWithLocalData(volume, kinds, services);
  const placed = new Map<string, VolumePlacement>();
  for (const [volume, kind] of kinds) {
    if (kind.kind !== 'new' && kind.kind !== 'found') placed.set(volume, kind);
  }
  const onDisk = (volume: string): boolean => {
    const kind = kinds.get(volume)?.kind;
    return kind === 'disk' || kind === 'found' || kind === 'new';
  };
  const ties = all.map((service) => listTiedVolumes(service).filter(onDisk));
  for (const volume of stackVolumes) {
    if (placed.has(volume)) continue;
    const group = new Map([...kinds].filter(([name]) => findTiedVolumes(volume, ties).has(name)));
    for (const [name, one] of placeGroup(group, { services, facts, placed })) placed.set(name, one);
  }
  return placed;
}

/**
 * Lists the volumes whose disks tie a service to a machine: those that the service mounts, and those whose machine a
 * placement constraint of the service demands.
 */
function listTiedVolumes(service: ServiceOutline): readonly string[] {
  return [...volumesOf([service]), ...service.constraints.flatMap((one) => parseDiskConstraint(one) ?? [])];
}

/**
 * Keeps a volume local instead of giving it a new disk, if one of its running services has data in another local
 * volume. The service would have to move to the disk's machine, and would leave that data behind.
 */
function keepWithLocalData(volume: string, kinds: Map<string, VolumeKind>, { written }: SwarmServices): void {
  if (kinds.get(volume)?.kind !== 'new') return;
  for (const user of findServicesMounting(written, volume)) {
    const other = findLocalVolumeLeftBehind(user, kinds);
    if (other === undefined) continue;
    const found = `${user.short} must stay with its local volume ${other}`;
    const keep = `run ${formatKeepVolumeCommand(other)}`;
    kinds.set(volume, { kind: 'local', found, remedy: keep, firstStep: `${keep} first` });
  }
}

/**
 * Finds a local volume with data that a running service would lose when it gets its first disk, because the service
 * then moves to the disk's machine, and a local volume doesn't follow.
 */
export function findLocalVolumeLeftBehind(
  user: WrittenService,
  kinds: ReadonlyMap<string, { readonly kind: string }>,
): string | undefined {
  const { before } = user;
  if (before === undefined || before.mounts.some(({ kind }) => kind === 'disk')) return undefined;
  return user.mounts.find(
    (mount) =>
      kinds.get(mount.volume)?.kind === 'local' &&
      !isDisposableMount(user, mount) &&
      volumeMountOf(before, mount.volume),
  )?.volume;
}

/**
 * Chooses one machine for a group of volumes that must be on the same machine. This concerns the new disks, and the
 * existing disks of which the controller has no record (`found`).
 */
function placeGroup(
  group: ReadonlyMap<string, VolumeKind>,
  decisions: VolumeDecisions,
): readonly (readonly [string, VolumePlacement])[] {
  const unplacedVolumes = [...group].filter(([, { kind }]) => kind === 'new' || kind === 'found');
  const surplus = chooseSurplusVolumes(group, unplacedVolumes.length, decisions);
  const home = chooseDiskMachine(group, unplacedVolumes.length - surplus.length, decisions);
  return unplacedVolumes.map(([volume, one]): [string, VolumePlacement] => {
    if (surplus.includes(volume)) return [volume, { kind: 'local', ...TOO_MANY_TOGETHER, surplus }];
    if (one.kind !== 'found') {
      if (typeof home === 'string') return [volume, { kind: 'new', home }];
      if (hadDisk(volume, decisions.services))
        return [
          volume,
          {
            kind: 'refused',
            found: `gets no disk: ${home.found}`,
            remedy: `a machine that can have its disk: ${home.remedy}`,
          },
        ];
      return [
        volume,
        {
          kind: 'local',
          found: home.found,
          remedy: `${home.remedy}, then run ${formatKeepVolumeCommand(volume)}`,
          firstStep: home.remedy,
        },
      ];
    }
    const diskAddress = one.disk.attachedAt ?? home;
    if (typeof diskAddress === 'string') return [volume, { ...one, home: diskAddress }];
    const found = `has the disk ${describeFoundDisk(one.disk, decisions.facts)} in ${one.disk.zone}, but ${diskAddress.found}`;
    return [
      volume,
      { kind: 'refused', found, remedy: `\`everswarm volumes restore ${volume} --to HOME\`, or ${diskAddress.remedy}` },
    ];
  });
}

/**
 * Whether a planned spec already mounts this volume from a disk. That happens in a rollback, whose stored specs had the
 * disk in the earlier release.
 */
function hadDisk(volume: string, { written }: SwarmServices): boolean {
  return written.some((user) => volumeMountOf(user, volume)?.kind === 'disk');
}

/** Chooses the fewest new volumes that must do without a disk, if their group is too large for any one machine. */
function chooseSurplusVolumes(
  group: ReadonlyMap<string, VolumeKind>,
  disks: number,
  decisions: VolumeDecisions,
): readonly string[] {
  if (group.size <= DISK_LIMITS.atOneHome) return [];
  const { services } = decisions;
  const leastFirst = [...group.keys()]
    .filter((volume) => group.get(volume)?.kind === 'new' && !hadDisk(volume, services))
    .toSorted((a, b) => rankVolume(b, services) - rankVolume(a, services))
    .toReversed();
  const last = leastFirst.findIndex(
    (_, index) => typeof chooseDiskMachine(group, disks - index - 1, decisions) === 'string',
  );
  return leastFirst.slice(0, last + 1);
}

const DATABASE_FOLDER = new RegExp(`^${joinDatabasePatterns('folders')}(/|$)`);

/** Ranks how much a volume needs a disk: databases first, then what most services share, and logs and caches last. */
function rankVolume(volume: string, { written }: SwarmServices): number {
  const targets = written.flatMap((user) => volumeMountOf(user, volume)?.target ?? []);
  if (targets.some((target) => DATABASE_FOLDER.test(target))) return written.length + 1;
  return targets.every(isNamedAsScratch) ? 0 : targets.length;
}

/**
 * Chooses the machine for the disks of a group of volumes, and returns its fixed IP address (logical ID). Otherwise it
 * explains why no machine can take the disks.
 */
function chooseDiskMachine(
  group: ReadonlyMap<string, VolumeKind>,
  disks: number,
  decisions: VolumeDecisions,
): string | VolumeTrouble {
  const { services, facts, placed } = decisions;
  const kinds = [...group.values()];
  const found = kinds.flatMap((one) => (one.kind === 'found' ? [one.disk] : []));
  const fixedAddresses = new Set([
    ...kinds.flatMap((one) => (one.kind === 'disk' ? [one.home] : [])),
    ...found.flatMap(({ attachedAt }) => attachedAt ?? []),
  ]);
  if (fixedAddresses.size > 1) {
    const remedy = 'bring their disks to one machine with `everswarm volumes move`';
    return { found: `its services have disks at ${[...fixedAddresses].join(' and ')}`, remedy };
  }
  const diskAddresses = [...placed].flatMap(([name, one]) =>
    'home' in one ? one.home : (findRecordedDisk(facts, name)?.home ?? []),
  );
  if (diskAddresses.length + disks > DISK_LIMITS.inCluster) {
    const remedy = 'delete a disk that you no longer need with `everswarm volumes delete`';
    return { found: `a cluster has ${DISK_LIMITS.inCluster} disks at most`, remedy };
  }
  const isUser = (service: ServiceOutline): boolean => listTiedVolumes(service).some((volume) => group.has(volume));
  const requirements: HomeRequirements = {
    constraints: [...services.written, ...services.others].filter(isUser).flatMap(({ constraints }) => constraints),
    architectures: services.written.filter(isUser).map(({ architectures }) => architectures),
    disks,
  };
  const candidateMachines = facts.homes.filter(
    ({ logicalId, zone }) =>
      (fixedAddresses.size === 0 || fixedAddresses.has(logicalId)) && found.every((disk) => disk.zone === zone),
  );
  const fitting = listMachinesForDisks(candidateMachines, requirements, diskAddresses);
  if (fitting.length === 0) return explainWhyNoMachineFits(candidateMachines, requirements);
  const home = chooseMachineThatRunsTasks(fitting, { need: requirements, isUser }, decisions);
  // If the group already has a disk, it gets the best machine even if that machine can't run the tasks now. A disk with
  // data must be attached somewhere, and the tasks can wait.
  return typeof home !== 'string' && fixedAddresses.size + found.length > 0 ? (fitting[0]?.logicalId ?? home) : home;
}

/**
 * Chooses the first of these machines that can also run the services of the disks: it has the right processor and
 * enough CPU and memory, and is not drained. On any other machine, their tasks would wait forever. Returns the
 * machine's IP address, or why none fits.
 */
function chooseMachineThatRunsTasks(
  machines: readonly HomeNow[],
  { need, isUser }: { readonly need: HomeRequirements; readonly isUser: (one: ServiceOutline) => boolean },
  decisions: VolumeDecisions,
): string | VolumeTrouble {
  const add = (workers: string): string => `add a group of ${workers} with \`logicalIds\` to swarm.yaml`;
  const { nodes } = decisions.services;
  const nodeOf = ({ instanceId = '' }: HomeNow) => nodes.get(instanceId);
  const withProcessor = machines.filter((home) => runsImages(home, need, nodeOf(home)?.architecture));
  if (withProcessor.length === 0) {
    return {
      found: 'no machine that can have its disk has the processor that the image needs',
      remedy: add('such workers'),
    };
  }
  const withRoom = withProcessor.filter((home) => hasRoom(home, isUser, decisions));
  if (withRoom.length === 0) {
    const found = 'no machine that can have its disk has room for the reservations of its services';
    return { found, remedy: add('larger workers') };
  }
  // The disks go to an active node if possible. A drained node is accepted only if the controller has drained it, and
  // so will activate it again, or if the Swarm has no active node at all.
  const isWorthWaiting = (home: HomeNow): boolean =>
    Object.hasOwn(nodeOf(home)?.labels ?? {}, DRAINED_LABEL) || [...nodes.values()].every((node) => !node.isActive);
  const home = withRoom.find((one) => nodeOf(one)?.isActive !== false) ?? withRoom.find(isWorthWaiting);
  const remedy = `activate one, or ${add('workers')}`;
  return home?.logicalId ?? { found: 'each machine that can have its disk is drained or paused', remedy };
}

/**
 * Whether a machine has enough CPU and memory for the reservations of the services that would use its new disks, beside
 * the services that the plan already places there.
 */
function hasRoom(
  { instanceId = '', logicalId }: HomeNow,
  isUser: (one: ServiceOutline) => boolean,
  decisions: VolumeDecisions,
): boolean {
  const { services, placed } = decisions;
  const isThere = (one: VolumePlacement | undefined): boolean =>
    one !== undefined && 'home' in one && one.home === logicalId;
  const servicesOnMachine = services.written.filter(
    (one) => isUser(one) || listTiedVolumes(one).some((name) => isThere(placed.get(name))),
  );
  const free = services.nodes.get(instanceId);
  return (['cpus', 'memory'] as const).every((what) => {
    const needed = servicesOnMachine.reduce((sum, { reserves }) => sum + reserves[what], 0);
    return free === undefined || needed === 0 || needed <= free[what];
  });
}

/** The placement of all volumes of a deployment, with the services and facts that it is based on. */
export interface VolumeDecisions {
  readonly services: SwarmServices;
  readonly facts: VolumeFacts;
  readonly placed: ReadonlyMap<string, VolumePlacement>;
}
