/**
 * Delays the elections that the controller causes by choice while tasks are starting, because Docker never sends
 * requests to a task whose start an election has interrupted.
 * Why: docs/decisions/0111-an-unregistered-server-restarts.md
 */

import { MINUTE, type Milliseconds } from '../../../base/time.ts';
import { type Cluster, type ClusterWithQuorum, hasQuorum } from '../../../cluster/cluster.ts';
import { volumesAt } from '../../../cluster/disks/homes-in-use.ts';
import { isLive } from '../../../cluster/groups/groups.ts';
import { hasTimeBeforeHandOver, isRefreshedAutomatically } from '../../../cluster/groups/refresh-window.ts';
import { isReplacementDue } from '../../../cluster/groups/replacement.ts';
import { findStartingServices, isNeededByStoppedService } from '../../../cluster/impact/starting-services.ts';
import { isWaitForWork, pausesSharedServices } from '../../../cluster/jobs/running-work.ts';
import { LIMITS } from '../../../cluster/limits.ts';
import type { InstanceSeen, SwarmNode } from '../../../cluster/seen/observation.ts';
import { hasProvenFault } from '../../../cluster/starts/faults.ts';
import { hasFailedAmi } from '../../../cluster/trials/failed-amis.ts';
import { until, type WaitReason } from '../../../cluster/waits/wait-kinds.ts';
import type { Action, ActionKind, Plan } from '../action.ts';
import { stopsAnyOf } from '../impact/disruptions.ts';
import { createWait, withWaits } from '../waits.ts';
import { withoutDrains } from '../without-drains.ts';

/** One timer counts for all services, because services that crash could otherwise take turns forever. */
const TIMER = until('tasksStarted');
/** The status names only this many starting services, because it must stay small. */
const MAX_NAMED_SERVICES = 5;
/** This long before EC2 stops a machine, the machine's replacement needs the remaining time for its drain. */
const BEFORE_SCHEDULED_EVENT = 30 * MINUTE;
/** These actions start tasks that the Swarm can't list yet. */
const STARTS_TASKS: readonly ActionKind[] = ['activateNodes', 'drainNodes', 'moveServices'];

interface Leader {
  readonly node: SwarmNode;
  readonly instance: InstanceSeen;
}

/** Takes the actions that would end the leader's term out of the plan, until no task starts or the time is up. */
export function delayElections(cluster: Cluster, plan: Plan): Plan {
  const leader = findLeader(cluster);
  if (!hasQuorum(cluster) || leader === undefined) return keepTimer(cluster, plan);
  if (!plan.actions.some((action) => causesElection(leader, action))) return keepTimer(cluster, plan);
  const limit = chooseTimeLimit(cluster, leader);
  if (limit === 0) return plan;

  const name = nameOf(leader.instance);
  const timer = createWait(cluster, TIMER, name);
  // The timer stays after its limit, because it would otherwise start again if the action fails.
  if (cluster.now - timer.since >= limit) return { ...plan, waiting: withWaits(plan, [timer]) };

  const asking = withImpactQuestion(cluster, plan, leader);
  // The controller answers the question and plans again before it acts.
  if (cluster.observation.impact === undefined) return asking;
  const actions = withoutDrains(plan.actions, new Map([[leader.node.id, leader.instance.id]])).filter(
    (action) => !causesElection(leader, action),
  );
  const reasons = listReasonsToWait(cluster, plan, name);
  if (reasons.length === 0 && !actions.some(({ kind }) => STARTS_TASKS.includes(kind))) return asking;
  const waits = reasons.map((reason) => createWait(cluster, reason, name));
  return { ...asking, actions, waiting: withWaits(plan, [timer, ...waits]) };
}

export function isWaitBeforeElection({ kind }: { readonly kind?: string | undefined }): boolean {
  return kind === TIMER.kind || kind === 'serviceStarted';
}

function findLeader(cluster: Cluster): Leader | undefined {
  const node = hasQuorum(cluster) ? cluster.swarm.leader : undefined;
  const instance = node && cluster.instanceOfNode(node.id);
  return node && instance && { node, instance };
}

function nameOf({ id, logicalId = id }: InstanceSeen): string {
  return logicalId;
}

function causesElection({ node, instance }: Leader, action: Action): boolean {
  // A cluster's only manager can't hand over, so it waits before the checks with which its replacement begins.
  if (action.kind === 'prepareOutage') return action.outage.instanceId === instance.id;
  return stopsAnyOf(action, [node.id, instance.id]);
}

