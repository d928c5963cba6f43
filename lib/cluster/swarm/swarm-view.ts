import { compareText } from '../../base/text/text-order.ts';
import { hasSwarm } from '../../spec/groups/groups.ts';
import type { Cluster } from '../cluster.ts';
import type { MachineProbe, SwarmNode } from '../seen/observation.ts';
import type { ServicesSeen } from '../seen/services-seen.ts';
import { filterUnreadable } from '../unreadable.ts';
import { findMachineOfNode, isMemberOf } from './node-owner.ts';
import { findAgreeingWitnesses, isQuorumProven, leaderOf, type QuorumWitness, toQuorumWitness } from './quorum.ts';

export type SwarmView =
  /** The state of the Swarm is unknown, because the controller has asked no machine in this round. */
  | { readonly kind: 'notAsked' }
  /** No machine that answered is in a Swarm. Machines that did not answer may be. */
  | { readonly kind: 'none' }
  /** Machines of the cluster are in different Swarms. The controller changes nothing. */
  | { readonly kind: 'split'; readonly clusterIds: readonly string[] }
  /**
   * A Swarm exists, but no known majority of its managers agrees on a leader. `Cluster.quorum` says if the quorum is
   * lost.
   */
  | { readonly kind: 'noQuorum'; readonly clusterId: string; readonly reason: string }
  | QuorumView;

export interface QuorumView {
  readonly kind: 'quorum';
  readonly clusterId: string;
  readonly nodes: readonly SwarmNode[];
  /** By node ID: the ID of the instance that the node is or was on. */
  readonly machines: ReadonlyMap<string, string>;
  /** The leader's node. It is `undefined` only in a cluster without a Swarm. */
  readonly leader: SwarmNode | undefined;
  /**
   * All members of the Raft group as the Swarm lists them, even those that have no machine or aren't in `swarm.yaml`.
   */
  readonly voters: readonly SwarmNode[];
  /** The instance ID of the manager that gets commands: the leader, or else another manager that has answered. */
  readonly via: string;
  /** The managers that answered and agree on the leader, the leader first. */
  readonly agreeingManagers: readonly { readonly instanceId: string; readonly nodeId: string }[];
  /** Addresses of healthy managers for new nodes to join, the leader's first. */
  readonly joinAddresses: readonly string[];
  /**
   * The services whose labels ask for a URL, or let the controller move their tasks. `undefined` if no manager could
   * list the services.
   */
  readonly services: ServicesSeen | undefined;
}

const NO_SERVICES: ServicesSeen = { quietFor: 0, updating: 0, services: [] };

/**
 * Stands in for the Swarm's state in a cluster that declares no managers, and so has no Swarm. It counts as having a
 * quorum, so that no action waits for one.
 */
const WITHOUT_SWARM: QuorumView = {
  kind: 'quorum',
  clusterId: '',
  nodes: [],
  machines: new Map(),
  leader: undefined,
  voters: [],
  via: '',
  agreeingManagers: [],
  joinAddresses: [],
  services: NO_SERVICES,
};

/** Combines the managers' answers into one view of the Swarm. What other machines say about the Swarm is ignored. */
export function buildSwarmView(cluster: Cluster): SwarmView {
  if (!hasSwarm(cluster.committed.spec)) return WITHOUT_SWARM;
  if (cluster.observation.probes === undefined) return { kind: 'notAsked' };
  const answers = cluster.trustedAnswers;

  const clusterIds = [...new Set(answers.flatMap(listReportedClusterId))].sort(compareText);
  const [clusterId, ...others] = clusterIds;
  if (clusterId === undefined) return buildViewWithoutClusterId(cluster);
  if (others.length > 0) return { kind: 'split', clusterIds };

  const witnesses = answers.flatMap(toQuorumWitness);
  if (witnesses.length === 0) return { kind: 'noQuorum', clusterId, reason: 'no manager can list the nodes' };

  const { election, shortfall } = chooseNewestProvenList(witnesses);
  if (election === undefined) return { kind: 'noQuorum', clusterId, reason: shortfall };
  return buildQuorumView(election, mapNodesToMachines(cluster, election.witness.nodes));
}

/**
 * Chooses the manager with the newest complete list of nodes, among those that prove a quorum.
 * If there is no such manager, `shortfall` says why.
 */
function chooseNewestProvenList(witnesses: readonly QuorumWitness[]): {
  readonly election: Election | undefined;
  readonly shortfall: string;
} {
  let election: Election | undefined;
  let newestVersion = -Infinity;
  let shortfall = 'no manager sees a leader';
  for (const witness of witnesses) {
    const leader = leaderOf(witness);
    if (leader === undefined) continue;
    const agreeing = findAgreeingWitnesses(witness, witnesses);
    const version = witness.nodes.reduce((highest, node) => Math.max(highest, node.version), 0);
    if (!isQuorumProven(witness, witnesses)) {
      shortfall = `only ${agreeing.length} of ${witness.voters.length} managers agree on a leader`;
    } else if (!witness.complete) {
      shortfall = 'the list of nodes is incomplete';
    } else if (version > newestVersion) {
      newestVersion = version;
      election = { witness, leader, agreeing };
    }
  }
  return { election, shortfall };
}

/**
 * Decides between "no Swarm" and "no quorum" when no manager reports a Swarm's ID. A manager that has lost its leader
 * no longer knows that ID, but its engine is still active in the Swarm.
 */
function buildViewWithoutClusterId({ records, trustedAnswers }: Cluster): SwarmView {
  const clusterId = records.genesis?.clusterId;
  const isActive = trustedAnswers.some(({ engine }) => engine.state === 'up' && engine.localState === 'active');
  if (clusterId === undefined || !isActive) return { kind: 'none' };
  return { kind: 'noQuorum', clusterId, reason: 'no manager sees a leader' };
}

