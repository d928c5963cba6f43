import { type Excusing, excuseFor, type Write } from './excuses.ts';
import { type Container, isInside, mountFor, pathOf, read, serves, write } from './model/container.ts';
import type { Service, Swarm } from './model/swarm.ts';

/** What happened to a write that its service no longer reads. */
export interface Loss {
  readonly what: string;
  /** `undefined`: it breaks the rule. */
  readonly excuse: string | undefined;
}

/** Two stacks whose servers write to one disk. */
export interface Rivals {
  readonly disk: string;
  readonly services: readonly Service[];
}

/** Knows each acknowledged write. */
export class Ledger {
  readonly #swarm: Swarm;
  #writes: Write[] = [];
  /** By the files with which it has started. */
  readonly #hasSources = new Map<Container, boolean>();

  constructor(swarm: Swarm) {
    this.#swarm = swarm;
  }

  /**
   * Lets each program write. Only what Compose would keep counts.
   * @param mountsSources whether the files of a service mount its sources
   * @returns how many writes they have acknowledged
   */
  work(mountsSources: (service: Service) => boolean): number {
    const before = this.#writes.length;
    for (const service of this.#swarm.servicesOf(null)) {
      const [container] = service.containers.filter(serves);
      if (container === undefined) continue;
      if (!this.#hasSources.has(container)) this.#hasSources.set(container, mountsSources(service));
      for (const file of container.image.scratch) write(container, file, 0);
      for (const file of container.image.data) {
        const [path, number] = [pathOf(container, file), this.#swarm.next()];
        const isInSources = this.#hasSources.get(container) && isInside('/app', path);
        const isKept = isInSources || mountFor(container, path).store.kind !== 'own';
        if (write(container, path, number) && isKept) this.#writes.push({ number, file, path, service, container });
      }
    }
    return this.#writes.length - before;
  }

  /** Takes out the writes that a command has made unreadable. */
  losses(excusing: Excusing): readonly Loss[] {
    const lost = new Map<string, Loss>();
    this.#writes = this.#writes.flatMap((one) => {
      const service = this.#swarm.services.get(one.service.name);
      const container = service?.containers[0];
      if (service && container && read(container, pathOf(container, one.file))?.has(one.number)) {
        return [{ ...one, service, container }];
      }
      const { store } = mountFor(one.container, one.path);
      const what = `${one.service.name} no longer reads ${one.path} (${[store.kind, store.name].join(' ').trim()})`;
      lost.set(what, { what, excuse: excuseFor(one, service, excusing) });
      return [];
    });
    return [...lost.values()];
  }

  /** Gives up the writes of these services, but not those on disks if `isBackSoon`. */
  forget(isGone: (service: Service) => boolean, { isBackSoon = false } = {}): void {
    this.#writes = this.#writes.filter(
      ({ service, container, path }) =>
        !isGone(service) || (isBackSoon && mountFor(container, path).store.kind === 'disk'),
    );
  }

  rivals(): readonly Rivals[] {
    const writers = this.#swarm
      .servicesOf(null)
      .flatMap((service) => service.containers.flatMap(disksWrittenBy).map((disk) => ({ disk, service })));
    return [...Map.groupBy(writers, ({ disk }) => disk)]
      .map(([disk, all]) => ({ disk, services: all.map(({ service }) => service) }))
      .filter(({ services }) => new Set(services.map(({ stack }) => stack)).size > 1);
  }
}

function disksWrittenBy(container: Container): readonly string[] {
  const mounts = container.image.data.map((file) => mountFor(container, pathOf(container, file)));
  return mounts.flatMap(({ store, isReadOnly }) => (store.kind === 'disk' && !isReadOnly ? [store.name] : []));
}
