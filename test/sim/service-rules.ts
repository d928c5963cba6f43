import type { AgentTask } from '../../lab/machines/host.ts';
import type { ServiceRecord, SwarmState } from '../../lab/machines/simulated/swarm/log.ts';
import { clusterDocument } from '../../lib/aws/ssm/documents/documents.ts';
import { SERVICE_LABELS } from '../../lib/base/names.ts';
import { LIMITS } from '../../lib/cluster/limits.ts';
import { EXPIRES_AFTER } from '../../lib/controller/act/script.ts';
import { MAX_DATA_AGE } from './invariants.ts';
import type { Truth } from './truth.ts';

interface Parts {
  readonly truth: Truth;
  /** Milliseconds since the epoch. */
  now(): number;
  report(rule: string, what: string): void;
}

/**
 * A drain by the controller must not end the last running task of a service with the label
 * `everswarm.drain=start-first`, regardless of faults. Only what changed after the controller asked excuses it.
 */
export class ServiceRules {
  readonly #parts: Parts;
  /** By service id and node id: when its last task stopped running there. Infinity while one runs. */
  readonly #ranUntil = new Map<string, Map<string, number>>();
  /** By task id: since when it is on its node. */
  #placedAt: ReadonlyMap<string, number> = new Map();
  /** By node id: since when it is active and not down. */
  #usableSince: ReadonlyMap<string, number> = new Map();
  #last: SwarmState | undefined;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** Must run after each change in the Swarm. */
  swarmChanged(): void {
    const state = this.#parts.truth.state();
    if (state === undefined || state === this.#last) return;
    this.#last = state;
    const now = this.#parts.now();
    const kept = (before: ReadonlyMap<string, number>, all: readonly { readonly id: string }[]) =>
      new Map(all.map(({ id }) => [id, before.get(id) ?? now]));
    const tasks = [...state.tasks.values()];
    const usable = [...state.nodes.values()].filter((node) => node.availability === 'active' && node.state !== 'down');
    this.#placedAt = kept(this.#placedAt, tasks);
    this.#usableSince = kept(this.#usableSince, usable);
    for (const nodes of this.#ranUntil.values()) for (const [id, until] of nodes) nodes.set(id, Math.min(until, now));
    for (const { serviceId, nodeId } of tasks.filter((task) => task.state === 'running')) {
      this.#ranUntil.set(serviceId, (this.#ranUntil.get(serviceId) ?? new Map()).set(nodeId, Infinity));
    }
  }

  /** A machine starts a script. */
  began(instanceId: string, { documentName, parameters }: AgentTask): void {
    const { truth, report } = this.#parts;
    if (documentName !== clusterDocument(truth.spec.cluster, 'node-drain').name) return;
    const { fence: [fence] = [], order: [order = ''] = [], nodes: [nodes = ''] = [] } = parameters;
    if (parameters['availability']?.[0] === 'pause') return;
    const state = truth.state();
    if (state === undefined || truth.refusesCommand(instanceId, { fence: Number(fence), order })) return;
    // Lambda and Systems Manager can delay a command after the controller has decided on it.
    const askedAt = Number(parameters['expires']?.[0]) * 1000 - EXPIRES_AFTER - MAX_DATA_AGE;
    for (const service of state.services.values()) {
      if (this.#isInterrupted(state, service, { drained: nodes.split(','), askedAt })) {
        report('services-start-first', `the controller drains ${nodes}, where the last tasks of ${service.name} run`);
      }
    }
  }

  /** @param askedAt the controller's data is from this time, or newer */
  #isInterrupted(
    state: SwarmState,
    service: ServiceRecord,
    { drained, askedAt }: { readonly drained: readonly string[]; readonly askedAt: number },
  ): boolean {
    if (service.labels[SERVICE_LABELS.drain.key] !== SERVICE_LABELS.drain.value) return false;
    const wasKnown = (since = Infinity) => since <= askedAt;
    const endsTask = [...state.tasks.values()].some(
      ({ id, serviceId, nodeId, state: now }) =>
        serviceId === service.id && now === 'running' && drained.includes(nodeId) && wasKnown(this.#placedAt.get(id)),
    );
    const ranElsewhere = [...(this.#ranUntil.get(service.id) ?? [])].some(
      ([nodeId, until]) => !drained.includes(nodeId) && until > askedAt,
    );
    const hasPlace = [...this.#usableSince].some(([nodeId, since]) => !drained.includes(nodeId) && wasKnown(since));
    // The controller waits for the successors for some minutes. It reads the time in whole seconds.
    const isOverdue = service.updater !== undefined && this.#parts.now() - service.changedAt >= LIMITS.successor - 1000;
    return endsTask && !ranElsewhere && hasPlace && !isOverdue;
  }
}
