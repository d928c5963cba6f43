import type { Cluster } from '../../../cluster/cluster.ts';
import { isLive, ownEntry } from '../../../cluster/groups/groups.ts';
import type { InstanceSeen } from '../../../cluster/seen/observation.ts';
import { until } from '../../../cluster/waits/wait-kinds.ts';
import { hasSwarm } from '../../../spec/groups/groups.ts';
import type { Draft } from '../draft.ts';

/**
 * Plans the initialisation of the Swarm. It happens once in a cluster's life, on a manager chosen beforehand, and only
 * after every manager has reported a volume without Raft state (Safety 4).
 * @returns true if the Swarm exists and is on record, so that the planner may change its membership
 */
export function planInitialisation(cluster: Cluster, draft: Draft): boolean {
  const { swarm, managers } = cluster;
  const { genesis } = cluster.records;
  if (!hasSwarm(cluster.committed.spec)) return true;
  if (swarm.kind === 'notAsked') return false;
  if (swarm.kind === 'split') {
    const problem = `machines of this cluster are in different Swarms: ${swarm.clusterIds.join(', ')}`;
    draft.hold('split', cluster.name, `${problem}; decide which is right and have the others leave theirs`);
    return false;
  }
  if (swarm.kind === 'quorum' || swarm.kind === 'noQuorum') return recogniseSwarm(cluster, draft, swarm.clusterId);

  if (genesis?.clusterId === undefined) planFirstSwarm(cluster, draft);
  else if (managers.every((manager) => manager.health.kind === 'blank')) {
    const lost = `every manager's volume is blank, so the state of Swarm ${genesis.clusterId} is lost`;
    draft.hold('state-lost', cluster.name, `${lost}; restore the volumes from snapshots, or deploy a new cluster`);
  }
  return false;
}

/** Compares the Swarm that the managers report with the record. @returns true if it is on record, and has a quorum */
function recogniseSwarm(cluster: Cluster, draft: Draft, clusterId: string): boolean {
  const { genesis } = cluster.records;
  if (genesis?.clusterId !== undefined && genesis.clusterId !== clusterId) {
    const problem = `the managers are in Swarm ${clusterId}, but this cluster's Swarm is ${genesis.clusterId}`;
    draft.hold('foreign-swarm', cluster.name, `${problem}; undo the change that moved them`);
    return false;
  }
  if (cluster.swarm.kind !== 'quorum') return false;
  if (genesis?.clusterId !== undefined) return true;
  const seed = genesis?.seed ?? cluster.managers[0]?.logicalId ?? '';
  draft.act({ kind: 'recordGenesis', seed, clusterId, reason: `Swarm ${clusterId} exists` });
  // This plan only records the Swarm's id in DynamoDB, so allow no joins or removals of nodes yet. Without that record,
  // the controller would take a member that doesn't answer for a machine that has never joined.
  return false;
}

/**
 * True if the managers have a quorum, and DynamoDB doesn't have a different Swarm's id on record. If a plan must skip
 * `planInitialisation`, this weaker check lets the controller still repair workers.
 */
export function mayBeOurSwarm({ swarm, records: { genesis } }: Cluster): boolean {
  return swarm.kind === 'quorum' && (genesis?.clusterId ?? swarm.clusterId) === swarm.clusterId;
}

/** Chooses the first manager, and then has it initialise the Swarm, once all volumes have proved to be blank. */
function planFirstSwarm(cluster: Cluster, draft: Draft): void {
  const { managers } = cluster;
  const { genesis } = cluster.records;
  const unproven = managers.filter((manager) => manager.health.kind !== 'blank');
  if (unproven.length > 0) {
    for (const manager of unproven) draft.wait(until('stateVolumeProvedBlank'), manager.logicalId);
    return;
  }
  const undeclared = findUndeclaredManagersWithUnknownState(cluster);
  if (undeclared.length > 0) {
    for (const { id, state } of undeclared) {
      if (state === 'running' && cluster.answerOf(id) === undefined) draft.ask(id);
      draft.wait(until('stateVolumeProvedBlank'), id);
    }
    return;
  }
  const seed = genesis?.seed ?? managers[0]?.logicalId;
  if (seed === undefined) return;
  if (genesis === undefined) {
    draft.act({
      kind: 'claimGenesis',
      seed,
      reason: "no Swarm exists yet, and every manager's volume is blank",
    });
    return;
  }
  const machine = managers.find((manager) => manager.logicalId === seed)?.machine;
  if (machine === undefined) {
    draft.hold(
      'seed-missing',
      seed,
      `${seed} was chosen to initialise the Swarm but is no longer declared; declare it again`,
    );
    return;
  }
  draft.act({
    kind: 'initSwarm',
    instanceId: machine.instance.id,
    logicalId: seed,
    reason: `${seed} was chosen to initialise the Swarm, and every manager's volume is blank`,
  });
}

/** Live machines of manager groups that belong to no declared manager and have not reported a blank volume. */
function findUndeclaredManagersWithUnknownState(cluster: Cluster): readonly InstanceSeen[] {
  const accounted = new Set(cluster.managers.map(({ machine }) => machine?.instance.id));
  return cluster.instances.filter((instance) => {
    const group = ownEntry(cluster.committed.spec.groups, instance.group ?? '');
    if (!isLive(instance) || accounted.has(instance.id) || group?.flavor !== 'swarm-manager') return false;
    const answer = cluster.answerOf(instance.id);
    return answer?.kind !== 'answered' || answer.probe.raftState !== 'none';
  });
}
