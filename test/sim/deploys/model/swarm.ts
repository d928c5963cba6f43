import { EventEmitter } from 'node:events';
import { imageOf, type ServiceSpec } from '../../../../lib/services/docker/service-spec.ts';
import { type Container, noteStart } from './container.ts';
import { Engines, findMountError, findPlacementError } from './engines.ts';
import { NAMESPACE, withoutDigest } from './stack-deploy.ts';
import { isLive, needsNewTasks, type Program, type Task, type TaskPhase } from './task.ts';

export interface Service {
  readonly id: string;
  readonly name: string;
  readonly stack: string;
  readonly createdAt: number;
  updatedAt: number;
  version: number;
  spec: ServiceSpec;
  previous?: ServiceSpec;
  update?: { state: string; readonly at: number } | undefined;
  /** The newest first. */
  readonly tasks: Task[];
}

export type ProgramStarter = (spec: ServiceSpec, container: Container) => Program;

/** An update has ended when its tasks have run this long. */
const MONITOR_MS = 5_000;
/** Swarm's default delay before a restart. The model keeps it only after an exit with 0. */
const RESTART_DELAY_MS = 5000;
const TASKS_OF_A_SLOT = 5;

export const shortNameOf = ({ name, stack }: Service): string => name.slice(stack.length + 1);

/** The containers that have not ended, by slot. */
export function containersOf(service: Service | undefined): readonly Container[] {
  const live = service?.tasks.filter(isLive) ?? [];
  return live.sort((a, b) => a.slot - b.slot).flatMap(({ container }) => container ?? []);
}

