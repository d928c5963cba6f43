import { isDeepStrictEqual } from 'node:util';
import type { Cluster } from '../cluster/cluster.ts';
import { findExpiredCertificates, findExpiredManagers } from '../cluster/diagnosis/swarm-findings.ts';
import { isLive } from '../cluster/groups/groups.ts';
import type { Recovery } from '../cluster/records.ts';
import type { RaftAge } from '../cluster/seen/observation.ts';
import { computeMajority } from '../cluster/swarm/swarm-view.ts';
import { RECOVERY_RECORD_KINDS } from '../cluster/unreadable.ts';
import { wakeController } from './change/proposal.ts';
import { OperateError, refuseUnreadable, refuseWithoutSwarm } from './errors.ts';
import { logDecision, type Operator } from './operator.ts';
import { loadSpecAndRecords, readSituation } from './situation.ts';

/**
 * A manager that answers and has the Raft state on its volume, so that a Swarm without a quorum could be rebuilt from
 * it.
 */
export interface RecoveryCandidate {
  readonly logicalId: string;
  readonly instanceId: string;
  /** How new the manager's Raft state is, or `undefined` if the machine can't tell. */
  readonly raftAge: RaftAge | undefined;
}

/**
 * What rebuilding a Swarm that has lost its quorum from one surviving manager (a recovery) would do. It has not started
 * yet.
 */
export interface RecoveryProposal {
  /** The Swarm's id. The operator types it to confirm. */
  readonly clusterId: string;
  readonly survivor: string;
  /** The managers from whose state the new Swarm could start, the one with the newest state first. */
  readonly candidates: readonly RecoveryCandidate[];
  /**
   * The fixed IP addresses (logical IDs) of the managers other than `survivor`. Their machines are terminated, and
   * their Raft state is no longer used.
   */
  readonly givenUp: readonly string[];
  /** Why only rebuilding the Swarm from one manager helps, such as expired certificates, if that is known. */
  readonly cause?: string;
  /** Reasons against rebuilding the Swarm from this manager. */
  readonly warnings: readonly string[];
}

/**
 * Proposes to rebuild the Swarm from one surviving manager (a recovery), after the quorum is lost for good.
 * @param survivor the manager to start from. @default the one with the newest Raft state
 * @throws OperateError `NoSwarm`, `QuorumIsThere`, `CanNotRecover`, `NoSuchSurvivor`
 */
export async function proposeRecovery(operator: Operator, survivor?: string): Promise<RecoveryProposal> {
  const situation = await readSituation(operator, { ask: true });
  const { cluster } = situation;
  refuseWithoutSwarm(cluster);
  refuseUnreadable(cluster.records, RECOVERY_RECORD_KINDS);
  const { swarm: view } = cluster;
  const declared = [...cluster.managerIds.declared];
  if (view.kind === 'quorum') {
    const found = `${view.agreeingManagers.length} of ${view.voters.length} managers work and agree on a leader`;
    throw new OperateError('QuorumIsThere', found, 'No recovery is needed. `everswarm status` shows other problems.');
  }
  if (view.kind === 'split') {
    const found = `the machines are in different Swarms: ${view.clusterIds.join(', ')}`;
    throw new OperateError('CanNotRecover', found, 'Terminate the machines of the wrong Swarm first.');
  }
  const candidates = listCandidates(cluster, declared);
  const [newest] = candidates;
  const clusterId = view.kind === 'noQuorum' ? view.clusterId : cluster.records.genesis?.clusterId;
  if (newest === undefined || clusterId === undefined) {
    const found =
      clusterId === undefined
        ? 'this cluster never had a Swarm'
        : 'no manager that answers has the state of the Swarm on its volume';
    const remedy = 'Wait until the controller has replaced the lost machines: see `everswarm status`.';
    throw new OperateError('CanNotRecover', found, remedy);
  }
  const chosen = survivor === undefined ? newest : candidates.find(({ logicalId }) => logicalId === survivor);
  if (chosen === undefined) {
    const found = `${survivor} is not a manager that answers and has the state of the Swarm on its volume`;
    const remedy = `Choose one of these: ${candidates.map(({ logicalId }) => logicalId).join(', ')}.`;
    throw new OperateError('NoSuchSurvivor', found, remedy);
  }
  const [finding] = findExpiredCertificates({ cluster, held: [], services: [], lost: [] });
  const givenUp = declared.filter((logicalId) => logicalId !== chosen.logicalId);
  return {
    clusterId,
    survivor: chosen.logicalId,
    candidates,
    givenUp,
    ...(finding && { cause: finding.cause }),
    warnings: collectWarnings(cluster, { candidates, chosen, givenUp }),
  };
}

/**
 * Asks the controller to rebuild the Swarm from one surviving manager (a recovery), replacing an earlier request that
 * has not begun. The controller checks again, terminates the other managers' machines and tags their volumes. Only then
 * does the surviving manager start a new Swarm.
 * @param confirmation the text that the operator typed; it must be the Swarm's ID
 * @throws OperateError `NotConfirmed`, `RecoveryUnderWay`
 */
export async function requestRecovery(
  operator: Operator,
  { survivor, clusterId }: Pick<RecoveryProposal, 'survivor' | 'clusterId'>,
  confirmation: string,
): Promise<Recovery> {
  if (confirmation.trim() !== clusterId) {
    const found = 'that is not the id of the Swarm; nothing changed';
    throw new OperateError('NotConfirmed', found, `Type ${clusterId} to confirm.`);
  }
  const { clock, by } = operator;
  const storedRecovery = await storeRecovery(operator, { survivor, clusterId, by, requestedAt: clock.now() });
  await logDecision(operator, {
    name: 'recover',
    subject: survivor,
    reason: `requested a new Swarm from its state; the old Swarm is ${clusterId}`,
  });
  await wakeController(operator);
  return storedRecovery;
}

