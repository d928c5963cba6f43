import type { ServiceNeed } from '../compose/order/needs.ts';
import { describeServiceNeeds } from '../compose/order/start-order.ts';
import type { StartOrder } from '../compose/results.ts';
import { shortName } from '../docker/service-spec.ts';
import { findServiceTrouble, type TroubledService } from '../follow/explain-tasks.ts';
import { type FollowOptions, followStack, type StackOutcome, type StackReading } from '../follow/follow-stack.ts';
import type { FollowedService } from '../follow/progress.ts';
import type { Dialogue } from '../model/dialogue.ts';
import type { PlannedStack } from '../model/planned.ts';
import { hasServed, listWrittenServiceChanges, type StackChange } from '../model/stack-plan.ts';
import type { DeployTools } from '../model/tools.ts';
import { runsOnce } from '../swarm/specs/condition.ts';
import type { TaskState } from '../swarm/stack-state.ts';
import { type GateVerdict, judgeDependsOnCondition } from './depends-on-conditions.ts';
import {
  chooseNextWave,
  isInTheWay,
  type ReleaseWave,
  withPortHandovers,
  withRecoveringDatabases,
} from './next-services.ts';
import type { StackWriter } from './stack-writer.ts';
import type { ApprovedPlan } from './write-plan.ts';

type Writer = StackWriter<PlannedStack | ApprovedPlan>;

export interface OrderOptions extends Omit<FollowOptions, 'only' | 'steer'> {
  readonly order: Pick<StartOrder, 'needs' | 'unchecked'>;
  readonly signal: AbortSignal;
  /**
   * True if the command waits for `depends_on` entries with the condition `service_started`. If false, it waits only
   * for the conditions `service_healthy` and `service_completed_successfully`.
   */
  readonly waitsForStart: boolean;
  /** The services to write. If this set is given, no service is removed. @default all services */
  readonly part?: ReadonlySet<string>;
  /** Starts the default timeout again, so that a long wait that has ended well doesn't fail what comes after it. */
  beginStage(): void;
  /** Is called after each batch of services has been created or updated, except after the last batch. */
  onWritten(changes: readonly StackChange[]): Promise<void>;
}

/**
 * Writes each service as soon as its `depends_on` conditions are met (docs/apps/releases.md). It doesn't wait for the
 * services that it writes last.
 * @returns why some services were not written; `undefined` if all were, or after Ctrl-C during a write
 */
export async function startInOrder(
  tools: Pick<DeployTools, 'clock' | 'person'>,
  writer: Writer,
  options: OrderOptions,
): Promise<StackOutcome | undefined> {
  const start = new OrderedStart(tools.person, writer, options);
  if (await start.advance(undefined)) return undefined;
  const steer = (reading: StackReading) => start.advance(reading);
  const outcome = await followStack(tools, writer.session, { ...options, only: start.watched, steer });
  if (start.pending.size === 0) return undefined;
  if (outcome.kind === 'interrupted' || start.failures.size === 0) return outcome;
  const troubled = [...start.failures.values()];
  const problems = troubled.map(({ service, reason }) => `${service.name}: ${reason}`);
  return { ...outcome, kind: 'failed', troubled, problems, isStopping: false };
}

const RUNNING_STATES: ReadonlySet<string> = new Set(['starting', 'running']);
const UPCOMING_STATES: ReadonlySet<string> = new Set(['new', 'pending', 'assigned', 'accepted', 'preparing', 'ready']);

/**
 * Whether a task runs, or could start before the command's next update reaches Swarm, because Swarm names no obstacle
 * to its start.
 */
function mayRunSoon({ state, error }: TaskState): boolean {
  return RUNNING_STATES.has(state) || (UPCOMING_STATES.has(state) && error === undefined);
}

/** The state of one `startInOrder`: which services are written, which have failed, and which conditions are met. */
class OrderedStart {
  /** The names of the services that still have to be created or updated. */
  readonly pending: Set<string>;
  /**
   * The names of the services whose progress is polled: those that are created or updated already, and those that other
   * services wait for.
   */
  readonly watched = new Set<string>();
  /** The services that have failed, by name. A failure counts even if the service recovers later. */
  readonly failures = new Map<string, TroubledService>();
  readonly #met = new Set<ServiceNeed>();
  readonly #shownLines = new Set<string>();
  readonly #person: Dialogue;
  readonly #writer: Writer;
  readonly #options: OrderOptions;
  readonly #order;
  readonly #changed: ReadonlySet<string>;

  constructor(person: Dialogue, writer: Writer, options: OrderOptions) {
    const { plan } = writer.approved;
    const { order } = options;
    const left = listWrittenServiceChanges({ changes: writer.left }).map(({ name }) => name);
    this.pending = new Set(left.filter((name) => options.part?.has(name) !== false));
    this.#changed = new Set(listWrittenServiceChanges(plan).map(({ name }) => name));
    this.#order = { ...order, needs: withRecoveringDatabases(withPortHandovers(order.needs, plan), plan) };
    this.#person = person;
    this.#writer = writer;
    this.#options = options;
  }

