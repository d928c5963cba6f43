import { compareText } from '../../base/text/text-order.ts';
import type { MachineProbe, SwarmNode } from '../seen/observation.ts';

/** A manager whose Docker engine is active in the Swarm, with the list of nodes that it has reported. */
export interface QuorumWitness {
  readonly instanceId: string;
  readonly nodeId: string;
  readonly address: string;
  readonly clusterId: string;
  readonly nodes: readonly SwarmNode[];
  /** The members of the Raft group, sorted by id. */
  readonly voters: readonly SwarmNode[];
  /**
   * False if the list of nodes was too long, so that `nodes` has only its beginning. All managers are always included.
   */
  readonly complete: boolean;
  readonly services: MachineProbe['services'];
  /**
   * True if this manager changed something in the Swarm successfully just before it listed the nodes. That proves a
   * quorum, because Raft commits a write only with a majority.
   */
  readonly hasCommitted: boolean;
}

export function toQuorumWitness(probe: MachineProbe): QuorumWitness[] {
  const { engine, nodes, instanceId, services, nodesComplete: complete, hasCommitted = false } = probe;
  if (engine.state !== 'up' || engine.localState !== 'active' || !engine.controlAvailable) return [];
  const { nodeId, nodeAddress: address, clusterId } = engine;
  if (nodeId === undefined || address === undefined || clusterId === undefined || nodes === undefined) return [];
  const voters = nodes.filter((node) => node.raft !== undefined).sort((a, b) => compareText(a.id, b.id));
  return [{ instanceId, nodeId, address, clusterId, nodes, voters, complete, services, hasCommitted }];
}

export function leaderOf({ voters }: QuorumWitness): SwarmNode | undefined {
  return voters.find((node) => node.raft?.leader === true);
}

/**
 * Finds the managers that agree with one manager (`witness`) on who leads the Swarm. Only managers that it lists as
 * members of the Raft group count.
 */
export function findAgreeingWitnesses(
  witness: QuorumWitness,
  witnesses: readonly QuorumWitness[],
): readonly QuorumWitness[] {
  const leader = leaderOf(witness);
  if (leader === undefined) return [];
  return witnesses.filter(
    (other) => witness.voters.some(({ id }) => id === other.nodeId) && leaderOf(other)?.id === leader.id,
  );
}

/**
 * True if a manager's list of nodes comes from a leader with a majority. A list alone proves nothing, because a leader
 * without followers still answers reads for 17 s. A committed write is proof, whichever managers voted for it.
 */
export function isQuorumProven(witness: QuorumWitness, witnesses: readonly QuorumWitness[]): boolean {
  const agreeing = findAgreeingWitnesses(witness, witnesses);
  return (witness.hasCommitted && agreeing.includes(witness)) || agreeing.length * 2 > witness.voters.length;
}

/**
 * Chooses the manager that should prove the quorum with a write, preferably the leader.
 * @returns `undefined` if the managers that answered are a majority already, or if no write can succeed
 */
export function chooseQuorumProver(probes: readonly MachineProbe[]): string | undefined {
  const witnesses = probes.flatMap(toQuorumWitness).sort((a, b) => compareText(a.instanceId, b.instanceId));
  if (witnesses.some((witness) => isQuorumProven(witness, witnesses))) return undefined;
  const candidates = witnesses.filter((witness) => leaderOf(witness) !== undefined && isMajorityReachable(witness));
  return (candidates.find((witness) => leaderOf(witness)?.id === witness.nodeId) ?? candidates[0])?.instanceId;
}

function isMajorityReachable({ voters }: QuorumWitness): boolean {
  return voters.filter(({ raft }) => raft?.reachability === 'reachable').length * 2 > voters.length;
}
