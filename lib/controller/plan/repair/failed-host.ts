import type { Cluster } from '../../../cluster/cluster.ts';
import { findUsableLastGoodVersion } from '../../../cluster/groups/groups.ts';
import { findOutageConsent, nextConfigHash, outageChecksExpiry } from '../../../cluster/groups/only-manager.ts';
import { HOST_FAILED, type ManagerOnFailedHost } from '../../../cluster/health/failed-host.ts';
import { type Machine, machineNameOf } from '../../../cluster/machine.ts';
import type { Draft } from '../draft.ts';
import { findSuccessorPlace } from '../rollout/only-manager.ts';

/**
 * Replaces an only manager whose host has failed: records the failure, gives EC2 time to move the instance, checks the
 * launch, takes a snapshot, and terminates the machine. Each step needs the failure to be observed again, so a machine
 * that recovers in between stays.
 */
export function replaceManagerOnFailedHost(cluster: Cluster, draft: Draft, failure: ManagerOnFailedHost): void {
  const { machine, isRecorded, hasProbeFailed, replaceAt } = failure;
  const instanceId = machine.instance.id;
  const name = machineNameOf(machine);
  const reason = `the host of ${instanceId}, the only manager, has failed`;
  // A person's order has its own checks, which use the same record.
  if (findOutageConsent(cluster, machine) === 'order' && !draft.scope.skipped.has('rollouts')) return;

  if (hasProbeFailed) {
    draft.hold('silent', name, `${reason}, but the health probe ends with an error, so the machine may still work`);
  } else if (!isRecorded) {
    draft.act({ kind: 'suspect', suspicion: { instanceId, symptom: HOST_FAILED, since: cluster.now }, reason });
  } else if (cluster.now < replaceAt) {
    draft.hold(HOST_FAILED, name, `${reason}; the controller replaces the machine unless EC2 moves it`, replaceAt);
  } else if (planChecks(cluster, draft, { machine, reason }) && !draft.terminates) {
    draft.act({ kind: 'terminate', instanceIds: [instanceId], reason: `${reason}; a new machine replaces it` });
  }
}

interface Replacement {
  readonly machine: Machine;
  readonly reason: string;
}

/** Checks that the successor can launch, and takes a snapshot. @returns true once both have succeeded */
function planChecks(cluster: Cluster, draft: Draft, { machine, reason }: Replacement): boolean {
  const { group, instance, logicalId } = machine;
  const { version, hash, postponedHash } = chooseConfiguration(cluster, machine);
  const place = findSuccessorPlace(cluster, machine);
  if (logicalId === undefined || hash === undefined || place === undefined) return false;

  const { outage } = cluster.records;
  if (outage?.isRepair === true && outage.instanceId === instance.id) {
    const expiry = outageChecksExpiry(outage);
    const isCurrent = outage.hash === hash && outage.postponedHash === postponedHash && cluster.now < expiry;
    // The hold stays while the checks are repeated, because people would otherwise read that they need not act.
    if (outage.problem !== undefined) {
      const why = `not replacing the only manager: ${outage.problem}`;
      draft.hold('outage-checks', logicalId, why, isCurrent ? expiry : undefined);
    }
    if (isCurrent) return outage.problem === undefined;
  }
  // Commands up to 0.5.0 can't read a record with another consent, and would call the outage planned without `failing`.
  const legacy = { consent: 'order', failing: { instanceId: instance.id, since: cluster.now } } as const;
  draft.act({
    kind: 'prepareOutage',
    outage: { logicalId, instanceId: instance.id, hash, postponedHash, isRepair: true, at: cluster.now, ...legacy },
    group: group.name,
    version,
    place,
    reason,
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
