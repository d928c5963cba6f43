import type { Timestamp } from '../../base/time.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import { type Group, isOutdated } from '../../cluster/groups/groups.ts';
import { isBeingRemoved, isInService } from '../../cluster/groups/in-service.ts';
import { findAnswer, type Health } from '../../cluster/health/health.ts';
import { unansweredHealth } from '../../cluster/health/silence.ts';
import { fallbackTypeOf } from '../../cluster/launches/fallback.ts';
import { LIMITS } from '../../cluster/limits.ts';
import type { MachineOrder } from '../../cluster/records.ts';
import type { InstanceSeen, InstanceState, SwarmNode } from '../../cluster/seen/observation.ts';
import { isStartFaultProven, listStartFaults } from '../../cluster/starts/faults.ts';
import { isUnknownToLeader } from '../../cluster/swarm/swarm-view.ts';
import { describeWaitReason } from '../../cluster/waits/waits.ts';
import { formatDollars } from '../../spec/cost/dollars.ts';
import { monthlyPrice } from '../../spec/cost/prices.ts';
import { isFreeOfWorkloads } from '../../spec/groups/groups.ts';
import type { ClusterSituation } from '../situation.ts';
import type { PlanNote, PlanNotes } from './notes.ts';

/**
 * One machine as `status` and the dashboard show it. A fixed IP address (logical ID) that has no machine at the moment
 * is shown too, without an `instanceId`.
 */
export interface MachineOverview {
  readonly group: string | undefined;
  readonly logicalId: string | undefined;
  readonly instanceId: string | undefined;
  readonly instanceType?: string | undefined;
  readonly zone: string | undefined;
  readonly address: string | undefined;
  /** The state that EC2 reports. */
  readonly state: InstanceState | undefined;
  readonly launchedAt: Timestamp | undefined;
  /** The machine's Swarm node, or `undefined` if the machine is in no Swarm or that is unknown. */
  readonly node: NodeSeen | undefined;
  /** Whether `swarm.yaml` keeps services off this manager (`workloads: false`). Then its node is always drained. */
  readonly keptFree: boolean;
  /** Whether the machine has the current configuration of its group. */
  readonly upToDate: boolean | undefined;
  /**
   * The EBS volume with Docker's data that belongs to the machine's fixed IP address (logical ID), and passes to its
   * replacement.
   */
  readonly volumeId: string | undefined;
  /**
   * The machine's condition in one word:
   * - `starting`: the machine needs only time.
   * - `leaving`: the machine is being drained or terminated.
   * - `missing`: no machine has this fixed IP address (logical ID).
   * - `unknown`: the machine was not asked, its answer is missing, or no leader has heard from it yet.
   */
  readonly condition: 'healthy' | 'starting' | 'leaving' | 'unhealthy' | 'missing' | 'unknown';
  /**
   * A user's pending request (order) to replace or drain this machine. A request to drain stays until it is cancelled.
   */
  readonly order: MachineOrder | undefined;
  /** What the controller does with the machine, holds back or waits for. The most important note comes first. */
  readonly notes: readonly PlanNote[];
}

export interface NodeSeen extends Pick<SwarmNode, 'id' | 'role' | 'state' | 'availability' | 'tasks'> {
  readonly leader: boolean;
  readonly reachable: boolean | undefined;
}

export type MachineReader = (
  group: Group | undefined,
  logicalId: string | undefined,
  instance: InstanceSeen | undefined,
) => MachineOverview;

