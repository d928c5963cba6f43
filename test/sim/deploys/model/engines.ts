import assert from 'node:assert/strict';
import { posix } from 'node:path';
import {
  constraintsOf,
  containerOf,
  imageOf,
  mountsOf,
  type ServiceSpec,
} from '../../../../lib/services/docker/service-spec.ts';
import { textAt } from '../../../lib/services/json-paths.ts';
import { instanceId, MANAGER_IPS } from '../../../support/cluster.ts';
import { type Container, type Mounted, newStore, type Store } from './container.ts';
import { type Image, pulledImage } from './images.ts';

/** The machines of the logical IDs, as in `wholeCluster`. */
export const HOMES: ReadonlyMap<string, string> = new Map(MANAGER_IPS.map((ip, index) => [ip, instanceId(index + 1)]));
/** It gets each task that has no disk. */
export const WORKER = instanceId(101);
export const MACHINES = [...HOMES.values(), WORKER];

/** The bytes of each machine's memory. */
export const MEMORY = 4e9;

/** The error with which a machine rejects a task because of its mounts. Source: github.com/moby/moby */
export function findMountError(spec: ServiceSpec): string | undefined {
  const targets = mountsOf(spec).map(({ Target }) => Target ?? '');
  const relative = targets.find((target) => !posix.isAbsolute(target));
  if (relative !== undefined) return `invalid mount target, must be an absolute path: ${relative}`;
  const paths = targets.map((target) => posix.resolve(target));
  return paths.includes('/') ? "invalid specification: destination can't be '/'" : undefined;
}

/** Why the scheduler finds no machine for a task. The machines have no labels but those of their disks. */
export function findPlacementError(spec: ServiceSpec): string | undefined {
  const lacksLabel = constraintsOf(spec).some((one) => /^node\.(labels\.(?!everswarm\.)[\w.]+|id)==/.test(one));
  if (lacksLabel) return 'no suitable node (scheduling constraints not satisfied on 4 nodes)';
  const lacksMemory = (spec.TaskTemplate?.Resources?.Reservations?.MemoryBytes ?? 0) > MEMORY;
  return lacksMemory ? 'no suitable node (insufficient resources on 4 nodes)' : undefined;
}

interface AttachedDisk {
  readonly id: string;
  readonly machine: string;
  readonly store: Store;
}

/** The machines' engines, with their images, volumes and disks. */
export class Engines {
  /** The images that people have pushed, by their digests. */
  readonly built = new Map<string, Image>();
  /** Machines that answer no look. Their tasks run. */
  readonly silent = new Set<string>();
  /** By the name of a local volume: the container whose folder it gets. The controller waits for that container's end. */
  readonly copySources = new Map<string, string>();
  /** By volume. */
  readonly disks = new Map<string, AttachedDisk>();
  /** By machine and name. */
  readonly #volumes = new Map<string, Store>();
  readonly #pulled = new Set<string>();
  #started = 0;

  imageNamed(name: string): Image | undefined {
    const [tagged = '', digest = ''] = name.split('@');
    return this.built.get(digest) ?? pulledImage(tagged);
  }

  hasPulled(machine: string, image: string): boolean {
    return this.#pulled.has(`${machine} ${image}`);
  }

  /** An engine reuses the volume that it has under a name, and otherwise makes a local one. */
  volumeOn(machine: string, name: string, disk?: Store): Store {
    const store = disk ?? this.#volumes.get(`${machine} ${name}`) ?? newStore('local', name);
    this.#volumes.set(`${machine} ${name}`, store);
    return store;
  }

  /** The machines that have the disks for which the constraints ask. The worker comes first. */
  machinesFor(spec: ServiceSpec): readonly string[] {
    const volumes = constraintsOf(spec).flatMap(
      (one) => /^node\.labels\.everswarm\.disk\.(.*)==here$/.exec(one)?.[1] ?? [],
    );
    return MACHINES.toReversed().filter((machine) => volumes.every((one) => this.disks.get(one)?.machine === machine));
  }

  start(spec: ServiceSpec, machine: string): Container {
    const name = imageOf(spec);
    const image = this.imageNamed(name) ?? assert.fail(`no such image: ${name}`);
    this.#pulled.add(`${machine} ${name}`);
    const given = mountsOf(spec).map((mount): Mounted => {
      const device = textAt(mount, 'VolumeOptions', 'DriverConfig', 'Options', 'device') ?? '';
      const disk = this.disks.get(device.replace(/.*\//, ''))?.store;
      const kind = mount.Type === 'tmpfs' ? 'memory' : 'unnamed';
      const store = mount.Source ? this.volumeOn(machine, mount.Source, disk) : newStore(kind);
      return { target: mount.Target ?? '', store, isReadOnly: mount.ReadOnly === true };
    });
    if (new Set(given.map(({ target }) => posix.resolve(target))).size < given.length)
      throw new Error('duplicate mount point');
    const declared = image.volumes
      .filter((path) => !given.some(({ target }) => target === path))
      .map((target) => ({ target, store: newStore('unnamed'), isReadOnly: false }));
    const mounts = [...given, ...declared, { target: '', store: newStore('own'), isReadOnly: false }];
    mounts.sort((a, b) => b.target.length - a.target.length);
    const id = `c0${(++this.#started).toString(16).padStart(10, '0')}`;
    return { id, machine, image, mounts, hostname: containerOf(spec).Hostname ?? id };
  }
}
