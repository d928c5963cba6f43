import { isDeepStrictEqual } from 'node:util';
import { containerOf, imageOf, mountsOf, type ServiceSpec } from '../../../lib/services/docker/service-spec.ts';
import type { Data, Disks } from './disks.ts';
import { lifeOf } from './project.ts';

export interface Task {
  readonly id: string;
  readonly spec: ServiceSpec;
  readonly slot: number;
  readonly createdAt: number;
  changedAt: number;
  state: 'pending' | 'starting' | 'running' | 'complete' | 'failed' | 'shutdown';
  /** The seconds for which it has worked; `undefined` until it has a container. */
  age?: number;
  /** The data that it imports. */
  imports?: Data | undefined;
}

export interface Service {
  readonly ID: string;
  readonly createdAt: number;
  updatedAt: number;
  version: number;
  Spec: ServiceSpec;
  PreviousSpec?: ServiceSpec;
  update?: { State: string; readonly at: number } | undefined;
  /** The newest first. */
  readonly tasks: Task[];
}

export const isLive = ({ state }: Task): boolean => ['pending', 'starting', 'running'].includes(state);
export const stackOf = ({ Name }: ServiceSpec): string => Name?.split('_')[0] ?? '';

const versionOf = (spec: ServiceSpec) => [containerOf(spec), spec.TaskTemplate?.ForceUpdate ?? 0];
export const isOutdated = ({ spec }: Task, { Spec }: Service): boolean =>
  spec !== Spec && !isDeepStrictEqual(versionOf(spec), versionOf(Spec));

/** A Swarm in virtual time. It stops the old task first, and rolls a failed update back if the spec says so. */
export class Swarm {
  readonly services = new Map<string, Service>();
  /** Until this time, no task makes progress. */
  stalledUntil = 0;
  onStart: (task: Task) => void = () => {};
  /** For a task that is ended during an import or a migration. */
  onCut: (task: Task) => void = () => {};
  readonly #now: () => number;
  readonly #disks: Disks;
  #count = 0;

  constructor(now: () => number, disks: Disks) {
    [this.#now, this.#disks] = [now, disks];
  }

  /** The tasks that have a container and have not ended. */
  working(): readonly Task[] {
    return [...this.services.values()].flatMap(({ tasks }) =>
      tasks.filter((one) => isLive(one) && one.age !== undefined),
    );
  }

  /** The images of a service's ready tasks. */
  serving(name: string): readonly string[] {
    return this.working().flatMap(({ spec, state }) =>
      spec.Name === name && state === 'running' ? imageOf(spec) : [],
    );
  }

  write(Spec: ServiceSpec): Service {
    const [name, now] = [Spec.Name ?? '', this.#now()];
    const fresh = { ID: `s${++this.#count}`, createdAt: now, updatedAt: now, version: 0, Spec, tasks: [] };
    const service: Service = this.services.get(name) ?? fresh;
    const isUpdate = !isDeepStrictEqual(versionOf(service.Spec), versionOf(Spec)) && service.tasks.length > 0;
    const update = isUpdate ? { State: 'updating', at: now } : undefined;
    Object.assign(service, { PreviousSpec: service.Spec, Spec, update, updatedAt: now, version: service.version + 1 });
    this.services.set(name, service);
    this.#disks.want(Spec);
    this.#reconcile(service);
    return service;
  }

  remove(name: string): void {
    for (const task of this.services.get(name)?.tasks ?? []) this.stop(task);
    this.services.delete(name);
  }

  stop(task: Task): void {
    if (!isLive(task)) return;
    if (task.imports !== undefined || (task.age !== undefined && lifeOf(task.spec).work)) this.onCut(task);
    this.#set(task, 'shutdown');
  }

  /** One second passes. */
  tick(): void {
    if (this.#now() < this.stalledUntil) return;
    for (const service of this.services.values()) {
      for (const task of service.tasks.filter(isLive)) this.#advance(task, service);
      this.#reconcile(service);
      const { update, tasks } = service;
      const isCalm = tasks.filter(isLive).every((one) => one.state === 'running' && this.#now() - one.changedAt > 5000);
      if (isCalm && update?.State === 'updating') update.State = 'completed';
      if (isCalm && update?.State === 'rollback_started') update.State = 'rollback_completed';
    }
  }

  #set(task: Task, state: Task['state']): void {
    Object.assign(task, { state, changedAt: this.#now(), imports: undefined });
  }

  #reconcile(service: Service): void {
    const { Spec, tasks } = service;
    const replicas = Spec.Mode?.Replicated?.Replicas ?? 1;
    for (const task of tasks.filter(isLive)) if (task.slot > replicas || isOutdated(task, service)) this.stop(task);
    for (let slot = 1; slot <= replicas; slot++) {
      const last = tasks.find((one) => one.slot === slot);
      const isFinal = Spec.TaskTemplate?.RestartPolicy?.Condition === 'none';
      if (last !== undefined && (isLive(last) || (isFinal && !isOutdated(last, service)))) continue;
      const now = this.#now();
      tasks.unshift({ id: `t${++this.#count}`, spec: Spec, slot, createdAt: now, changedAt: now, state: 'pending' });
      const [old] = tasks.filter((one) => one.slot === slot).slice(5);
      if (old !== undefined) tasks.splice(tasks.indexOf(old), 1);
    }
  }

  #advance(task: Task, service: Service): void {
    const { seconds, importSeconds, work, fails } = lifeOf(task.spec);
    if (task.age === undefined) {
      const volume = mountsOf(task.spec)[0]?.Source;
      const data = volume ? this.#disks.dataOf(volume) : undefined;
      if (volume && data === undefined) return;
      this.#set(task, work ? 'running' : 'starting');
      if (data?.imported === 'nothing') task.imports = Object.assign(data, { imported: 'half' as const });
      task.age = 0;
      this.onStart(task);
    } else if (++task.age >= (task.imports ? importSeconds : seconds) && (work || task.state === 'starting')) {
      const stack = stackOf(task.spec);
      const isBad = fails || (work !== undefined && this.serving(`${stack}_db`).length === 0);
      if (task.imports) task.imports.imported = 'all';
      if (work && !isBad) this.#disks.dataOf(`${stack}_data`)?.work.push(work);
      this.#set(task, isBad ? 'failed' : work ? 'complete' : 'running');
      if (!isLive(task)) this.#failUpdate(service);
    }
  }

  /** Swarm takes each end of a new task for a failure. */
  #failUpdate(service: Service): void {
    const { update, Spec, PreviousSpec } = service;
    const action = Spec.UpdateConfig?.FailureAction ?? 'pause';
    if (update?.State === 'rollback_started') update.State = 'rollback_paused';
    if (update?.State !== 'updating' || action === 'continue') return;
    update.State = action === 'pause' ? 'paused' : 'rollback_started';
    Object.assign(
      service,
      { updatedAt: this.#now() },
      action === 'rollback' && { Spec: PreviousSpec, PreviousSpec: Spec },
    );
  }
}