/** Returns a function that collects everything known about one machine. */
export function createMachineReader(situation: ClusterSituation, notes: PlanNotes): MachineReader {
  const { cluster } = situation;
  const volumes = new Map(
    cluster.observation.volumes.filter(({ mark }) => mark === undefined).map((volume) => [volume.logicalId, volume.id]),
  );

  return (group, logicalId, instance) => {
    const nodes = instance === undefined ? [] : cluster.nodesOn(instance.id);
    const node = nodes.find(({ state }) => state === 'ready') ?? nodes[0];
    const order = instance && cluster.records.orders?.get(instance.id);
    const { condition, note } = judgeCondition(situation, group, logicalId, instance);
    const planned = readPlannedNotes(cluster, notes, { group, logicalId, instance });
    // A note on what the controller does or waits for says more than the note on the machine's condition, so the latter
    // is shown only if the controller plans nothing.
    const mainNotes = planned.length === 0 && note !== undefined ? [note] : planned;
    return {
      group: group?.name ?? instance?.group,
      logicalId,
      instanceId: instance?.id,
      instanceType: instance?.instanceType,
      zone: instance?.zone ?? zoneOf(situation, logicalId),
      address: instance?.privateIp ?? logicalId,
      state: instance?.state,
      launchedAt: instance?.launchedAt,
      node: node && toNodeSeen(node),
      keptFree: group !== undefined && isFreeOfWorkloads(cluster.committed.spec, group.spec),
      upToDate: instance && group && !isOutdated({ group, instance }),
      volumeId: logicalId === undefined ? undefined : volumes.get(logicalId),
      condition,
      order,
      notes: [...mainNotes, ...notePendingOrder(order), ...noteFallbackType(group, instance)],
    };
  };
}

/**
 * A machine to show in the overview. `instance` is `undefined` if a fixed IP address (logical ID) has no machine now,
 * and `group` if `swarm.yaml` doesn't declare the machine.
 */
interface ShownMachine {
  readonly group: Group | undefined;
  readonly logicalId: string | undefined;
  readonly instance: InstanceSeen | undefined;
}

/**
 * Collects the notes on what the controller plans for a machine. The plan may name the machine by its fixed IP address
 * (logical ID), its instance ID or one of its Swarm nodes.
 */
function readPlannedNotes(cluster: Cluster, notes: PlanNotes, machine: ShownMachine): readonly PlanNote[] {
  const { logicalId, instance } = machine;
  const nodes = [
    ...(instance === undefined ? [] : cluster.nodesOn(instance.id)),
    ...(logicalId === undefined ? [] : cluster.nodesAt(logicalId)),
  ];
  const names = [logicalId, instance?.id, ...nodes.map(({ id }) => id)].filter((name) => name !== undefined);
  return notes.about(names, { silent: describeSilence(cluster, machine) });
}

/**
 * Says briefly that a machine doesn't answer, without the advice that the controller's full message about it has.
 * Returns `undefined` if the machine answers.
 */
function describeSilence(cluster: Cluster, { group, logicalId, instance }: ShownMachine): string | undefined {
  if (instance === undefined) return undefined;
  const health = group && cluster.healthOf({ group, instance, logicalId });
  if (health?.kind === 'unknown') return health.summary;
  // The machine's answer to the health probe is checked even if the Swarm lists the machine as healthy. The controller
  // also reports a healthy machine that doesn't answer, if a service's disk is attached to that machine.
  const answer = findAnswer(cluster, instance);
  return health?.kind !== 'broken' && answer?.kind === 'silent'
    ? unansweredHealth(instance, answer).summary
    : undefined;
}

function noteFallbackType(group: Group | undefined, instance: InstanceSeen | undefined): readonly PlanNote[] {
  const type = group && instance && fallbackTypeOf({ group, instance });
  if (group === undefined || type === undefined) return [];
  const usualType = group.spec.instanceType;
  const price = monthlyPrice(type);
  const cost = price === undefined ? '' : ` (about ${formatDollars(price)} a month)`;
  return [
    {
      kind: 'waiting',
      text: `fallback type ${type}${cost}, because EC2 had no ${usualType}; the next AMI update tries ${usualType} again`,
    },
  ];
}

function notePendingOrder(order: MachineOrder | undefined): readonly PlanNote[] {
  if (order === undefined) return [];
  const what = order.what === 'replace' ? 'waiting to be replaced' : 'kept drained';
  return [{ kind: 'waiting', text: `${what}, ordered by ${order.by}: ${order.reason}` }];
}

function toNodeSeen({ id, role, state, availability, tasks, raft }: SwarmNode): NodeSeen {
  const reachable = raft === undefined ? undefined : raft.reachability === 'reachable';
  return { id, role, state, availability, tasks, leader: raft?.leader === true, reachable };
}

