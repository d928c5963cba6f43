import type { Cluster } from '../../../cluster/cluster.ts';
import { findUsableLastGoodVersion } from '../../../cluster/groups/groups.ts';
import { findOutageConsent, nextConfigHash, outageChecksExpiry } from '../../../cluster/groups/only-manager.ts';
import { HOST_FAILED, isManagedAlone, type ManagerOnFailedHost } from '../../../cluster/health/failed-host.ts';
import {
  chooseFailedHostTurn,
  type FailedHostTurn,
  findRepairChecks,
} from '../../../cluster/health/failed-host-turn.ts';
import type { Machine } from '../../../cluster/machine.ts';
import type { Draft } from '../draft.ts';
import { findSuccessorPlace } from '../rollout/only-manager.ts';

/**
 * Replaces managers whose hosts have failed while the quorum is lost: records each failure, gives EC2 time to move the
 * instances, checks the launch of one manager, takes a snapshot, and terminates its machine. Each step needs the failure
 * to be observed again, so a machine that recovers in between stays.
 */
export function replaceManagersOnFailedHosts(
  cluster: Cluster,
  draft: Draft,
  failures: readonly ManagerOnFailedHost[],
): void {
  if (failures.length === 0) return;
  // A person's order for the only manager has its own checks, which use the same record.
  const isOrdered = ({ machine }: ManagerOnFailedHost) => findOutageConsent(cluster, machine) === 'order';
  if (isManagedAlone(cluster) && failures.some(isOrdered) && !draft.scope.skipped.has('rollouts')) return;

  const turn = chooseFailedHostTurn(cluster, failures);
  holdRefusal(cluster, draft, failures);
  for (const failure of failures) {
    if (turn.kind === 'replace' && turn.failure === failure) planReplacement(cluster, draft, failure);
    else planWait(cluster, draft, { failure, turn });
  }
}

function describeFailure(cluster: Cluster, { machine: { instance } }: ManagerOnFailedHost): string {
  if (isManagedAlone(cluster)) return `the host of ${instance.id}, the only manager, has failed`;
  return `the host of ${instance.id} has failed, and the Swarm has no quorum`;
}

/** The hold stays while the checks are repeated, because people would otherwise read that they need not act. */
function holdRefusal(cluster: Cluster, draft: Draft, failures: readonly ManagerOnFailedHost[]): void {
  const checks = findRepairChecks(cluster);
  const refused = failures.find(({ machine }) => machine.instance.id === checks?.instanceId);
  if (checks?.problem === undefined || refused === undefined) return;
  const expiry = outageChecksExpiry(checks);
  // Several managers are checked in turn, so their hold names the group. Otherwise each turn would send a new message.
  const [subject, name] = isManagedAlone(cluster)
    ? [refused.logicalId, 'the only manager']
    : [refused.machine.group.name, `the manager ${refused.logicalId}`];
  const reason = `not replacing ${name}: ${checks.problem}`;
  draft.hold('outage-checks', subject, reason, cluster.now < expiry ? expiry : undefined);
}

interface WaitingManager {
  readonly failure: ManagerOnFailedHost;
  readonly turn: FailedHostTurn;
}

function planWait(cluster: Cluster, draft: Draft, { failure, turn }: WaitingManager): void {
  const { logicalId, machine, isRecorded, hasProbeFailed, replaceAt } = failure;
  const reason = describeFailure(cluster, failure);
  if (hasProbeFailed) {
    draft.hold(
      'silent',
      logicalId,
      `${reason}, but the health probe ends with an error, so the machine may still work`,
    );
  } else if (!isRecorded) {
    const suspicion = { instanceId: machine.instance.id, symptom: HOST_FAILED, since: cluster.now };
    draft.act({ kind: 'suspect', suspicion, reason });
  } else if (cluster.now < replaceAt) {
    draft.hold(HOST_FAILED, logicalId, `${reason}; the controller replaces the machine unless EC2 moves it`, replaceAt);
  } else {
    draft.hold(HOST_FAILED, logicalId, `${reason}; ${explainWait(turn)}`, 'until' in turn ? turn.until : undefined);
  }
}

function explainWait(turn: FailedHostTurn): string {
  switch (turn.kind) {
    case 'replace':
      return `the controller replaces ${turn.failure.logicalId} first`;
    case 'awaitsSuccessor':
      return `the controller first waits for the new machine at ${turn.logicalId}`;
    case 'awaitsOthers':
      return 'the controller first waits for the other managers, which may elect a leader without this one';
    case 'launchRefused':
      return `the controller keeps the machine, because EC2 refuses the new machine at ${turn.logicalId}`;
    case 'awaitsEc2':
    case 'nobody':
      return 'the controller keeps the machine, because a new machine would probably not start in its place';
  }
}

function planReplacement(cluster: Cluster, draft: Draft, failure: ManagerOnFailedHost): void {
  if (!planChecks(cluster, draft, failure) || draft.terminates) return;
  const reason = `${describeFailure(cluster, failure)}; a new machine replaces it`;
  draft.act({ kind: 'terminate', instanceIds: [failure.machine.instance.id], reason });
}

/** Checks that the successor can launch, and takes a snapshot. @returns true once both have succeeded */
function planChecks(cluster: Cluster, draft: Draft, failure: ManagerOnFailedHost): boolean {
  const { logicalId, machine } = failure;
  const { group, instance } = machine;
  const { version, hash, postponedHash } = chooseConfiguration(cluster, machine);
  const place = findSuccessorPlace(cluster, machine);
  if (hash === undefined || place === undefined) return false;

  const checks = findRepairChecks(cluster);
  if (checks?.instanceId === instance.id) {
    const isSameConfiguration = checks.hash === hash && checks.postponedHash === postponedHash;
    if (isSameConfiguration && cluster.now < outageChecksExpiry(checks)) return checks.problem === undefined;
  }
  draft.act({
    kind: 'prepareOutage',
    outage: { logicalId, instanceId: instance.id, hash, postponedHash, isRepair: true, at: cluster.now },
    group: group.name,
    version,
    place,
    reason: describeFailure(cluster, failure),
  });
  return false;
}

/** The successor gets the machine's present configuration, because nobody has accepted the risk of one that waits. */
function chooseConfiguration(cluster: Cluster, { group, instance }: Machine) {
  const hash = instance.configHash;
  const version = findUsableLastGoodVersion(cluster, group.name);
  const isChangeWaiting = hash !== group.hash && hash === group.rollout.good?.hash;
  if (isChangeWaiting && version !== undefined) return { version, hash, postponedHash: group.hash };
  return { version: group.version, hash: nextConfigHash(cluster, group), postponedHash: undefined };
}