/**
 * Stores in DynamoDB a person's request to rebuild the Swarm from one manager or from backups (a recovery).
 * @throws OperateError `RecoveryUnderWay` if the controller has begun an earlier recovery
 */
export async function storeRecovery({ store }: Pick<Operator, 'store'>, requested: Recovery): Promise<Recovery> {
  const storedRecovery = await store.setRecovery(requested);
  const isStored = (['survivor', 'clusterId', 'snapshots'] as const).every((key) =>
    isDeepStrictEqual(storedRecovery?.[key], requested[key]),
  );
  if (storedRecovery === undefined || !isStored) throw createTooLateError(storedRecovery);
  return storedRecovery;
}

/**
 * Cancels a person's request to rebuild the Swarm from one manager or from backups (a recovery). The controller then
 * repairs the old Swarm again.
 * @returns the cancelled request
 * @throws OperateError `NoRecovery`; `RecoveryUnderWay` once the controller has begun to terminate the other managers
 */
export async function withdrawRecovery(operator: Operator): Promise<Recovery> {
  const { records } = await loadSpecAndRecords(operator);
  refuseUnreadable(records, ['recovery']);
  const { recovery } = records;
  if (recovery === undefined) {
    throw new OperateError('NoRecovery', 'no recovery was requested', '`everswarm status` shows what is in progress.');
  }
  const storedRecovery = await operator.store.setRecovery(undefined);
  if (storedRecovery !== undefined) throw createTooLateError(storedRecovery);
  const reason = `requested by ${recovery.by}`;
  await logDecision(operator, { name: 'recover-withdrawn', subject: recovery.survivor, reason });
  await wakeController(operator);
  return recovery;
}

function createTooLateError(recovery: Recovery | undefined): OperateError {
  const from = recovery === undefined ? '' : ` from ${recovery.survivor}, which ${recovery.by} requested`;
  const found = `the controller has already given up the other managers in the recovery${from}`;
  return new OperateError('RecoveryUnderWay', found, '`everswarm status` shows its progress.');
}

/**
 * Managers that `swarm.yaml` no longer declares, but that still have a machine, or a volume that isn't marked as out of
 * use.
 */
function listUndeclaredManagers({ instances, volumes, managerIds }: Cluster): readonly string[] {
  const { declared, all } = managerIds;
  const existing = new Set([
    ...instances.filter(({ state }) => state !== 'terminated').map(({ logicalId }) => logicalId),
    ...volumes.filter(({ mark }) => mark === undefined).map(({ logicalId }) => logicalId),
  ]);
  return [...all].filter((logicalId) => !declared.has(logicalId) && existing.has(logicalId));
}

function listCandidates(cluster: Cluster, declared: readonly string[]): readonly RecoveryCandidate[] {
  return cluster.instances
    .flatMap((instance): RecoveryCandidate[] => {
      const { id, logicalId } = instance;
      const answer = cluster.answerOf(id);
      if (logicalId === undefined || !declared.includes(logicalId) || !isLive(instance)) return [];
      if (answer?.kind !== 'answered' || answer.probe.raftState !== 'present') return [];
      return [{ logicalId, instanceId: id, raftAge: answer.probe.raftAge }];
    })
    .sort(compareRaftAge);
}

/** Sorts by the Raft log index, because the clock of a machine can be wrong. */
function compareRaftAge(a: RecoveryCandidate, b: RecoveryCandidate): number {
  const index = (b.raftAge?.index ?? -1) - (a.raftAge?.index ?? -1);
  return index !== 0 ? index : (b.raftAge?.writtenAt ?? 0) - (a.raftAge?.writtenAt ?? 0);
}

function collectWarnings(
  cluster: Cluster,
  {
    candidates,
    chosen,
    givenUp,
  }: Pick<RecoveryProposal, 'candidates' | 'givenUp'> & { readonly chosen: RecoveryCandidate },
): readonly string[] {
  const undeclared = listUndeclaredManagers(cluster);
  const { recovery } = cluster.records;
  const warnings: string[] = [];
  if (recovery !== undefined) {
    warnings.push(`${recovery.by} requested a recovery from ${recovery.survivor}. Your request replaces that one.`);
  }
  const [newest] = candidates;
  const managers = cluster.managerIds.declared.size;
  const expired = findExpiredManagers(cluster);
  if (expired.length === 0 && candidates.length >= computeMajority(managers)) {
    const found = `${candidates.length} of ${managers} managers run and have their state`;
    warnings.push(`${found}, so they may elect a leader within 20 s. Check \`everswarm status\` first.`);
  }
  if (newest !== undefined && newest !== chosen && compareRaftAge(newest, chosen) < 0) {
    warnings.push(`${newest.logicalId} has newer state than ${chosen.logicalId}. Its latest changes would be lost.`);
  }
  if (chosen.raftAge === undefined) warnings.push(`It is unknown how old the state of ${chosen.logicalId} is.`);
  if (undeclared.length > 0) {
    const names = undeclared.join(', ');
    warnings.push(
      `Managers that are no longer declared lose their state too: ${names}. Otherwise they could restart the old Swarm.`,
    );
  }
  const withVolume = [...givenUp, ...undeclared].filter((logicalId) =>
    cluster.volumes.some((volume) => volume.logicalId === logicalId && volume.mark === undefined),
  );
  if (expired.length === 0 && withVolume.length > 0) {
    const names = withVolume.join(', ');
    warnings.push(
      `Some managers still have their volumes: ${names}. New machines may restore the quorum without a loss.`,
    );
  }
  return warnings;
}
