import { isDeepStrictEqual } from 'node:util';
import { readWish } from '../../../../lib/cluster/disks/labels.ts';
import type { DiskRecord } from '../../../../lib/cluster/disks/records.ts';
import type { ServiceSpec } from '../../../../lib/services/docker/service-spec.ts';
import type { VolumeFacts } from '../../../../lib/services/model/volume-facts.ts';
import { at, listAt, numberAt, textAt } from '../../../lib/services/json-paths.ts';
import { diskOf, factsWith } from '../../../lib/services/rules/disks/samples.ts';
import { type Container, type Mounted, newStore, type Store } from './container.ts';
import { type Image, PULLED } from './images.ts';
import { NAMESPACE } from './stack-deploy.ts';

export interface Service {
  readonly id: string;
  readonly name: string;
  readonly stack: string;
  readonly version: number;
  readonly spec: ServiceSpec;
  readonly previous: ServiceSpec | undefined;
  readonly containers: readonly Container[];
}

/** Two tasks of a service could write to a disk at once. */
export interface Overlap {
  readonly service: string;
  readonly disk: string;
  /** The newer spec has the label for that. */
  readonly isShared: boolean;
}

const EMPTY_CLUSTER = factsWith();
export const MACHINES = EMPTY_CLUSTER.machines.map(({ instanceId }) => instanceId);
export const WORKER = 'i-worker';
const CONTAINER = ['TaskTemplate', 'ContainerSpec'] as const;

/** The engines of a Swarm, and a controller that makes each wanted disk at once. */
export class Swarm {
  readonly services = new Map<string, Service>();
  /** By their names with digests. */
  readonly built = new Map<string, Image>();
  /** Machines that answer no look. Their tasks run. */
  readonly silent = new Set<string>();
  /** Since the world has last looked. */
  readonly overlaps: Overlap[] = [];
  readonly #disks = new Map<string, { readonly record: DiskRecord; readonly store: Store }>();
  /** By machine and name. */
  readonly #volumes = new Map<string, Store>();
  readonly #pulled = new Set<string>();
  #count = 0;

  next(): number {
    this.#count += 1;
    return this.#count;
  }

  servicesOf(stack: string | null): readonly Service[] {
    return [...this.services.values()].filter((one) => stack === null || one.stack === stack);
  }

  imageNamed(name: string): Image | undefined {
    return this.built.get(name) ?? PULLED[name.replace(/@.*/, '')];
  }

  hasPulled(machine: string, image: string): boolean {
    return this.#pulled.has(`${machine} ${image}`);
  }

  volumeOn(machine: string, name: string): Store | undefined {
    return this.#volumes.get(`${machine} ${name}`);
  }

