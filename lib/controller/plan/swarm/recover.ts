import type { Timestamp } from '../../../base/time.ts';
import { describeShutdownDelay } from '../../../cluster/aws-delays.ts';
import type { Cluster } from '../../../cluster/cluster.ts';
import { isLive, sortedLogicalIdsOf } from '../../../cluster/groups/groups.ts';
import { machineAt } from '../../../cluster/groups/logical-ids.ts';
import { LIMITS } from '../../../cluster/limits.ts';
import { ANY_SWARM, type Recovery } from '../../../cluster/records.ts';
import { isVolumePresent } from '../../../cluster/seen/is-there.ts';
import type { InstanceSeen } from '../../../cluster/seen/observation.ts';
import { leadsAt, type QuorumView } from '../../../cluster/swarm/swarm-view.ts';
import { until } from '../../../cluster/waits/wait-kinds.ts';
import type { Draft } from '../draft.ts';
import { fillLogicalId } from '../launch/logical-ids.ts';
import { planManagerRepair } from '../repair/managers.ts';
import { planRestoredStateVolumes } from './restore.ts';

/**
 * Starts a new Swarm from one surviving manager, on a person's command, after the quorum is lost for good. The
 * controller does nothing else until this recovery is over. The sequence prevents machines with old state from
 * returning:
 *
 * 1. Launch the survivor's machine again if it is gone. Until the next step, a person can change the request.
 * 2. Terminate all other managers' machines, and wait until EC2 reports them gone. Silence is not enough.
 * 3. Tag their volumes as stale, and give up those that are gone.
 * 4. Start the new Swarm on the survivor.
 *
 * If a quorum appears before the end, the recovery stops and discards nothing more.
 * Later plans remove the old nodes, and the other managers join as new members with new volumes.
 */
export function planRecovery(cluster: Cluster, draft: Draft, recovery: Recovery): void {
  const { swarm } = cluster;
  const { survivor, clusterId, snapshots, begunAt } = recovery;
  if (holdForZoneOutage(cluster, draft, recovery)) return;
  if (snapshots !== undefined && !planRestoredStateVolumes(cluster, draft, recovery)) return;
  if (swarm.kind === 'quorum') {
    planClosure(cluster, draft, recovery, swarm);
    return;
  }

  const survival = launchSurvivor(cluster, draft, recovery);
  if (survival === undefined) return;
  if (!confirmSwarmOfManagers(cluster, draft, survival)) return;
  if (!confirmStateOfSurvivor(cluster, draft, survival)) return;
  if (waitForLeader(cluster, draft, recovery)) return;

  if (begunAt === undefined) {
    const reason = `no leader has appeared, and ${survivor} has the state of Swarm ${clusterId}`;
    draft.act({ kind: 'beginRecovery', recovery, reason });
    return;
  }
  planNewSwarm(cluster, draft, survival);
}

/** A request to rebuild the Swarm from one surviving manager, once that manager has a machine. */
interface Survival extends Recovery {
  /** The EC2 instance of the surviving manager, from whose Raft state the Swarm is rebuilt. */
  readonly own: InstanceSeen;
  /**
   * The other instances at the managers' IP addresses that aren't terminated yet. They must be gone before the new
   * Swarm starts.
   */
  readonly others: readonly InstanceSeen[];
}

/**
 * Postpones rebuilding the Swarm while old managers may still run in a zone that EC2 can't describe. @returns true if
 * so
 */
function holdForZoneOutage(cluster: Cluster, draft: Draft, { snapshots }: Recovery): boolean {
  const [outage] = cluster.observation.outages ?? [];
  // Restoring the Swarm from snapshots gives up the present managers even if they have a quorum.
  const givesUpManagers = snapshots !== undefined || cluster.swarm.kind !== 'quorum';
  if (outage === undefined || !givesUpManagers) return false;
  const reason = `EC2 can't describe the machines in ${outage.zone}; the recovery starts when all old ones are terminated`;
  draft.hold('recovery', cluster.name, reason);
  return true;
}

/**
 * Makes sure that the manager from which the Swarm is rebuilt (the survivor) has a machine. If its machine has failed
 * since the request, a new one is launched, because its EBS volume still holds the Raft state.
 * @returns `undefined` while the survivor has no machine that the recovery can use
 */
