import { DISK_LINKS, STACK_LABEL, VOLUME_LABELS } from '../../../base/names.ts';
import { type DiskWish, diskLabel, readDiskWish } from '../../../cluster/disks/labels.ts';
import { constraintsOf, type Labels, type Mount, mountsOf, type ServiceSpec } from '../../docker/service-spec.ts';
import type { SwarmInventory } from '../answers.ts';
import { readSize } from './disk-size.ts';

/** How a service mounts a named volume. */
export interface VolumeMount {
  /** The volume's name in Docker, such as `shop_data`. The name can be a template such as `data-{{.Task.Slot}}`. */
  readonly volume: string;
  readonly target: string;
  /** The position of this mount among all mounts of the service. */
  readonly index: number;
  /** Where the data is: on an EBS `disk`, in a `local` folder of the machine, or with the user's `other` driver. */
  readonly kind: 'disk' | 'local' | 'other';
  /** True if the Compose files don't create the volume, so that its real kind is unknown. */
  readonly isExternal: boolean;
  readonly isReadOnly: boolean;
  /** True if a label of the volume says that its data may be lost. */
  readonly isDisposable: boolean;
  /** True if a label of the volume allows several tasks to use it at once. */
  readonly isShared: boolean;
  /** The size of the disk that a label of the volume asks for. */
  readonly sizeGiB: number | undefined;
}

/** The parts of a service that matter for its volumes. */
export interface ServiceOutline {
  /** The service's full name, such as `shop_web`. */
  readonly name: string;
  readonly labels: Labels;
  readonly mounts: readonly VolumeMount[];
  readonly constraints: readonly string[];
}

export function outlineOf(spec: ServiceSpec): ServiceOutline {
  return {
    name: spec.Name ?? '',
    labels: spec.Labels ?? {},
    mounts: parseVolumeMounts(mountsOf(spec)),
    constraints: constraintsOf(spec),
  };
}

export function knownOutline(service: SwarmInventory['services'][number]): ServiceOutline {
  return { ...service, mounts: parseVolumeMounts(service.mounts) };
}

function parseVolumeMounts(mounts: readonly Mount[]): readonly VolumeMount[] {
  return mounts.flatMap((mount, index): VolumeMount[] => {
    const volume = mount.Source ?? '';
    if (mount.Type !== 'volume' || volume === '') return [];
    const labels = mount.VolumeOptions?.Labels ?? {};
    const size = readSize(labels[VOLUME_LABELS.size] ?? '');
    return [
      {
        volume,
        target: mount.Target ?? '',
        index,
        kind: classifyMount(volume, mount),
        isExternal: labels[STACK_LABEL] === undefined,
        isReadOnly: mount.ReadOnly === true,
        isDisposable: saysDisposable(labels),
        isShared: labels[VOLUME_LABELS.shared.key] === VOLUME_LABELS.shared.value,
        sizeGiB: 'sizeGiB' in size ? size.sizeGiB : undefined,
      },
    ];
  });
}

/** Tells where a mounted volume keeps its data. `driver: local` without options only spells out Docker's default. */
function classifyMount(volume: string, { VolumeOptions }: Mount): VolumeMount['kind'] {
  const { Name, Options } = VolumeOptions?.DriverConfig ?? {};
  if ((Name || 'local') !== 'local') return 'other';
  if (Options?.device === deviceOf(volume)) return 'disk';
  return Object.keys(Options ?? {}).length === 0 ? 'local' : 'other';
}

/** Returns the machine's path behind a bind mount, or behind a volume with `driver_opts: { o: bind }`. */
export function boundMachinePathOf({ Type, Source, VolumeOptions }: Mount): string | undefined {
  if (Type === 'bind') return Source ?? undefined;
  const { Name, Options } = VolumeOptions?.DriverConfig ?? {};
  const isBound = (Name || 'local') === 'local' && /(^|,)r?bind(,|$)/.test(Options?.['o'] ?? '');
  return isBound ? Options?.device : undefined;
}

export function deviceOf(volume: string): string {
  return `${DISK_LINKS}/${volume}`;
}

function saysDisposable(labels: Labels): boolean {
  return labels[VOLUME_LABELS.disposable.key] === VOLUME_LABELS.disposable.value;
}

/**
 * Whether a mount's data is labelled as disposable. The service's own label covers all its local and external volumes.
 */
export function isDisposableMount({ labels }: ServiceOutline, { isDisposable }: VolumeMount): boolean {
  return isDisposable || saysDisposable(labels);
}

export function volumeMountOf({ mounts }: ServiceOutline, volume: string): VolumeMount | undefined {
  return mounts.find((one) => one.volume === volume);
}

export function diskWishOf({ labels }: Pick<ServiceOutline, 'labels'>, volume: string): DiskWish | undefined {
  return readDiskWish(diskLabel(volume), labels[diskLabel(volume)] ?? '');
}

/** The names of the volumes that these services mount, each once. */
export function volumesOf(services: readonly ServiceOutline[]): readonly string[] {
  return [...new Set(services.flatMap(({ mounts }) => mounts.map(({ volume }) => volume)))];
}

/** The volume at each path where a service has a disk. */
export function disksByPath(spec: ServiceSpec): Readonly<Record<string, string>> {
  const disks = outlineOf(spec).mounts.filter(({ kind }) => kind === 'disk');
  return Object.fromEntries(disks.map(({ target, volume }) => [target, volume]));
}

/** Why a service runs several tasks at once, e.g. `has 3 replicas`; `undefined` if it runs one at most. */
export function describeSeveralTasks(spec: ServiceSpec): string | undefined {
  const { Global, GlobalJob, Replicated, ReplicatedJob } = spec.Mode ?? {};
  if (Global || GlobalJob) return 'is global';
  const count = Replicated?.Replicas ?? ReplicatedJob?.MaxConcurrent ?? 0;
  return count > 1 ? `has ${count} replicas` : undefined;
}

/** Whether a volume's name is a template that Swarm fills in for each task, such as `data-{{.Task.Slot}}`. */
export function isTemplate(volume: string): boolean {
  return volume.includes('{{');
}

/**
 * Whether the service `spec` mounts a disk writable at the same path at which the service `former` does. That is the
 * case if a service has been renamed.
 */
export function takesDiskOf(spec: ServiceSpec, former: ServiceSpec): boolean {
  const listWritableDisks = (serviceSpec: ServiceSpec) =>
    outlineOf(serviceSpec).mounts.filter((one) => one.kind === 'disk' && !one.isReadOnly);
  return listWritableDisks(spec).some((one) =>
    listWritableDisks(former).some((old) => old.volume === one.volume && old.target === one.target),
  );
}
