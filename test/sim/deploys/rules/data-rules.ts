import { SHARED_LABEL } from '../../../../lib/base/names.ts';
import { mountsOf, type ServiceSpec } from '../../../../lib/services/docker/service-spec.ts';
import { type Command, isRollingBack, outputOf } from '../command.ts';
import { type Container, foldersOf, isInside, mountFor } from '../model/container.ts';
import { HOMES } from '../model/engines.ts';
import { containersOf, type Service, shortNameOf } from '../model/swarm.ts';
import type { Task } from '../model/task.ts';
import type { Project } from '../people/project.ts';
import type { World } from '../world.ts';
import { excuseFor, type Write } from './excuses.ts';
import type { Rule } from './findings.ts';
import { Ledger, type Rivals } from './ledger.ts';
import { volumesIn } from './serving.ts';

/** Each acknowledged write is where its service reads it, and has one writer, unless a person has said otherwise. */
export class DataRules {
  readonly ledger: Ledger;
  readonly #world: World;
  /** The files that each stack has got, the newest first. */
  readonly #files = new Map<string, readonly Project[]>();
  /** The services whose files mount their sources. */
  readonly #withSources = new Set<Service>();
  /** The disks that two stacks write to with an excuse. */
  #shared: readonly string[] = [];
  /** The containers that a guarded command has ended, each with the spec that its service had next. */
  readonly #ended = new Map<Container, ServiceSpec | undefined>();

  /** The numbers of the writes whose folder a command has named as data without a disk. */
  readonly #seen = new Set<number>();