/** Returns 0 if waiting would do more harm than the election. */
function chooseTimeLimit(cluster: ClusterWithQuorum, { node, instance }: Leader): Milliseconds {
  // On a single machine, no task outlives the leader.
  if (cluster.swarm.nodes.length === 1) return 0;
  // The time for the only manager's outage counts from its checks, so waiting after them would cause a false alarm.
  if (cluster.records.outage?.instanceId === instance.id) return 0;
  const manager = cluster.allManagers.find(({ machine }) => machine?.instance.id === instance.id);
  const health = manager?.health ?? cluster.workerHealth(instance);
  if (health.kind !== 'healthy' || hasFailedAmi(cluster, instance)) return 0;
  const isDeclared = cluster.machines.some((machine) => machine.instance.id === instance.id);
  if (!isDeclared && isDeploymentEnding(cluster)) return 0;
  const stopsAt = cluster.observation.statusChecks?.get(instance.id)?.scheduledEvent?.at ?? Infinity;
  if (stopsAt - cluster.now < BEFORE_SCHEDULED_EVENT) return 0;
  if (hasDrainStoppedService(cluster, { node, instance })) return 0;
  // A refresh pauses shared services only inside the window, so a longer wait would postpone the machine by a week.
  const needsWindow = pausesSharedServices(cluster, instance) && isRefreshedAutomatically(cluster, instance);
  if (needsWindow && !hasTimeBeforeHandOver(cluster, instance)) return 0;
  return hasProvenFault(cluster, instance.id) ? LIMITS.startsBeforeRepair : LIMITS.startsBeforeElection;
}

/** A service that needs the leader's machine is down from the drain on, and the starting tasks may be waiting for it. */
function hasDrainStoppedService(cluster: ClusterWithQuorum, { node, instance }: Leader): boolean {
  if (node.availability !== 'drain') return false;
  return volumesAt(cluster.records, instance.logicalId).length > 0 || isNeededByStoppedService(cluster, node.id);
}

/** `cdk deploy` waits for the removal of machines in one Lambda invocation, and fails if that takes 14 minutes. */
function isDeploymentEnding({ now, committed }: Cluster): boolean {
  const age = now - committed.committedAt;
  return age >= 9 * MINUTE && age < 15 * MINUTE;
}

function withImpactQuestion({ observation }: Cluster, plan: Plan, { instance }: Leader): Plan {
  if (observation.impact?.machines.has(instance.id) === true) return plan;
  const { instanceIds = [], replacedIds = [] } = plan.askAboutImpact ?? {};
  return { ...plan, askAboutImpact: { instanceIds: [...new Set([...instanceIds, instance.id])].sort(), replacedIds } };
}

function listReasonsToWait(cluster: ClusterWithQuorum, plan: Plan, name: string): readonly WaitReason[] {
  const workloads = cluster.observation.impact?.workloads;
  if (workloads === undefined) {
    // The impact check lets an action pass without the list of services only after it has waited for that list itself.
    const hasWaited = plan.waiting.some(({ kind, subject }) => kind === 'impactKnown' && subject === name);
    return hasWaited ? [] : [until('servicesListed')];
  }
  const services = findStartingServices(cluster, workloads).slice(0, MAX_NAMED_SERVICES);
  return services.map((service) => until('serviceStarted', service));
}

/**
 * Keeps the timer while something else delays the election. Otherwise each run of a cron job would start the timer
 * again, and a service that keeps crashing would hold the rollout forever.
 */
function keepTimer(cluster: Cluster, plan: Plan): Plan {
  const timer = cluster.lastWaits?.find(({ kind }) => kind === TIMER.kind);
  if (timer === undefined) return plan;
  const awaitsWork = plan.waiting.some((wait) => isWaitForWork(wait) && wait.subject === timer.subject);
  if (!awaitsWork && cluster.now - timer.since >= 2 * LIMITS.startsBeforeElection) return plan;
  // If another machine was replaced first, the tasks on its successor need the whole time.
  if (cluster.atLogicalIds.some(({ instance }) => instance.launchedAt > timer.since)) return plan;
  const instance = cluster.instances.find((candidate) => isLive(candidate) && nameOf(candidate) === timer.subject);
  if (instance === undefined || !mustStepDown(cluster, instance)) return plan;
  return { ...plan, waiting: withWaits(plan, [timer]) };
}

function mustStepDown(cluster: Cluster, instance: InstanceSeen): boolean {
  const leader = findLeader(cluster);
  if (leader !== undefined && leader.instance.id !== instance.id) return false;
  // A leader that is no declared manager is about to be removed, or is a worker that a person has promoted.
  const machine = cluster.managers.find((manager) => manager.machine?.instance.id === instance.id)?.machine;
  return machine === undefined || isReplacementDue(cluster, machine) || hasProvenFault(cluster, instance.id);
}
