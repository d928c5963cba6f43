import type { Milliseconds } from '../../../base/time.ts';
import type { ClusterWithQuorum } from '../../../cluster/cluster.ts';
import { surveyLocalData } from '../../../cluster/disks/local-data.ts';
import { countInService } from '../../../cluster/groups/in-service.ts';
import { LIMITS } from '../../../cluster/limits.ts';
import type { Machine } from '../../../cluster/machine.ts';
import { certainlyMeetsConstraints, describeMachineFacts } from '../../../cluster/placement/constraints.ts';
import type { SwarmNode } from '../../../cluster/seen/observation.ts';
import type { SwarmService } from '../../../cluster/seen/services-seen.ts';
import { takesTasks } from '../../../cluster/swarm/swarm-view.ts';
import { machineCount } from '../../../spec/groups/groups.ts';
import type { Draft } from '../draft.ts';

/** A machine that takes tasks. */
interface Place {
  readonly machine: Machine;
  readonly node: SwarmNode;
  /** How long ago the machine first was healthy. */
  readonly age: Milliseconds;
}

/**
 * Restarts services with the label `everswarm.rebalance=true` after a machine joined, because Swarm leaves their tasks
 * where they are. One service at a time, only while the whole cluster is healthy and no service changes.
 *
 * Only a machine that is newer than the last change of a service is a reason to restart it. So a restart that does not
 * help is not repeated (Safety 16).
 */
export function rebalance(cluster: ClusterWithQuorum, draft: Draft): void {
  const { services, via } = cluster.swarm;
  if (services === undefined || services.updating > 0 || services.quietFor < LIMITS.quiet) return;
  if (!draft.isIdle || draft.isHeld('rollout')) return;
  if (!cluster.groups.every((group) => countInService(cluster, group) === machineCount(group.spec))) return;
  const places = listPlaces(cluster, new Set(draft.loads?.spare.map(({ group }) => group)));
  if (places.some(({ age }) => age < LIMITS.quiet)) return;
  // Don't move a service that has local Docker volumes, because its tasks would leave their data behind. While the list
  // of local volumes is incomplete, no service is moved.
  const { volumes, isComplete } = surveyLocalData(cluster);
  const mayMove = ({ name }: SwarmService) => isComplete && !volumes.some((volume) => volume.services.includes(name));
  const crowded = services.services.find((service) => mayMove(service) && isCrowded(service, places));
  if (crowded === undefined) return;
  const { id, name } = crowded;
  draft.act({
    kind: 'moveServices',
    nodeIds: [],
    services: [{ id, name }],
    via,
    reason: 'a new machine has fewer tasks than the others',
  });
}

/**
 * Lists the machines that take tasks.
 * @param shrinking the groups to leave out, because their newest machines are about to be removed
 */
function listPlaces(cluster: ClusterWithQuorum, shrinking: ReadonlySet<string>): readonly Place[] {
  return cluster.machines.flatMap((machine) => {
    if (shrinking.has(machine.group.name)) return [];
    const { id, launchedAt } = machine.instance;
    const node = cluster.nodesOf(machine).find(takesTasks);
    const joinedAt = cluster.newestLaunches.get(id)?.confirmedAt ?? launchedAt;
    return node === undefined ? [] : [{ machine, node, age: cluster.now - joinedAt }];
  });
}

/**
 * True if a new machine has at least two tasks fewer than the fullest machine with tasks of the service. For a service with
 * one replica, the tasks of all services count.
 */
function isCrowded(service: SwarmService, places: readonly Place[]): boolean {
  const { spreads, isMovable, update, replicas, tasks, changedFor, constraints } = service;
  const running = tasks.reduce((sum, { isRunning, count }) => sum + (isRunning ? count : 0), 0);
  if (!spreads || !isMovable || update === 'paused' || running !== replicas) return false;
  const countServiceTasks = ({ node }: Place) =>
    tasks.reduce((sum, { nodeId, count }) => sum + (nodeId === node.id ? count : 0), 0);
  const tasksAt = (place: Place) => (replicas === 1 ? place.node.tasks : countServiceTasks(place));
  const most = Math.max(...places.filter((place) => countServiceTasks(place) > 0).map((place) => tasksAt(place) ?? 0));
  return places.some((place) => {
    const isNew = place.age < changedFor;
    return (
      isNew &&
      most - (tasksAt(place) ?? most) >= 2 &&
      certainlyMeetsConstraints(constraints, describeMachineFacts(place.machine, place.node))
    );
  });
}