/** True if no Swarm is on record and no answering manager has Raft state. Managers that don't answer may have some. */
export function isBeforeTheSwarm({ records, trustedAnswers }: Cluster): boolean {
  if (records.genesis?.clusterId !== undefined || filterUnreadable(records, 'genesis').length > 0) return false;
  return trustedAnswers.every(({ raftState }) => raftState === 'none');
}

/**
 * The lists of nodes from all managers that report a leader. Without a quorum, such a list can warn but proves nothing.
 */
export function reportedNodeLists({ trustedAnswers }: Cluster): readonly (readonly SwarmNode[])[] {
  return trustedAnswers
    .flatMap(toQuorumWitness)
    .map(({ nodes }) => nodes)
    .filter((nodes) => nodes.some((node) => node.raft?.leader === true));
}

/** The manager whose list of nodes is used, and the managers that agree with it on the leader. */
interface Election {
  readonly witness: QuorumWitness;
  readonly leader: SwarmNode;
  readonly agreeing: readonly QuorumWitness[];
}

function mapNodesToMachines(cluster: Cluster, nodes: readonly SwarmNode[]): QuorumView['machines'] {
  return new Map(
    nodes.flatMap((node): [string, string][] => {
      const machine = findMachineOfNode(cluster, node);
      return machine === undefined ? [] : [[node.id, machine]];
    }),
  );
}

function buildQuorumView({ witness, leader, agreeing }: Election, machines: QuorumView['machines']): QuorumView {
  const { voters } = witness;
  const onLeader = agreeing.find((other) => other.nodeId === leader.id);
  const healthy = agreeing.filter((other) => {
    const node = voters.find((voter) => voter.id === other.nodeId);
    return node !== undefined && isHealthyVoter(node);
  });
  const ordered = [...healthy].sort((a, b) => Number(b.nodeId === leader.id) - Number(a.nodeId === leader.id));
  return {
    kind: 'quorum',
    clusterId: witness.clusterId,
    nodes: [...withTaskCounts(witness, onLeader)].sort((a, b) => compareText(a.id, b.id)),
    machines,
    leader,
    voters,
    via: (onLeader ?? witness).instanceId,
    agreeingManagers: ordered.map(({ instanceId, nodeId }) => ({ instanceId, nodeId })),
    joinAddresses: ordered.map((other) => other.address),
    services: pickFirstServiceList(onLeader === undefined ? agreeing : [onLeader, ...agreeing]),
  };
}

/**
 * Returns the list of services from the first of these managers that could list them, with the services sorted by ID.
 */
function pickFirstServiceList([manager, ...others]: readonly QuorumWitness[]): QuorumView['services'] {
  if (manager === undefined) return undefined;
  if (manager.services === 'unknown') return pickFirstServiceList(others);
  // If a manager's report has no list of services, no service has a label for moving its tasks. Such a report says
  // nothing about the services' URLs, so it counts as truncated (`isCut`).
  const { services, ...all } = manager.services ?? { ...NO_SERVICES, isCut: true };
  return { ...all, services: [...services].sort((a, b) => compareText(a.id, b.id)) };
}

/**
 * Returns the nodes that one manager (`witness`) has listed, each with its number of tasks. The numbers come from the
 * leader's list, because only the leader counts tasks.
 */
function withTaskCounts(witness: QuorumWitness, leader: QuorumWitness | undefined): readonly SwarmNode[] {
  if (leader === undefined || leader === witness) return witness.nodes;
  const taskCounts = new Map(leader.nodes.map(({ id, tasks, stopGrace }) => [id, { tasks, stopGrace }]));
  return witness.nodes.map((node) => (node.tasks === undefined ? { ...node, ...taskCounts.get(node.id) } : node));
}

/**
 * Returns the ID of the Swarm that a machine is in as a list of one, or an empty list outside a Swarm. An engine in the
 * state `error` may still report an ID.
 */
function listReportedClusterId(probe: MachineProbe): string[] {
  if (probe.engine.state !== 'up' || probe.engine.clusterId === undefined) return [];
  return [probe.engine.clusterId];
}

/** True if a node is a working manager that can vote: the Swarm lists it as ready, and Raft lists it as reachable. */
export function isHealthyVoter(node: SwarmNode): boolean {
  return node.state === 'ready' && node.raft?.reachability === 'reachable';
}

/**
 * True if a new leader has not heard from the node yet. The leader lists such a node as unknown, and as down after
 * about 42 s (measured). Until then, the list says nothing about the machine.
 */
export function isUnknownToLeader(node: SwarmNode): boolean {
  return node.state === 'unknown';
}

export function computeMajority(voters: number): number {
  return Math.floor(voters / 2) + 1;
}

/** True if the node may run tasks that a drain would move. */
export function mayRunTasks(node: SwarmNode): boolean {
  return node.state === 'ready' || isUnknownToLeader(node);
}

/** True if Swarm places new tasks on the node. */
export function takesTasks({ state, availability }: SwarmNode): boolean {
  return state === 'ready' && availability === 'active';
}

/** True if the controller has paused the node to drain it. */
export function isPausedByUs({ availability, drainedByUs }: SwarmNode): boolean {
  return availability === 'pause' && drainedByUs;
}

/** True if the Swarm's leader is the manager with this fixed IP address (logical ID). */
export function leadsAt({ leader }: QuorumView, logicalId: string): boolean {
  return leader !== undefined && isMemberOf(leader, logicalId);
}
