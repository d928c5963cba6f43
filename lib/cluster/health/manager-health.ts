import { SECOND } from '../../base/time.ts';
import type { Cluster } from '../cluster.ts';
import { slotOfLogicalId } from '../groups/groups.ts';
import { LIMITS } from '../limits.ts';
import type { InstanceSeen, MachineProbe, ProbeOutcome, SwarmNode } from '../seen/observation.ts';
import { judgeRestartingMachine } from '../starts/faults.ts';
import { findWorkingNodeAt, isMemberOf } from '../swarm/node-owner.ts';
import { isBeforeTheSwarm, isHealthyVoter, isUnknownToLeader } from '../swarm/swarm-view.ts';
import { until } from '../waits/wait-kinds.ts';
import {
  findAnswer,
  HEALTHY,
  type Health,
  judgeMachineBoot,
  judgeUnresponsiveEngine,
  judgeVolumeMount,
  NEVER_BOOTED,
} from './health.ts';
import { mayStillBoot, silentHealth, unansweredHealth } from './silence.ts';

export function judgeManagerHealth(cluster: Cluster, logicalId: string, instance: InstanceSeen): Health {
  const health = judgeRestartingMachine(cluster, instance) ?? judgeByAnswer(cluster, logicalId, instance);
  const fullVolumeAdvice = describeFullStateVolume(cluster, instance);
  if (fullVolumeAdvice === undefined || health.kind !== 'broken' || NEVER_BOOTED.has(health.symptom)) return health;
  // On a full EBS volume only a restart is tried: a new machine would get the same volume, and rejoining needs space
  // too.
  return {
    kind: 'broken',
    symptom: 'volume-full',
    reason: `${health.reason}, and ${fullVolumeAdvice}`,
    remedies: ['restart'],
  };
}

/**
 * Says that a manager's EBS volume is nearly full, and what to do. Returns `undefined` if it isn't known to be full.
 */
export function describeFullStateVolume(cluster: Cluster, { id }: InstanceSeen): string | undefined {
  const answer = cluster.answerOf(id);
  if (answer?.kind !== 'answered' || !answer.probe.volumeMounted) return undefined;
  const { freeBytes = Number.POSITIVE_INFINITY, fileSystem } = answer.probe;
  const remedy = `run \`everswarm machine prune ${id}\`, or declare a larger volume and deploy`;
  if (freeBytes < LIMITS.fullVolume) {
    return `/var/lib/docker has less than ${LIMITS.fullVolume / 2 ** 20} MiB free; ${remedy}`;
  }
  if (fileSystem === undefined || fileSystem.freeInodes >= LIMITS.fullVolumeInodes) return undefined;
  return `/var/lib/docker has fewer than ${LIMITS.fullVolumeInodes} free inodes; ${remedy}`;
}

type EngineUp = Extract<MachineProbe['engine'], { readonly state: 'up' }>;
type SilentAnswer = Extract<ProbeOutcome, { readonly kind: 'silent' }>;

interface ManagerMachine {
  readonly logicalId: string;
  readonly instance: InstanceSeen;
}

/** Checks a manager from the bottom up: its answer, its boot, its EBS volume, Docker, and its place in the Swarm. */
function judgeByAnswer(cluster: Cluster, logicalId: string, instance: InstanceSeen): Health {
  const manager = { logicalId, instance };
  const answer = findAnswer(cluster, instance);
  if (answer === undefined) return { kind: 'notAsked' };
  if (answer.kind === 'silent') return judgeSilentManager(cluster, manager, answer);

  const { probe } = answer;
  const startupProblem = judgeMachineBoot(probe, instance.id) ?? judgeVolumeMount(probe, instance);
  if (startupProblem !== undefined) return startupProblem;

  const { engine } = probe;
  if (engine.state === 'down') return judgeStoppedEngine(cluster, manager, probe);
  if (engine.localState !== 'active') return judgeInactiveEngine(instance, probe, engine);
  if (cluster.swarm.kind !== 'quorum') return judgeWithoutQuorum(cluster, probe);

  const node = cluster.swarm.nodes.find(({ id }) => id === engine.nodeId);
  if (node !== undefined) return judgeListedNode(instance, probe, node);
  const reason = `${instance.id} reports that it is node ${engine.nodeId ?? '?'}, which the Swarm does not list`;
  return { kind: 'broken', symptom: 'unknown-member', reason, remedies: ['rejoin'] };
}

/**
 * Judges a manager that doesn't answer the controller's health probe. A missing answer alone doesn't prove that the
 * manager is broken, so the other managers' list of nodes decides.
 */
function judgeSilentManager(cluster: Cluster, { logicalId, instance }: ManagerMachine, answer: SilentAnswer): Health {
  if (mayStillBoot(cluster, instance)) return { kind: 'starting', awaits: until('agentAnswered') };

  const allNodes = cluster.swarm.kind === 'quorum' ? cluster.swarm.nodes : [];
  const ownNodes = allNodes.filter((node) => isMemberOf(node, logicalId));
  if (ownNodes.some(isHealthyVoter)) {
    return silentHealth(`${instance.id} works in the Swarm but does not answer (${answer.reason})`);
  }
  if (ownNodes.length > 0 && ownNodes.every((node) => node.state === 'down')) {
    const reason = `${instance.id} does not answer (${answer.reason}), and the other managers report it down`;
    return { kind: 'broken', symptom: 'silent', reason, remedies: ['replace'] };
  }

  const workingNode = findWorkingNodeAt(allNodes, instance);
  if (workingNode !== undefined) return unansweredHealth(instance, answer, workingNode);
  if (ownNodes.length === 0 && isSurelyOutsideSwarm(cluster, instance)) {
    const reason = `${instance.id} does not answer (${answer.reason}) and is not in the Swarm`;
    return { kind: 'broken', symptom: 'silent', reason, remedies: ['replace'] };
  }
  return unansweredHealth(instance, answer);
}