  constructor(world: World) {
    this.#world = world;
    this.ledger = new Ledger(world);
    world.on('begin', (command) => this.#takeFiles(command));
    world.on('end', (command) => command.exit === 0 && this.#takeFiles(command));
    world.on('idle', () => this.#check());
    world.swarm.on('write', (service) => this.#noteSources(service));
    world.swarm.on('start', (task, service) => this.#checkAlone(task, service));
    world.swarm.on('stop', (task) => this.#noteEnd(task));
    world.disks.on('copy', ({ volume }) => {
      const hasFiles = Boolean(world.swarm.engines.disks.get(volume)?.store.files.size);
      world.findings.check('lost-write', !hasFiles, `a copy replaces the earlier data in ${volume}`);
    });
    world.disks.on('restore', ({ volume }) => this.ledger.forget((_, store) => store.name === volume));
  }

  #takeFiles({ stack, checkout }: Command): void {
    if (checkout === undefined) return;
    const { project } = checkout;
    const former = this.#world.swarm.servicesOf(stack).length === 0 ? [] : (this.#files.get(stack) ?? []);
    const { origin } = former[0] ?? project;
    this.#world.findings.check(
      'other-project',
      origin === project.origin,
      `${project.origin} has replaced ${origin} in ${stack}`,
    );
    this.#files.set(stack, [project, ...former]);
  }

  #noteSources(service: Service): void {
    const { writer } = this.#world;
    if (writer === undefined) return;
    const entry = writer.checkout?.project.services.find(({ name }) => name === shortNameOf(service));
    const hasSources = entry?.mounts.some(({ source }) => source === '.');
    if (isRollingBack(writer) || hasSources === false) this.#withSources.delete(service);
    else if (hasSources) this.#withSources.add(service);
  }

  #noteEnd({ container, spec }: Task): void {
    const { writer, swarm } = this.#world;
    if (container === undefined || writer === undefined || writer.isOld || isRollingBack(writer)) return;
    if (writer.words[0] !== 'remove') this.#ended.set(container, swarm.services.get(spec.Name ?? '')?.spec);
  }

  /** @returns the rule that protects a write, or `undefined` if the write may end with its container */
  #ruleFor({ isUnmounted, container, path, number }: Write): Rule | undefined {
    if (!isUnmounted) return 'lost-write';
    const ifSeen = this.#seen.has(number) ? 'seen-file' : undefined;
    if (!this.#ended.has(container)) return ifSeen;
    const { disks } = this.#world.swarm.engines;
    const mounts = volumesIn(this.#ended.get(container) ?? {});
    if (mounts.some(({ Source, Target }) => disks.has(Source) && isInside(Target, path))) return 'new-mount';
    return path.endsWith('.db') ? 'unmounted-database' : ifSeen;
  }

  #checkAlone(task: Task, service: Service): void {
    const { findings } = this.#world;
    const containers = [...containersOf(service), ...task.unawaited.flatMap(({ container }) => container ?? [])];
    for (const { Source: disk, ReadOnly, VolumeOptions } of mountsOf(task.spec)) {
      const mayWrite = ({ mounts }: Container) =>
        mounts.some(({ store, isReadOnly }) => store.kind === 'disk' && store.name === disk && !isReadOnly);
      if (ReadOnly || containers.filter(mayWrite).length < 2) continue;
      const isShared = VolumeOptions?.Labels?.['everswarm.data'] === 'shared';
      findings.check('second-task', isShared, `two tasks of ${service.name} write to ${disk} at once`);
      findings.count('tasks that share a disk');
    }
  }

  /** Judges what the commands have left, and then lets the programs write. */
  #check(): void {
    const { swarm, findings } = this.#world;
    for (const service of swarm.servicesOf(null)) findings.note(`  = ${service.name}: ${placeOf(service)}`);
    this.#noteSeen();
    this.#checkWrites();
    this.#checkRivals();
    findings.count('acknowledged writes', this.ledger.work(this.#withSources));
  }

  #noteSeen(): void {
    for (const { number, path, service, commandsBefore } of this.ledger.writes) {
      const said = this.#world.commands.slice(commandsBefore).map(outputOf).join(' ');
      const words = new Set(said.split(/[\s`]/));
      const isNamed = (folder: string) =>
        words.has(`${service.name}:${folder}`) || said.includes(`${shortNameOf(service)} has data in ${folder} (`);
      if (foldersOf(path).some(isNamed)) this.#seen.add(number);
    }
  }

  /** Whether a disk has the write, or gets it by an open order. */
  #isOnDisk({ number }: Write): boolean {
    const { swarm, disks } = this.#world;
    const ordered = [...disks.orders.values()].flatMap((order) =>
      order.what === 'copy' && order.from
        ? swarm.engines.volumeOn(HOMES.get(order.from) ?? order.from, order.volume)
        : [],
    );
    const stores = [...ordered, ...[...swarm.engines.disks.values()].map(({ store }) => store)];
    return stores.some(({ files }) => files.values().some((numbers) => numbers.has(number)));
  }

  #checkWrites(): void {
    const { swarm, findings, commands } = this.#world;
    for (const [what, write] of this.ledger.losses()) {
      const rule = this.#ruleFor(write);
      if (rule === undefined) continue;
      const now = swarm.services.get(write.service.name);
      const facts = {
        project: this.#findLastFiles(write.service),
        silent: swarm.engines.silent,
        isSeen: this.#seen.has(write.number),
        isOnDisk: this.#isOnDisk(write),
      };
      const suspects = commands.slice(write.commandsBefore).filter(({ writes }) => writes > 0);
      const [excuse] = suspects.flatMap((command) => excuseFor(write, now, { ...facts, command }) ?? []);
      findings.check(rule, excuse !== undefined, what);
      if (excuse === undefined) continue;
      findings.note(`  ${what}, after ${excuse}`);
      findings.count(`losses excused by ${excuse}`);
    }
  }

  /** A service keeps the `skip` lines of the last files that had it, also when later files drop the service. */
  #findLastFiles(service: Service): Project | undefined {
    const files = this.#files.get(service.stack) ?? [];
    return files.find(({ services }) => services.some(({ name }) => name === shortNameOf(service)));
  }

  #checkRivals(): void {
    const { findings, commands } = this.#world;
    const all = this.ledger.rivals();
    for (const rivals of all.filter(({ disk }) => !this.#shared.includes(disk))) {
      const names = rivals.services.map(({ name }) => name).join(' and ');
      const isExcused = commands.at(-1)?.isOld || this.#isMeant(rivals);
      findings.check('second-writer', isExcused, `${names} write to ${rivals.disk}`);
    }
    this.#shared = all.map(({ disk }) => disk);
  }

  #isMeant({ disk, services }: Rivals): boolean {
    if (services.some(({ spec }) => spec.Labels?.[SHARED_LABEL.key] === SHARED_LABEL.value)) return true;
    const mounts = services.flatMap(containersOf).flatMap((own) => own.image.data.map((file) => mountFor(own, file)));
    const targets = new Set(mounts.filter(({ store }) => store.name === disk).map(({ target }) => target));
    const volumes = [...this.#files.values()].flat().flatMap((project) => Object.values(project.volumes));
    return targets.size > 1 && volumes.some(({ external, name }) => external && name === disk);
  }
}

function placeOf(service: Service): string {
  const [container] = containersOf(service);
  if (container === undefined) return 'no container';
  const { id, hostname, machine, mounts } = container;
  const volumes = mounts.slice(0, -1).map(({ target, store }) => `${target}=${store.kind} ${store.name}`.trim());
  return [`${id} on ${machine} as ${hostname}`, ...volumes].join(', ');
}
