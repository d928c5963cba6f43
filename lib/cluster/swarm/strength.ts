import type { Cluster, ClusterWithQuorum } from '../cluster.ts';
import { isLive } from '../groups/groups.ts';
import type { InstanceSeen, SwarmNode } from '../seen/observation.ts';
import { isMemberOf } from './node-owner.ts';
import { computeMajority, isHealthyVoter, mayRunTasks, type QuorumView } from './swarm-view.ts';

/** Counts the voters, and how many more may fail before the quorum is lost. The margin is negative without a quorum. */
export function measureQuorumStrength(cluster: Cluster, view: QuorumView) {
  const { voters } = view;
  // Counts the managers that can vote. A manager whose node is still `unknown` to a new leader counts too, as long as
  // Raft lists it as reachable.
  const working = voters.filter(
    (node) => node.raft?.reachability === 'reachable' && mayRunTasks(node) && !isAway(cluster, view, node),
  ).length;
  return { working, voters: voters.length, margin: working - computeMajority(voters.length) };
}

/** Finds the members of the Raft group that don't work, whether or not `swarm.yaml` declares them. */
export function findFailedVoters(cluster: ClusterWithQuorum): readonly SwarmNode[] {
  const { swarm } = cluster;
  return swarm.voters.filter((node) => !isHealthyVoter(node) || isAway(cluster, swarm, node));
}

/**
 * True if a manager's machine is gone or its Docker has stopped. The leader lists it as reachable for some more
 * seconds.
 */
function isAway(cluster: Cluster, view: QuorumView, node: SwarmNode): boolean {
  const machine = findVoterMachine(cluster, view, node);
  if (machine === 'unknown') return false;
  if (machine === undefined || !isLive(machine)) return true;
  // Only a real manager's report that its Docker has stopped is believed. A worker that somebody has promoted could
  // lie.
  const outcome = cluster.trustedManagers.has(machine.id) ? cluster.answerOf(machine.id) : undefined;
  return outcome?.kind === 'answered' && outcome.probe.engine.state === 'down' && !outcome.probe.isEngineLate;
}

/**
 * Finds the EC2 instance of a manager's Swarm node. Returns `undefined` if the manager's fixed IP address has no live
 * instance, and `unknown` if the node can't be matched with any machine of the cluster.
 */
function findVoterMachine(cluster: Cluster, view: QuorumView, node: SwarmNode): InstanceSeen | undefined | 'unknown' {
  const logicalId = [...cluster.managerIds.all].find((id) => isMemberOf(node, id));
  if (logicalId !== undefined)
    return cluster.instances.find((instance) => instance.logicalId === logicalId && isLive(instance));
  const instanceId = view.machines.get(node.id);
  if (instanceId === undefined) return 'unknown';
  return cluster.instancesById.get(instanceId) ?? 'unknown';
}