function zoneOf({ cluster }: ClusterSituation, logicalId: string | undefined): string | undefined {
  if (logicalId === undefined) return undefined;
  return cluster.observation.interfaces.find((networkInterface) => networkInterface.logicalId === logicalId)?.zone;
}

interface ConditionWithNote {
  readonly condition: MachineOverview['condition'];
  readonly note?: PlanNote;
}

function judgeCondition(
  { cluster, asked }: ClusterSituation,
  group: Group | undefined,
  logicalId: string | undefined,
  instance: InstanceSeen | undefined,
): ConditionWithNote {
  if (instance === undefined) return { condition: 'missing' };
  if (ENDING_STATES.has(instance.state)) return { condition: 'leaving' };
  if (instance.state === 'stopped') return { condition: 'unhealthy' };
  if (isBeingRemoved(cluster, instance)) {
    return { condition: 'leaving', note: { kind: 'waiting', text: 'being replaced or removed' } };
  }
  if (group === undefined) return { condition: 'unknown' };
  if (isInService(cluster, { group, logicalId, instance })) return judgeMachineInService(cluster, instance);
  if (instance.state === 'pending') return { condition: 'starting' };
  if (!asked) return { condition: 'unknown' };
  if (group.spec.flavor === 'swarm-worker' && cluster.swarm.kind !== 'quorum') return { condition: 'unknown' };
  return judgeByHealth(cluster, instance, cluster.healthOf({ group, instance, logicalId }));
}

const ENDING_STATES: ReadonlySet<InstanceState> = new Set(['shutting-down', 'stopping', 'terminated']);

/**
 * Chooses the condition and the note for a machine that works in the Swarm. Such a machine may still fail to start
 * tasks, or fail to answer the controller.
 */
function judgeMachineInService(cluster: Cluster, instance: InstanceSeen): ConditionWithNote {
  const fault = listStartFaults(cluster).find(({ instanceId }) => instanceId === instance.id);
  if (fault === undefined) return { condition: 'healthy', ...noteIfUnreachable(cluster, instance) };
  return { condition: isStartFaultProven(fault) ? 'unhealthy' : 'healthy', note: { kind: 'held', text: fault.reason } };
}

function judgeByHealth(cluster: Cluster, instance: InstanceSeen, health: Health): ConditionWithNote {
  switch (health.kind) {
    case 'healthy':
      return { condition: 'healthy' };
    case 'starting': {
      const awaitsLeader =
        health.awaits.kind === 'leaderElected' || cluster.nodesOn(instance.id).some(isUnknownToLeader);
      const condition = awaitsLeader ? 'unknown' : 'starting';
      return {
        condition,
        note: { kind: 'waiting', text: `waiting for ${describeWaitReason(health.awaits, 'this machine')}` },
      };
    }
    case 'blank':
      return { condition: 'starting', note: { kind: 'waiting', text: 'waiting to join the Swarm' } };
    case 'notAsked':
      return { condition: 'unknown' };
    case 'unknown': {
      const { reason: text, summary } = health;
      return { condition: 'unknown', note: { kind: 'held', text, ...(summary && { summary }) } };
    }
    case 'broken':
      return { condition: 'unhealthy', note: { kind: 'held', text: health.reason } };
    case 'demoted':
      return { condition: 'unhealthy', note: { kind: 'held', text: 'its node is a worker, but should be a manager' } };
    case 'held': {
      // A machine whose repair waits for a quorum is `unknown` and not `unhealthy`, because without a quorum the Swarm
      // can't tell whether a running Docker Engine works.
      const condition = health.rule === 'no-quorum' ? 'unknown' : 'unhealthy';
      return { condition, note: { kind: 'held', text: health.reason } };
    }
  }
}

/** Adds a note to a healthy machine that does not answer. Its services run, but the controller couldn't repair it. */
function noteIfUnreachable(cluster: Cluster, instance: InstanceSeen): Pick<ConditionWithNote, 'note'> {
  const answer = findAnswer(cluster, instance);
  if (answer?.kind !== 'silent' || cluster.now - instance.launchedAt < LIMITS.boot) return {};
  return { note: { kind: 'waiting', text: `works, but the controller can't reach it: ${answer.reason}` } };
}