  /** Gives a volume a disk, unless it has one. */
  diskFor({ volume, home, sizeGiB }: Pick<DiskRecord, 'volume' | 'home' | 'sizeGiB'>): Store {
    const diskId = `vol-${`${this.#disks.size}`.padStart(8, '0')}`;
    const record = { volume, home, sizeGiB, diskId, since: 0, state: 'used' } as const;
    const disk = this.#disks.get(volume) ?? { record, store: newStore('disk', volume) };
    this.#disks.set(volume, disk);
    return disk.store;
  }

  facts(): VolumeFacts {
    const records = [...this.#disks.values()].map(({ record }) => record);
    const disks = records.map(({ volume, home, sizeGiB, diskId = '' }) => {
      const zone = EMPTY_CLUSTER.homes.find(({ logicalId }) => logicalId === home)?.zone ?? '';
      return diskOf({ id: diskId, volume, sizeGiB, zone, attachedAt: home });
    });
    return { ...EMPTY_CLUSTER, disks, records: new Map(records.map((one) => [one.volume, one])) };
  }

  /** Creates or updates a service. A task stays if its spec is the same, and its machine still fits. */
  write(given: ServiceSpec): void {
    const spec: ServiceSpec = JSON.parse(JSON.stringify(given, withoutEmpty));
    const name = textAt(spec, 'Name') ?? '';
    const former = this.services.get(name);
    for (const [key, value] of Object.entries(at(spec, 'Labels') ?? {})) {
      const wish = readWish(key, String(value));
      if (wish !== undefined) this.diskFor(wish);
    }
    const home = this.#homeOf(spec);
    const isSame = former !== undefined && isDeepStrictEqual(taskOf(former.spec), taskOf(spec));
    const staying = isSame ? former.containers.filter(({ machine }) => machine === (home ?? machine)) : [];
    const containers = Array.from(
      { length: numberAt(spec, 'Mode', 'Replicated', 'Replicas') ?? 1 },
      (_, slot) => staying[slot] ?? this.#start(spec, home ?? WORKER),
    );
    this.overlaps.push(...overlapsOf(spec, former?.containers ?? [], containers));
    const [id, stack] = [former?.id ?? `service${this.next()}`, textAt(spec, 'Labels', NAMESPACE) ?? ''];
    this.services.set(name, { id, name, stack, version: this.next(), spec, previous: former?.spec, containers });
  }

  /** The machine that has the labels for which the constraints ask. */
  #homeOf(spec: ServiceSpec): string | undefined {
    const homes = listAt(spec, 'TaskTemplate', 'Placement', 'Constraints').flatMap((constraint) => {
      const volume = /^node\.labels\.everswarm\.disk\.(.*)==here$/.exec(String(constraint))?.[1];
      return volume === undefined ? [] : [`i-${this.#disks.get(volume)?.record.home}`];
    });
    if (new Set(homes).size > 1) throw new Error(`no machine has all disks of ${textAt(spec, 'Name')}`);
    return homes[0];
  }

  #start(spec: ServiceSpec, machine: string): Container {
    const name = textAt(spec, ...CONTAINER, 'Image') ?? '';
    const image = this.imageNamed(name);
    if (image === undefined) throw new Error(`no such image: ${name}`);
    this.#pulled.add(`${machine} ${name}`);
    const given = listAt(spec, ...CONTAINER, 'Mounts').map((mount): Mounted => {
      const source = textAt(mount, 'Source');
      const device = textAt(mount, 'VolumeOptions', 'DriverConfig', 'Options', 'device');
      const kind = textAt(mount, 'Type') === 'tmpfs' ? 'memory' : 'unnamed';
      const store = source ? this.#volume(machine, source, device) : newStore(kind);
      return { target: textAt(mount, 'Target') ?? '', store, isReadOnly: at(mount, 'ReadOnly') === true };
    });
    if (new Set(given.map(({ target }) => target)).size < given.length) throw new Error('duplicate mount point');
    const declared = image.volumes
      .filter((path) => !given.some(({ target }) => target === path))
      .map((target) => ({ target, store: newStore('unnamed'), isReadOnly: false }));
    const mounts = [...given, ...declared, { target: '', store: newStore('own'), isReadOnly: false }];
    mounts.sort((a, b) => b.target.length - a.target.length);
    const id = `c0${this.next().toString(16).padStart(10, '0')}`;
    return { id, machine, image, mounts, hostname: textAt(spec, ...CONTAINER, 'Hostname') ?? id };
  }

  /** An engine reuses the volume that it has under a name. */
  #volume(machine: string, name: string, device: string | undefined): Store {
    const disk = device === undefined ? undefined : this.#disks.get(device.replace(/.*\//, ''))?.store;
    const store = disk ?? this.volumeOn(machine, name) ?? newStore('local', name);
    this.#volumes.set(`${machine} ${name}`, store);
    return store;
  }
}

/** With `stop-first`, a new task waits for the one that it replaces, but not for a replica that is removed. */
function overlapsOf(spec: ServiceSpec, before: readonly Container[], after: readonly Container[]): readonly Overlap[] {
  const ending = before.filter((one) => !after.includes(one));
  const starts = after.some((one) => !before.includes(one));
  const unawaited = spec.UpdateConfig?.Order === 'start-first' ? ending : before.slice(after.length);
  const disks = [...after, ...(starts ? unawaited : [])].flatMap(({ mounts }) => [
    ...new Set(mounts.flatMap(({ store, isReadOnly }) => (store.kind === 'disk' && !isReadOnly ? store.name : []))),
  ]);
  return listAt(spec, ...CONTAINER, 'Mounts').flatMap((mount) => {
    const disk = textAt(mount, 'Source') ?? '';
    const isShared = textAt(mount, 'VolumeOptions', 'Labels', 'everswarm.data') === 'shared';
    const isWritten = at(mount, 'ReadOnly') !== true && disks.filter((one) => one === disk).length > 1;
    return isWritten ? [{ service: textAt(spec, 'Name') ?? '', disk, isShared }] : [];
  });
}

/** Go leaves out empty lists. */
function withoutEmpty(_: string, value: unknown): unknown {
  return Array.isArray(value) && value.length === 0 ? undefined : value;
}

function taskOf(spec: ServiceSpec): unknown {
  return [at(spec, ...CONTAINER), at(spec, 'TaskTemplate', 'ForceUpdate') ?? 0, at(spec, 'EndpointSpec', 'Ports')];
}