/** A Swarm in virtual time. It stops the old task first, and rolls a failed update back if the spec says so. */
export class Swarm extends EventEmitter<{
  write: [Service];
  remove: [Service];
  start: [Task, Service];
  stop: [Task];
  crash: [Task];
}> {
  readonly engines = new Engines();
  readonly services = new Map<string, Service>();
  readonly now: () => number;
  /** Until this time, no task makes progress. */
  stalledUntil = 0;
  /** The tasks of other teams in the ingress network. */
  foreignTasks = 0;
  /** Which tasks fail instead of running, whatever their program is. */
  crashes: ((task: Task) => boolean) | undefined;
  /** The HTTP status with which a running task answers. @default its image's flaw decides */
  statusOf: ((task: Task) => number) | undefined;
  readonly #startProgram: ProgramStarter;
  #count = 0;

  constructor(now: () => number, startProgram: ProgramStarter) {
    super();
    this.now = now;
    this.#startProgram = startProgram;
  }

  /** @param stack `null` stands for all */
  servicesOf(stack: string | null): readonly Service[] {
    return [...this.services.values()].filter((one) => stack === null || one.stack === stack);
  }

  /** The tasks that have a container and have not ended. */
  working(): readonly Task[] {
    return this.servicesOf(null).flatMap(({ tasks }) => tasks.filter((one) => isLive(one) && one.container));
  }

  containerOn(machine: string, id: string): Container | undefined {
    return this.working().find(({ container }) => container?.id === id && container.machine === machine)?.container;
  }

  /** The images of a service's ready tasks. */
  serving(name: string): readonly string[] {
    const ready = this.services.get(name)?.tasks.filter(({ phase }) => phase === 'running') ?? [];
    return ready.map(({ spec }) => withoutDigest(imageOf(spec)));
  }

  /** Creates or updates a service. */
  write(given: ServiceSpec): Service {
    const spec: ServiceSpec = JSON.parse(JSON.stringify(given, withoutEmpty));
    const former = this.services.get(spec.Name ?? '');
    if (former !== undefined) {
      const isUpdate = needsNewTasks(former.spec, spec) && former.tasks.length > 0;
      former.update = isUpdate ? { state: 'updating', at: this.now() } : undefined;
      this.#giveSpec(former, spec);
    }
    const service = former ?? this.#create(spec);
    this.emit('write', service);
    this.#reconcile(service);
    return service;
  }

  /** Does what `docker service rollback` does: it swaps the two specs, so a second call returns to the newer one. */
  rollBack(service: Service): void {
    this.#giveSpec(service, service.previous ?? service.spec);
    service.update = { state: 'rollback_started', at: this.now() };
    this.#reconcile(service);
  }

  remove(name: string): void {
    const service = this.services.get(name);
    if (service === undefined) return;
    for (const task of service.tasks.filter(isLive)) this.stop(task);
    this.services.delete(name);
    this.emit('remove', service);
  }

  stop(task: Task): void {
    this.emit('stop', task);
    const seconds = task.program?.stopSeconds;
    if (seconds) Object.assign(task, { phase: 'stopping', endsAt: this.now() + seconds * 1000 });
    else this.#enter(task, 'shutdown');
  }

  /** One second passes. */
  tick(): void {
    if (this.now() < this.stalledUntil) {
      const all = this.servicesOf(null).flatMap(({ tasks }) => tasks);
      for (const task of all.filter(({ phase }) => phase === 'preparing')) this.#enter(task, 'pending');
      return;
    }
    for (const service of this.services.values()) {
      for (const task of service.tasks.toReversed()) this.#advance(task, service);
      this.#reconcile(service);
      const { update, tasks } = service;
      const isCalm = tasks
        .filter(isLive)
        .every((one) => one.phase === 'running' && this.now() - one.changedAt > MONITOR_MS);
      if (isCalm && update?.state === 'updating') update.state = 'completed';
      if (isCalm && update?.state === 'rollback_started') update.state = 'rollback_completed';
    }
  }

  #create(spec: ServiceSpec): Service {
    const names = { id: `s${++this.#count}`, name: spec.Name ?? '', stack: spec.Labels?.[NAMESPACE] ?? '' };
    const service = { ...names, createdAt: this.now(), updatedAt: this.now(), version: 1, spec, tasks: [] };
    this.services.set(service.name, service);
    return service;
  }

  #giveSpec(service: Service, spec: ServiceSpec): void {
    Object.assign(service, { previous: service.spec, spec, updatedAt: this.now(), version: service.version + 1 });
  }

  #enter(task: Task, phase: TaskPhase): void {
    if (task.phase !== phase) Object.assign(task, { phase, changedAt: this.now() });
  }

  /** A task stays if its spec is the same, and its machine still fits. */
  #mayStay({ spec: own, container }: Task, spec: ServiceSpec): boolean {
    if (own === spec) return true;
    if (findPlacementError(own) !== findPlacementError(spec)) return false;
    return !needsNewTasks(own, spec) && (!container || this.engines.machinesFor(spec).includes(container.machine));
  }

  #reconcile({ spec, tasks }: Service): void {
    const replicas = spec.Mode?.Replicated?.Replicas ?? 1;
    const ending = tasks.filter((task) => isLive(task) && (task.slot > replicas || !this.#mayStay(task, spec)));
    for (const task of ending) this.stop(task);
    // With `stop-first`, a new task waits for the one that it replaces, but not for a replica that is removed.
    const unawaited = ending.filter(({ slot }) => slot > replicas || spec.UpdateConfig?.Order === 'start-first');
    const condition = spec.TaskTemplate?.RestartPolicy?.Condition;
    for (let slot = 1; slot <= replicas; slot++) {
      const last = tasks.find((one) => one.slot === slot);
      const staysEnded = condition === 'none' || (condition === 'on-failure' && last?.phase === 'complete');
      if (last !== undefined && (isLive(last) || (staysEnded && !needsNewTasks(last.spec, spec)))) continue;
      const times = { createdAt: this.now(), changedAt: this.now(), age: 0 };
      tasks.unshift({ id: `t${++this.#count}`, spec, slot, unawaited, phase: 'preparing', ...times });
      const [old] = tasks.filter((one) => one.slot === slot).slice(TASKS_OF_A_SLOT);
      if (old !== undefined) tasks.splice(tasks.indexOf(old), 1);
    }
  }

  #advance(task: Task, service: Service): void {
    if (task.phase === 'stopping' && this.now() >= (task.endsAt ?? 0)) this.#enter(task, 'shutdown');
    if (!isLive(task) && task.phase !== 'lost') return;
    if (task.program === undefined) {
      const machine = this.#schedule(task, service);
      if (machine !== undefined) this.#start(task, service, machine);
    }
    if (task.program === undefined) return;
    const phase = task.program.phaseAt(task.age++);
    const isCrash = phase === 'running' && this.crashes?.(task);
    if (isCrash) this.emit('crash', task);
    this.#enter(task, isCrash ? 'failed' : phase);
    if (task.phase === 'failed' || task.phase === 'complete') this.#failUpdate(service);
  }

  /** Finds the machine for a task, unless the task must wait. */
  #schedule(task: Task, { tasks }: Service): string | undefined {
    task.error = findPlacementError(task.spec);
    if (task.error !== undefined) {
      this.#enter(task, 'pending');
      return undefined;
    }
    const isRepeatedTooSoon = ({ phase, spec, changedAt }: Task) =>
      phase === 'complete' && spec === task.spec && this.now() - changedAt < RESTART_DELAY_MS;
    const waits = tasks.some((one) => one.slot === task.slot && (one.phase === 'stopping' || isRepeatedTooSoon(one)));
    this.#enter(task, waits ? 'ready' : 'preparing');
    return waits ? undefined : this.engines.machinesFor(task.spec)[0];
  }

  #start(task: Task, service: Service, machine: string): void {
    task.error = findMountError(task.spec);
    if (task.error !== undefined) {
      this.#enter(task, 'rejected');
      this.#failUpdate(service);
      return;
    }
    task.container = this.engines.start(task.spec, machine);
    task.program = this.#startProgram(task.spec, task.container);
    this.emit('start', task, service);
    noteStart(task.container);
  }

  /** Swarm takes each end of a new task for a failure. */
  #failUpdate(service: Service): void {
    const { update, spec, previous = spec } = service;
    const action = spec.UpdateConfig?.FailureAction ?? 'pause';
    if (update?.state === 'rollback_started') update.state = 'rollback_paused';
    if (update?.state !== 'updating' || action === 'continue') return;
    update.state = action === 'pause' ? 'paused' : 'rollback_started';
    service.updatedAt = this.now();
    if (action === 'rollback') this.#giveSpec(service, previous);
  }
}

/** Go leaves out empty lists. */
function withoutEmpty(_: string, value: unknown): unknown {
  return Array.isArray(value) && value.length === 0 ? undefined : value;
}