/** Judges a manager on which Docker doesn't answer. If its Raft state is the cause, a new machine would not help. */
function judgeStoppedEngine(cluster: Cluster, { logicalId, instance }: ManagerMachine, probe: MachineProbe): Health {
  const health = judgeUnresponsiveEngine(probe, instance.id);
  if (health.kind !== 'broken' || cluster.swarm.kind !== 'quorum') return health;
  if (!isRaftStateToBlame(cluster, logicalId, probe)) return health;
  const reason = `${health.reason}, and its Raft state is missing or corrupt`;
  return { kind: 'broken', symptom: 'raft-state', reason, remedies: ['restart', 'rejoin'] };
}

/** Judges a manager on which Docker runs, but is not active in a Swarm. */
function judgeInactiveEngine(instance: InstanceSeen, probe: MachineProbe, engine: EngineUp): Health {
  if (engine.localState === 'locked') {
    const reason = `${instance.id} waits for its unlock key; run "docker swarm unlock" on it`;
    return { kind: 'held', rule: 'autolock', reason };
  }
  if (probe.raftState === 'none') return { kind: 'blank' };
  if (hasJustBooted(probe)) return { kind: 'starting', awaits: until('raftStateLoaded') };

  const dockerError = engine.error === undefined ? '' : `: ${engine.error.replace(RPC_PREFIX, '')}`;
  const reason = `${instance.id} has Raft state, but its Swarm state is "${engine.localState}"${dockerError}`;
  return { kind: 'broken', symptom: 'raft-state', reason, remedies: ['restart', 'rejoin'] };
}

/** Judges an active manager by what a Swarm with a quorum says about the manager's node. */
function judgeListedNode(instance: InstanceSeen, probe: MachineProbe, node: SwarmNode): Health {
  const { raft } = node;
  if (raft === undefined && (node.state !== 'down' || hasJustBooted(probe))) return { kind: 'demoted', node };
  if (isHealthyVoter(node)) return HEALTHY;
  if (raft?.reachability === 'reachable' && isUnknownToLeader(node)) {
    return { kind: 'starting', awaits: until('leaderHeardNode', node.id) };
  }
  if (hasJustBooted(probe)) return { kind: 'starting', awaits: until('nodeReachable', node.id) };

  const reachability = raft === undefined ? '' : ` and ${raft.reachability}`;
  const reason = `node ${node.id} on ${instance.id} is ${node.state}${reachability}`;
  return { kind: 'broken', symptom: 'unreachable', reason, remedies: ['restart', 'replace'] };
}

function hasJustBooted({ uptimeSeconds }: MachineProbe): boolean {
  return uptimeSeconds * SECOND < LIMITS.engine;
}

/** Judges an active manager while no quorum is proven. The controller never counts such a manager as broken. */
function judgeWithoutQuorum(cluster: Cluster, probe: MachineProbe): Health {
  if (hasJustBooted(probe) || cluster.swarm.kind === 'notAsked') {
    return { kind: 'starting', awaits: until('leaderElected') };
  }
  const { instanceId, isEngineLate } = probe;
  if (cluster.quorum.kind !== 'unknown') {
    return { kind: 'held', rule: 'no-quorum', reason: `${instanceId} is up, but the Swarm has no quorum` };
  }
  if (isEngineLate) return silentHealth(`the engine of ${instanceId} runs, but does not answer in time`);
  return { kind: 'unknown', reason: `${instanceId} is up, but too few answers show the state of the Swarm` };
}

/**
 * True if a manager for which the Swarm lists no node is surely in no Swarm. That is certain in two cases:
 * - The Swarm has a quorum, so its list of nodes is reliable.
 * - No Swarm exists yet, another manager has answered, and this manager was never asked to initialise the Swarm.
 */
function isSurelyOutsideSwarm(cluster: Cluster, { logicalId }: InstanceSeen): boolean {
  const { swarm, records } = cluster;
  if (swarm.kind === 'quorum') return true;
  const { genesis } = records;
  const mayHoldSwarm = genesis?.begunOn !== undefined && genesis.seed === logicalId;
  if (swarm.kind !== 'none' || !isBeforeTheSwarm(cluster) || mayHoldSwarm) return false;
  return cluster.trustedAnswers.length > 0;
}

/** The prefix that Docker puts before the cause of an error. */
const RPC_PREFIX = /^rpc error: (code = \w+ desc = )?/;

/** After this many machines in a row have failed with one EBS volume, the volume counts as the cause. */
const FAILURES_TO_BLAME_VOLUME = 2;

/**
 * True if a new machine would not help, because only a certificate is left of the manager's Raft state, or because
 * several machines have failed with the same EBS volume.
 */
function isRaftStateToBlame(
  { records }: Cluster,
  logicalId: string,
  { raftState, certificateEnds }: MachineProbe,
): boolean {
  if (raftState === 'none') return certificateEnds !== undefined;
  const record = records.launches.get(slotOfLogicalId(logicalId));
  return (
    record?.confirmedAt === undefined && (record?.failedMachines ?? record?.failures ?? 0) >= FAILURES_TO_BLAME_VOLUME
  );
}