function launchSurvivor(cluster: Cluster, draft: Draft, recovery: Recovery): Survival | undefined {
  const { survivor } = recovery;
  const alternative = describeAlternative(recovery);
  const group = cluster.groups.find(
    ({ spec }) => spec.flavor === 'swarm-manager' && sortedLogicalIdsOf(spec).includes(survivor),
  );
  if (group === undefined) {
    draft.hold('recovery', survivor, `${survivor} is no longer declared; declare it again${alternative}`);
    return undefined;
  }

  const needsRestoredPeers = cluster.now < findLeaderDeadline(cluster, recovery) || isBlank(cluster, survivor);
  for (const logicalId of [survivor, ...(needsRestoredPeers ? listRestoredPeers(recovery) : [])]) {
    fillLogicalId(cluster, draft, { group, logicalId });
  }
  // Don't go on if `fillLogicalId` has just planned to terminate a manager's machine. It does so if the machine waits
  // for an EBS volume from before the recovery, so that machine is of no use.
  if (draft.actions.some(({ kind }) => kind === 'terminate')) return undefined;

  const machines = cluster.instances.filter(
    ({ state, logicalId = '' }) => state !== 'terminated' && cluster.managerIds.all.has(logicalId),
  );
  const survivorInstance = machines.find((machine) => machine.logicalId === survivor && isLive(machine));
  if (survivorInstance === undefined) {
    draft.hold('recovery', survivor, `${survivor} has no running machine; wait until it has${alternative}`);
    return undefined;
  }
  return { ...recovery, own: survivorInstance, others: machines.filter(({ id }) => id !== survivorInstance.id) };
}

/**
 * Returns the end of a message, which tells people that they can rebuild the Swarm from another manager. It is empty
 * once the recovery has begun, because the other managers are then given up.
 */
function describeAlternative({ begunAt }: Recovery): string {
  return begunAt === undefined ? ', or run "everswarm rescue recover" again to choose another manager' : '';
}

/**
 * Lists the IP addresses of the other managers that are restored from snapshots together with the surviving manager.
 * Together they form a majority, so they can elect a leader without a new Swarm being forced.
 */
function listRestoredPeers({ snapshots = {}, survivor }: Recovery): readonly string[] {
  return Object.keys(snapshots).filter((logicalId) => logicalId !== survivor);
}

/**
 * Returns the time until which the controller waits for the managers to elect a leader by themselves, before it forces
 * a new Swarm.
 */
function findLeaderDeadline({ now }: Cluster, recovery: Recovery): Timestamp {
  const hasRestoredPeers = listRestoredPeers(recovery).length > 0;
  return hasRestoredPeers ? (recovery.begunAt ?? now) + LIMITS.restore : recovery.requestedAt + LIMITS.recovery;
}

/**
 * Asks all managers which Swarm they are in, and reports a problem if that isn't the Swarm whose recovery the operator
 * has confirmed.
 * @returns true if they have been asked, and none names another Swarm
 */
function confirmSwarmOfManagers(
  cluster: Cluster,
  draft: Draft,
  { own: survivorInstance, others, clusterId, by }: Survival,
): boolean {
  const { swarm } = cluster;
  for (const { id, state } of [survivorInstance, ...others]) {
    if (state === 'running' && cluster.answerOf(id) === undefined) draft.ask(id);
  }
  if (swarm.kind === 'notAsked') return false;
  for (const { logicalId, health } of cluster.allManagers) {
    if (health.kind === 'held' && health.rule === 'autolock') draft.hold(health.rule, logicalId, health.reason);
  }
  const isOtherSwarm = swarm.kind === 'noQuorum' && swarm.clusterId !== clusterId && clusterId !== ANY_SWARM;
  if (swarm.kind !== 'split' && !isOtherSwarm) return true;
  const reportedSwarms = swarm.kind === 'split' ? swarm.clusterIds.join(', ') : swarm.clusterId;
  const reason = `${by} confirmed Swarm ${clusterId}, but the managers are in ${reportedSwarms}`;
  draft.hold('recovery', cluster.name, `${reason}; the recovery can't start`);
  return false;
}

/**
 * Checks that the manager from which the Swarm will be rebuilt has Raft state. If it reports none, this plans the
 * manager's repair, or reports the problem.
 * @returns true if the manager reports Raft state
 */
function confirmStateOfSurvivor(cluster: Cluster, draft: Draft, survival: Survival): boolean {
  const { own: survivorInstance, survivor } = survival;
  const answer = cluster.answerOf(survivorInstance.id);
  const hasAnswered = answer?.kind === 'answered';
  if (hasAnswered && answer.probe.raftState === 'present') return true;

  const manager = cluster.allManagers.find(({ logicalId }) => logicalId === survivor);
  const health = manager?.health.kind;
  // A repair may bring the surviving manager's Raft state back, because the state may only be out of sight: its boot
  // may be unfinished or have failed, or its EBS volume may not be mounted.
  const mayRepairHelp = health === 'starting' || (health === 'broken' && hasAnswered);
  if (manager !== undefined && mayRepairHelp) {
    planManagerRepair(cluster, draft, manager);
    return false;
  }
  const problem = hasAnswered ? 'holds no Raft state' : 'does not answer';
  const reason = `${survivorInstance.id} ${problem}, so the recovery can't start; if it hangs, terminate it`;
  draft.hold('recovery', survivor, `${reason}${describeAlternative(survival)}`);
  return false;
}