  /**
   * Creates or updates the services whose `depends_on` conditions are met now.
   * @returns true if there is nothing more to wait for: all services are written, the remaining ones need a failed
   * service, or the user has pressed Ctrl-C
   */
  async advance(reading: StackReading | undefined): Promise<boolean> {
    const followedByName = new Map(
      reading?.all.map((followed) => [shortName(followed.service.name, this.#options.stack), followed]),
    );
    for (const [name, followed] of followedByName) {
      const trouble =
        reading && followed.progress.kind === 'failed' ? findServiceTrouble(followed, reading.since) : undefined;
      if (trouble !== undefined && !this.failures.has(name)) this.failures.set(name, trouble);
    }
    const wave = chooseNextWave(this.#order.needs, this.pending, {
      need: (need) => this.#judgeNeed(need, followedByName.get(need.service), reading),
      isBusy: (name) => this.#mayStillRun(name, reading),
    });
    for (const name of wave.awaited) this.watched.add(name);
    if (reading !== undefined && wave.ready.length > 0) this.#options.beginStage();
    if (reading === undefined || wave.ready.length > 0) await this.#write(wave);
    if (reading !== undefined) this.#tellWaiting(wave);
    return this.#options.signal.aborted || this.pending.size === wave.blocked.length;
  }

  #judgeNeed(
    need: ServiceNeed,
    followed: FollowedService | undefined,
    reading: StackReading | undefined,
  ): GateVerdict | undefined {
    const { service, until } = need;
    const { part, waitsForStart } = this.#options;
    const changes = this.#changed.has(service);
    if (until === 'written' || (changes && part?.has(service) === false)) return undefined;
    if (until === 'started' && !(changes && waitsForStart)) return undefined;
    if (!changes && this.#writer.approved.plan.before.conditions.get(service) === 'finished') return 'met';
    if (this.failures.has(service)) return 'failed';
    if (this.#met.has(need)) return 'met';
    if (followed === undefined || reading === undefined) return 'open';
    const verdict = judgeDependsOnCondition(until, followed, {
      ...reading,
      isUnchecked: this.#order.unchecked.has(service),
    });
    if (verdict === 'met') this.#met.add(need);
    return verdict;
  }

  /**
   * Whether the previous task of a service that runs once, such as a migration, may still be working. The service's
   * update must then wait, because Swarm gives up the task of a machine that doesn't answer, and would start the next
   * task beside it.
   */
  #mayStillRun(name: string, reading: StackReading | undefined): boolean {
    const { plan } = this.#writer.approved;
    const { spec = {} } = listWrittenServiceChanges(plan).find((change) => change.name === name) ?? {};
    const condition = plan.before.conditions.get(name);
    if (!runsOnce(spec) || condition === undefined || condition === 'finished') return false;
    if (reading === undefined) return true;
    const { tasks = [] } = reading.stack.find((service) => shortName(service.name, plan.stack) === name) ?? {};
    // True if the service is a migration that had no running task when the plan was made. A pending task of its
    // previous version may have got a machine and started since then. The update must wait for that task, so that it
    // doesn't interrupt the migration.
    const mayHaveStartedSincePlan =
      this.#options.startChecks?.ending.has(name) === true && !hasServed(plan.before, spec.Name ?? '');
    const isRunning = tasks.some((task) =>
      task.wanted ? mayHaveStartedSincePlan && mayRunSoon(task) : RUNNING_STATES.has(task.state),
    );
    if (isRunning) this.#tell(name, `waiting until its former run has ended, or its machine is gone`);
    return isRunning;
  }

  async #write({ ready }: ReleaseWave): Promise<void> {
    const { plan } = this.#writer.approved;
    const { part, signal, onWritten } = this.#options;
    const changes = listWrittenServiceChanges(plan).filter(({ name }) => ready.includes(name));
    const isLast = ready.length === this.pending.size;
    const isDue = ({ kind, verb, name }: StackChange): boolean => {
      if (kind !== 'service') return true;
      if (verb !== 'remove') return ready.includes(name);
      return part === undefined && (isLast || isInTheWay(plan, name, changes));
    };
    if (part === undefined && !this.#writer.left.some(isDue)) return;
    await this.#writer.write(isDue);
    if (signal.aborted) return;
    for (const name of ready) {
      this.pending.delete(name);
      this.watched.add(name);
    }
    if (!isLast) await onWritten(changes);
  }

  /** Tells the person what each service waits for directly, and not through other services. */
  #tellWaiting({ awaited, blocked }: ReleaseWave): void {
    for (const name of this.pending) {
      // The wait for a start is usual, and needs no line, unless the Compose files don't ask for that wait.
      const declared = this.#options.order.needs.get(name) ?? [];
      const isUsual = ({ service, until }: ServiceNeed) =>
        until === 'started' && declared.some((one) => one.service === service);
      const unmetNeeds = (this.#order.needs.get(name) ?? []).filter(
        (need) => awaited.includes(need.service) && !isUsual(need) && !this.#met.has(need),
      );
      if (unmetNeeds.length > 0 && !blocked.includes(name))
        this.#tell(name, `waiting until ${describeServiceNeeds(unmetNeeds)}`);
    }
  }

  #tell(subject: string, wait: string): void {
    const text = `${subject}: ${wait}`;
    if (!this.#shownLines.has(text)) this.#person.tell({ kind: 'progress', text, subject, state: 'queued' });
    this.#shownLines.add(text);
  }
}
