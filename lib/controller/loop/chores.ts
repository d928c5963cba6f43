import type { Clock } from '../../base/clock.ts';
import type { Cluster, ClusterWithQuorum } from '../../cluster/cluster.ts';
import type { Records } from '../../cluster/records.ts';
import type { ListedService, ServiceList } from '../../cluster/seen/service-list.ts';
import { mustStop } from '../../cluster/unreadable.ts';

/**
 * Work for services with certain labels, such as starting their jobs. It runs beside the passes, after each list of the
 * services. It reads what it needs, plans, stores its record with a condition on its revision, and then acts.
 */
export interface Chore {
  /** It runs while the Swarm has such a service, or the table has its record. */
  readonly follows: NonNullable<ListedService['follows']>;
  /** With a record, the convergence keeps its lease for the chore. Without one, the chore may be unable to act. */
  hasRecord(records: Records): boolean;
  run(context: ChoreContext): Promise<void>;
}

export interface ChoreContext {
  /** What the last pass saw. */
  readonly cluster: ClusterWithQuorum;
  readonly list: ServiceList;
  /** The instance id of the manager that gave the list. */
  readonly via: string;
  /** Aborts when the invocation ends. */
  readonly signal: AbortSignal;
  /** Ask just before each command that changes something. False without the lease, during a pause, or with old data. */
  mayAct(): Promise<boolean>;
}

export interface ChoresOptions {
  readonly chores: readonly Chore[];
  readonly clock: Clock;
  /** The chore has ended with an error. It runs again after the next list. */
  onError(error: unknown, work: string): void;
}

/** What a check of the services hands on. */
export interface ChoreOccasion extends Omit<ChoreContext, 'mayAct'> {
  /** Renews the lease if necessary. False once the convergence has released or lost it. */
  holdsLease(): Promise<boolean>;
}

/** Milliseconds after which a chore starts no command, for example in a frozen function. */
export const CHORE_LASTS = 60_000;

const WORK: Readonly<Record<Chore['follows'], string>> = { clock: 'running jobs', load: 'scaling services' };

/** Runs each chore that has work, side by side, and each at most once at a time. */
export class Chores {
  readonly #options: ChoresOptions;
  readonly #running = new Map<Chore, Promise<void>>();
  #records: Records | undefined;

  constructor(options: ChoresOptions) {
    this.#options = options;
  }

  /** Takes note of a pass, so that a pause also stops the chores that have begun. */
  see({ records }: Cluster): void {
    this.#records = records;
  }

  /** True if the next list will start a chore. */
  get areExpected(): boolean {
    const records = this.#records;
    return records !== undefined && this.#options.chores.some((chore) => chore.hasRecord(records));
  }

  get areRunning(): boolean {
    return this.#running.size > 0;
  }

  /** Returns at once, and never throws. */
  start({ holdsLease, ...occasion }: ChoreOccasion): void {
    const { chores, clock, onError } = this.#options;
    const startedAt = clock.monotonic();
    const isFree = () =>
      this.#records?.pause === undefined && this.#records?.mode !== 'removing' && !mustStop(this.#records ?? {});
    const isFresh = () => !occasion.signal.aborted && clock.monotonic() - startedAt <= CHORE_LASTS;
    // The lease comes first, because Lambda may freeze the function while it renews.
    const mayAct = async () => (await holdsLease()) && isFree() && isFresh();
    for (const chore of chores) {
      const hasWork =
        chore.hasRecord(occasion.cluster.records) ||
        occasion.list.services.some(({ follows }) => follows === chore.follows);
      if (!hasWork || this.#running.has(chore)) continue;
      const running = chore
        .run({ ...occasion, mayAct })
        .catch((error: unknown) => onError(error, WORK[chore.follows]))
        .finally(() => this.#running.delete(chore));
      this.#running.set(chore, running);
    }
  }

  /** Waits for the chores that run now. */
  async settled(): Promise<void> {
    await Promise.all(this.#running.values());
  }
}
