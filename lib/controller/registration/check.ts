import { createHash } from 'node:crypto';
import type { EventRecord } from '../../aws/store/events.ts';
import type { Store } from '../../aws/store/store.ts';
import { EverswarmError } from '../../base/errors.ts';
import { MINUTE } from '../../base/time.ts';
import type { ClusterWithQuorum } from '../../cluster/cluster.ts';
import { isLive } from '../../cluster/groups/groups.ts';
import type { RegistrationRecord } from '../../cluster/services/unregistered.ts';
import { canonicalJson } from '../../spec/canonical-json.ts';
import type { ChoreContext } from '../loop/chores.ts';
import {
  checkRegistrations,
  listRunningTasks,
  type RegistrationChannel,
  restartUnregistered,
  type TaskRestartCommand,
} from './commands.ts';
import { createRestartEvent, warnAboutIdleReplicas } from './events.ts';
import { type MachineTasks, planRegistrations, type RunningTask } from './plan.ts';

export interface RegistrationCheckOptions extends Omit<RegistrationChannel, 'signal'> {
  readonly store: Pick<Store, 'putRevised' | 'log'>;
  readonly correlationId?: string | undefined;
  /** Called when the check has stored events that must be sent. */
  onEvents(): void;
}

export interface RegistrationContext extends Pick<ChoreContext, 'cluster' | 'signal' | 'mayAct'> {
  /** The managers to ask, in this order. */
  readonly managers: readonly string[];
}

/** One check asks at most this many machines, because more could make Systems Manager throttle a repair's commands. */
const MACHINES_PER_CHECK = 50;
const NO_RECORD: RegistrationRecord = { revision: 0, listedAt: 0, tasks: [], verified: [] };

/**
 * Finds the servers that Docker has not registered, and restarts those that may restart. It runs beside the repair
 * loop, so that neither waits for the other.
 * Why: docs/decisions/0111-an-unregistered-server-restarts.md
 */
export class RegistrationCheck {
  readonly #options: RegistrationCheckOptions;
  #written = NO_RECORD;

  constructor(options: RegistrationCheckOptions) {
    this.#options = options;
  }

  /** Returns the newest record, because this check may have written one since the repair loop read the table. */
  newestRecord({ records: { registration = NO_RECORD } }: Pick<ClusterWithQuorum, 'records'>): RegistrationRecord {
    return this.#written.revision > registration.revision ? this.#written : registration;
  }

  async run({ cluster, managers, signal, mayAct }: RegistrationContext): Promise<void> {
    const { runner, clock, store } = this.#options;
    const before = this.newestRecord(cluster);
    if (before.tasks.length === 0 && cluster.swarm.nodes.every(({ tasks }) => tasks === 0)) return;
    const channel = { runner, clock, signal };
    const now = clock.now();
    const { via, running } = await askAnyManager(channel, managers, before);
    const { verdicts, verified } = await askUnverifiedMachines(channel, groupByMachine(cluster, running), before);
    if (signal.aborted) return;

    const seen = { running, verdicts, now, mayAct: await mayAct() };
    const { entries, restarts } = planRegistrations(before.tasks, seen);
    const { tasks, events } = warnAboutIdleReplicas(entries, seen);
    const listedAt = tasks.some(({ state }) => state !== 'replaced') ? now : before.listedAt;
    const isStored = await this.#store(before, { ...before, listedAt, tasks, verified }, events);
    if (!isStored || restarts.length === 0 || !(await mayAct())) return;

    const commands = groupIntoCommands(cluster, restarts, via);
    const failures = (await Promise.all(commands.map((command) => restartUnregistered(channel, command)))).flat();
    const results = restarts
      .filter(({ id }) => !before.tasks.some(({ restarted }) => restarted?.id === id))
      .map((task) => createRestartEvent(task, clock.now(), failures.find((failure) => failure.task === task)?.reason));
    if (results.length > 0) await store.log(this.#withCorrelation(results));
  }

  /** Stores the record if it has changed. Returns false if another invocation has written first. */
  async #store(before: RegistrationRecord, next: RegistrationRecord, events: readonly EventRecord[]): Promise<boolean> {
    if (canonicalJson(before) === canonicalJson(next)) return true;
    const record = { ...next, revision: before.revision + 1 };
    const isStored = await this.#options.store.putRevised('registration', record, this.#withCorrelation(events));
    this.#written = isStored ? record : NO_RECORD;
    if (isStored && events.length > 0) this.#options.onEvents();
    return isStored;
  }

  #withCorrelation(events: readonly EventRecord[]): readonly EventRecord[] {
    return events.map((event) => ({ ...event, correlationId: this.#options.correlationId }));
  }
}

async function askAnyManager(channel: RegistrationChannel, managers: readonly string[], before: RegistrationRecord) {
  const knownIds = before.tasks.filter(({ state }) => state !== 'replaced').map(({ id }) => id);
  for (const via of managers) {
    const running = await listRunningTasks(channel, via, knownIds);
    if (running !== undefined) return { via, running };
    if (channel.signal.aborted) break;
  }
  throw new RunningTasksUnknownError(`no manager lists the running tasks (asked: ${managers.join(', ')})`);
}

function groupByMachine(cluster: ClusterWithQuorum, running: readonly RunningTask[]): readonly MachineTasks[] {
  return [...Map.groupBy(running, ({ nodeId }) => nodeId)].flatMap(([nodeId, tasks]) => {
    const instance = cluster.instanceOfNode(nodeId);
    // IAM would refuse the whole command because of one machine that has lost the cluster's tag.
    if (instance === undefined || !isLive(instance) || instance.untagged) return [];
    return [{ instanceId: instance.id, taskIds: tasks.map(({ id }) => id).sort() }];
  });
}

/** A registered task stays registered, so a machine whose tasks were all registered is asked only when they change. */
async function askUnverifiedMachines(
  channel: RegistrationChannel,
  machines: readonly MachineTasks[],
  before: RegistrationRecord,
) {
  const hashOf = ({ taskIds }: MachineTasks) => createHash('sha256').update(taskIds.join()).digest('hex').slice(0, 12);
  const unverified = machines.filter((machine) => !before.verified.includes(hashOf(machine)));
  const batchCount = Math.ceil(unverified.length / MACHINES_PER_CHECK);
  const turn = Math.floor(channel.clock.now() / MINUTE) % batchCount;
  const batch = unverified.filter((_, index) => index % batchCount === turn);
  const verdicts = await checkRegistrations(channel, batch);
  const isVerified = (machine: MachineTasks) =>
    !unverified.includes(machine) || machine.taskIds.every((id) => verdicts.get(id) === 'registered');
  return { verdicts, verified: machines.filter(isVerified).map(hashOf).sort() };
}

function groupIntoCommands(cluster: ClusterWithQuorum, restarts: readonly RunningTask[], via: string) {
  const { stop = [], force } = Object.groupBy(restarts, ({ cure }) => cure);
  const stops = groupByMachine(cluster, stop).map(({ instanceId, taskIds }): TaskRestartCommand => {
    return { step: 'stop', instanceId, tasks: stop.filter(({ id }) => taskIds.includes(id)) };
  });
  return force === undefined ? stops : [...stops, { step: 'force', instanceId: via, tasks: force } as const];
}

class RunningTasksUnknownError extends EverswarmError {
  readonly code = 'RunningTasksUnknown';
  override readonly name = 'RunningTasksUnknownError';
}