/**
 * Delays the recovery while the managers may still elect a leader by themselves, which would make a new Swarm
 * unnecessary.
 * @returns true while the recovery must wait
 */
function waitForLeader(cluster: Cluster, draft: Draft, recovery: Recovery): boolean {
  const { survivor } = recovery;
  const deadline = findLeaderDeadline(cluster, recovery);
  if (cluster.now >= deadline) return false;
  if (listRestoredPeers(recovery).length > 0) draft.wait(until('restoredLeaderElected'), survivor);
  else draft.hold('recovery', survivor, 'checking again for a leader before the recovery starts', deadline);
  return true;
}

/**
 * True if the manager at this IP address reports that it has no Raft state, for example after a demotion. If that is
 * the surviving manager, only one of the other restored managers can become the leader.
 */
function isBlank(cluster: Cluster, logicalId: string): boolean {
  const machine = machineAt(cluster, logicalId);
  const answer = machine && cluster.answerOf(machine.id);
  return answer?.kind === 'answered' && answer.probe.raftState === 'none';
}

/** Ends a recovery once the Swarm has a quorum. A restored Swarm may have another id, which is recorded first. */
function planClosure(cluster: Cluster, draft: Draft, { survivor, snapshots }: Recovery, view: QuorumView): void {
  const { clusterId } = view;
  const { genesis } = cluster.records;
  const isSurvivorAlone = view.voters.length === 1 && leadsAt(view, survivor);
  if (snapshots !== undefined && genesis !== undefined && genesis.clusterId !== clusterId) {
    const reason = `Swarm ${clusterId} was restored from a backup`;
    draft.act({ kind: 'recordGenesis', seed: genesis.seed, clusterId, replaces: genesis.clusterId, reason });
    return;
  }
  const isRestored = isSurvivorAlone || snapshots !== undefined;
  const reason = isRestored
    ? `Swarm ${clusterId} now runs from the state of ${Object.keys(snapshots ?? { [survivor]: '' }).join(' and ')}`
    : 'the Swarm has a quorum and needs no recovery; no state was deleted';
  draft.act({ kind: 'closeRecovery', reason });
}

/**
 * Plans the last steps of a recovery, one for each plan: terminate the other managers' machines, tag their EBS volumes
 * as stale, and force a new Swarm from the surviving manager's Raft state.
 */
function planNewSwarm(
  cluster: Cluster,
  draft: Draft,
  { survivor, clusterId, by, own: survivorInstance, others }: Survival,
): void {
  const what = clusterId === ANY_SWARM ? 'the Swarm' : `Swarm ${clusterId}`;
  const reason = `${by} ordered the recovery of ${what} from ${survivor}`;
  const notEnding = others.filter(({ state }) => state !== 'shutting-down').map(({ id }) => id);
  if (notEnding.length > 0) draft.act({ kind: 'terminate', instanceIds: notEnding, reason });
  if (others.length > 0) {
    for (const { id, logicalId = id } of others) draft.waitForAws(describeShutdownDelay(id), logicalId);
    return;
  }
  const managers = cluster.managerIds.all;
  const untagged = cluster.volumes.filter(
    ({ logicalId, mark }) =>
      logicalId !== undefined &&
      logicalId !== survivor &&
      (mark === 'retired' || (mark === undefined && managers.has(logicalId))),
  );
  for (const { id, logicalId = id } of untagged) {
    draft.act({ kind: 'markVolume', volumeId: id, logicalId, mark: 'stale', reason });
  }
  const lost = [...cluster.managerIds.declared].filter(
    (id) => id !== survivor && !hasVolume(cluster, id) && cluster.records.missingVolumes.get(id)?.givenUp !== true,
  );
  for (const logicalId of lost) {
    const missing = { logicalId, since: cluster.now, givenUp: true };
    draft.act({ kind: 'recordMissingVolume', missing, reason });
  }
  if (untagged.length + lost.length > 0) return;
  draft.act({ kind: 'forceNewCluster', instanceId: survivorInstance.id, logicalId: survivor, clusterId, reason });
}

function hasVolume({ volumes }: Cluster, logicalId: string): boolean {
  return volumes.some((volume) => volume.logicalId === logicalId && isVolumePresent(volume));
}
