import { type Container, isInside, mountFor, pathOf, read, type Store, serves, write } from '../model/container.ts';
import { containersOf, type Service } from '../model/swarm.ts';
import type { World } from '../world.ts';
import type { Write } from './excuses.ts';

/** Two stacks whose servers write to one disk. */
export interface Rivals {
  readonly disk: string;
  readonly services: readonly Service[];
}

/** Knows each acknowledged write. */
export class Ledger {
  /** Without users, the programs have no data to write. */
  hasUsers = true;
  readonly #world: World;
  #count = 0;
  #writes: Write[] = [];
  /** By the files with which it has started. */
  readonly #hasSources = new Map<Container, boolean>();

  constructor(world: World) {
    this.#world = world;
    world.swarm.on('crash', ({ container }) => this.#forgetCrashed(container));
  }

  /**
   * Lets each program write, unless it is about to crash.
   * @param withSources the services whose files mount their sources
   * @returns how many writes they have acknowledged
   */
  work(withSources: ReadonlySet<Service>): number {
    const commandsBefore = this.#world.commands.length;
    const before = this.#writes.length;
    for (const service of this.#world.swarm.servicesOf(null)) {
      const [container] = containersOf(service).filter(serves);
      if (container === undefined || this.#willCrash(service, container)) continue;
      if (!this.#hasSources.has(container)) this.#hasSources.set(container, withSources.has(service));
      for (const file of container.image.scratch) write(container, file, 0);
      for (const file of this.hasUsers ? container.image.data : []) {
        const path = pathOf(container, file);
        const number = ++this.#count;
        const isInSources = this.#hasSources.get(container) && isInside('/app', path);
        const isUnmounted = !isInSources && mountFor(container, path).store.kind === 'own';
        if (write(container, path, number))
          this.#writes.push({ number, file, path, service, container, commandsBefore, isUnmounted });
      }
    }
    return this.#writes.length - before;
  }

  /** The writes that were readable when they were last checked. */
  get writes(): readonly Write[] {
    return this.#writes;
  }

  #willCrash({ tasks }: Service, container: Container): boolean {
    return tasks.some((task) => task.container === container && this.#world.swarm.crashes?.(task));
  }

  /** A crash costs what only that container could read, and no command is to blame for it. */
  #forgetCrashed(crashed: Container | undefined): void {
    this.#writes = this.#writes.filter(({ container, path }) => {
      const outlivesContainer = mountFor(container, path).store.name !== '' && !path.includes(container.id);
      return container !== crashed || outlivesContainer;
    });
  }

  /** Takes out the writes that commands have made unreadable. @returns one for each file, by what has happened */
  losses(): ReadonlyMap<string, Write> {
    const { swarm, commands } = this.#world;
    const lost = new Map<string, Write>();
    this.#writes = this.#writes.flatMap((one) => {
      const service = swarm.services.get(one.service.name);
      const [container] = containersOf(service);
      if (service && container && read(container, pathOf(container, one.file))?.has(one.number)) {
        const isUnmounted = one.isUnmounted && container === one.container;
        return [{ ...one, service, container, isUnmounted, commandsBefore: commands.length }];
      }
      // The next container decides, also if the whole stack is removed and comes back.
      const mayReturn = service !== undefined || swarm.servicesOf(one.service.stack).length === 0;
      if (container === undefined && mayReturn) return [one];
      const { store } = mountFor(one.container, one.path);
      lost.set(`${one.service.name} no longer reads ${one.path} (${[store.kind, store.name].join(' ').trim()})`, one);
      return [];
    });
    return lost;
  }

  /** Forgets the writes that a person has given up. */
  forget(isGivenUp: (service: Service, store: Store) => boolean): void {
    this.#writes = this.#writes.filter(
      ({ service, container, path }) => !isGivenUp(service, mountFor(container, path).store),
    );
  }

  rivals(): readonly Rivals[] {
    const writers = this.#world.swarm.servicesOf(null).flatMap((service) =>
      containersOf(service)
        .flatMap(disksWrittenBy)
        .map((disk) => ({ disk, service })),
    );
    return [...Map.groupBy(writers, ({ disk }) => disk)]
      .map(([disk, all]) => ({ disk, services: all.map(({ service }) => service) }))
      .filter(({ services }) => new Set(services.map(({ stack }) => stack)).size > 1);
  }
}

function disksWrittenBy(container: Container): readonly string[] {
  const mounts = container.image.data.map((file) => mountFor(container, pathOf(container, file)));
  return mounts.flatMap(({ store, isReadOnly }) => (store.kind === 'disk' && !isReadOnly ? [store.name] : []));
}
