import { compareText } from '../../base/text/text-order.ts';
import type { MachineProbe, SwarmNode } from '../seen/observation.ts';

/** A manager whose engine is active in the Swarm. */
export interface QuorumWitness {
  readonly instanceId: string;
  readonly nodeId: string;
  readonly address: string;
  readonly clusterId: string;
  readonly nodes: readonly SwarmNode[];
  /** The members of the Raft group, sorted by id. */
  readonly voters: readonly SwarmNode[];
  /** False: the list was too long, and only its first nodes are here. They include all managers. */
  readonly complete: boolean;
  readonly services: MachineProbe['services'];
  /** True if the Swarm committed a write of this manager just before it listed the nodes. */
  readonly hasCommitted: boolean;
}

export function witnessOf(probe: MachineProbe): QuorumWitness[] {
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

/** The voters among the witnesses that name the same leader as this one. */
export function agreeingWith(witness: QuorumWitness, witnesses: readonly QuorumWitness[]): readonly QuorumWitness[] {
  const leader = leaderOf(witness);
  if (leader === undefined) return [];
  return witnesses.filter(
    (other) => witness.voters.some(({ id }) => id === other.nodeId) && leaderOf(other)?.id === leader.id,
  );
}

/**
 * True if the witness's list comes from a leader with a majority. A list alone proves nothing, because a leader without
 * followers still answers reads for 17 s. A committed write proves it, whoever voted.
 */
export function isProven(witness: QuorumWitness, witnesses: readonly QuorumWitness[]): boolean {
  const agreeing = agreeingWith(witness, witnesses);
  return (witness.hasCommitted && agreeing.includes(witness)) || agreeing.length * 2 > witness.voters.length;
}

/**
 * The manager that should prove the quorum with a write. Prefers the leader.
 * @returns `undefined` if the witnesses are a majority themselves, or if no write can succeed
 */
export function chooseProver(probes: readonly MachineProbe[]): string | undefined {
  const witnesses = probes.flatMap(witnessOf).sort((a, b) => compareText(a.instanceId, b.instanceId));
  if (witnesses.some((witness) => isProven(witness, witnesses))) return undefined;
  const able = witnesses.filter((witness) => leaderOf(witness) !== undefined && isMajorityReachable(witness));
  return (able.find((witness) => leaderOf(witness)?.id === witness.nodeId) ?? able[0])?.instanceId;
}

function isMajorityReachable({ voters }: QuorumWitness): boolean {
  return voters.filter(({ raft }) => raft?.reachability === 'reachable').length * 2 > voters.length;
}
