import type { ClusterWithQuorum } from '../../../cluster/cluster.ts';
import { findLocalDataRefusal } from '../../../cluster/disks/local-data.ts';
import { countInService } from '../../../cluster/groups/in-service.ts';
import { isOnlyManager } from '../../../cluster/groups/only-manager.ts';
import { LIMITS } from '../../../cluster/limits.ts';
import type { Machine } from '../../../cluster/machine.ts';
import { hasProvenFault, isDrainedForRemedy, type StartFault } from '../../../cluster/starts/faults.ts';
import type { StartRepair } from '../../../cluster/starts/records.ts';
import { machineCount } from '../../../spec/groups/groups.ts';
import { isDrastic } from '../action-table.ts';
import { allVotersWork, replacementRefusal } from '../disruption-budget.ts';
import type { Draft } from '../draft.ts';
import { isWave, waveRefusal } from './wave.ts';

/** A machine that provably can't start containers, and the repair to try next: restart, reboot or replace. */
export interface StartRepairStep {
  readonly machine: Machine;
  readonly fault: StartFault;
  readonly repair: StartRepair;
  readonly remedy: NonNullable<StartRepair['tried']>['remedy'];
}

/** Says why only a person may repair the machine, and how. Returns `undefined` if the controller may (Safety 39). */
export function whyPersonDecides(cluster: ClusterWithQuorum, step: StartRepairStep): string | undefined {
  const { machine, fault, remedy } = step;
  const { instance, group } = machine;
  const reboot = `to reboot it, run "aws ec2 reboot-instances --instance-ids ${instance.id}"`;
  const replace = `to replace it, run "everswarm machine replace ${fault.name}"`;
  const data = findLocalDataRefusal(cluster, [instance]);
  if (data !== undefined) return `${data}; ${reboot}`;
  if (isOnlyManager(group.spec)) {
    if (remedy === 'replace') return `it is the only manager; ${replace}`;
    if (fault.runningTasks !== 0) return `it is the only manager, and services work on it; ${reboot}`;
  }
  // With only two managers, the restart of either one costs the quorum, so a person must decide (Safety 2).
  if (group.spec.flavor === 'swarm-manager' && cluster.swarm.voters.length === 2) {
    return `the quorum needs both managers; ${reboot}`;
  }
  if (fault.runningTasks !== 0 && haveRemediesFailedElsewhere(cluster, machine)) {
    return `services work on it, and the remedies have not cured the same symptom on another machine; ${reboot}`;
  }
  const isHopeless = remedy === 'replace' && isFailedSuccessor(cluster, machine);
  return isHopeless ? `a new machine has not helped; fix the cause; ${replace}` : undefined;
}

/**
 * True if other machines still can't start tasks after they were repaired. One worker's report is not enough, because
 * it may lie (Safety 17). A new machine that fails like the one that it has replaced counts as two.
 */
function haveRemediesFailedElsewhere(cluster: ClusterWithQuorum, machine: Machine): boolean {
  const { machines, records } = cluster;
  // Once the machine's drain for this repair has begun, failures on other machines no longer stop the repair, so that
  // it isn't left half done (Safety 11).
  if (isDrainedForRemedy(cluster, machine.instance.id)) return false;
  const failing = machines.filter((other) => other !== machine && hasProvenFault(cluster, other.instance.id));
  const uncured = failing.filter(({ instance }) => records.startRepairs?.get(instance.id)?.tried !== undefined);
  const isTrusted = ({ instance }: Machine) => cluster.trustedManagers.has(instance.id);
  return uncured.length >= 2 || uncured.some(isTrusted) || failing.some((other) => isFailedSuccessor(cluster, other));
}

/**
 * True if the machine replaced one that couldn't start tasks either: it is its group's first launch since that
 * replacement.
 */
function isFailedSuccessor({ records, instances }: ClusterWithQuorum, machine: Machine): boolean {
  const replacements = [...(records.startRepairs?.values() ?? [])].flatMap(({ group, tried }) =>
    group === machine.group.name && tried?.remedy === 'replace' ? [tried.at] : [],
  );
  const { group, logicalId, launchedAt } = machine.instance;
  const older = instances.filter(
    (instance) => instance.group === group && instance.logicalId === logicalId && instance.launchedAt < launchedAt,
  );
  return replacements.some((at) => launchedAt >= at && older.every((instance) => instance.launchedAt < at));
}

/** Says why the repair of a machine that can't start tasks must wait for other machines, or returns `undefined`. */
export function whyRemedyWaits(cluster: ClusterWithQuorum, draft: Draft, step: StartRepairStep): string | undefined {
  return whyStillNeeded(cluster, draft, step.machine) ?? whyWaveWaits(cluster, draft, step);
}

/**
 * Says why the machine must keep running now: the managers' quorum, or the majority of its own group (an ensemble),
 * needs it. Neither needs a dead machine (Safety 2 and 19).
 */
function whyStillNeeded(cluster: ClusterWithQuorum, draft: Draft, machine: Machine): string | undefined {
  const { group, logicalId } = machine;
  const isManager = group.spec.flavor === 'swarm-manager';
  if (!isManager && cluster.nodesOf(machine).some(({ role, raft }) => role === 'manager' || raft !== undefined)) {
    return 'the controller demotes it first';
  }
  const isEnsemble = logicalId !== undefined && group.spec.flavors.length > 0;
  if (!isManager && !isEnsemble) return undefined;
  if (draft.dueActions.some((action) => isDrastic(action) || action.kind === 'beginOperation')) {
    return 'the controller works on another machine';
  }
  if (countInService(cluster, group) < machineCount(group.spec) || !allVotersWork(cluster)) {
    return 'another machine is unhealthy or being replaced';
  }
  return isManager ? replacementRefusal(cluster, machine)?.reason : undefined;
}

function whyWaveWaits(cluster: ClusterWithQuorum, draft: Draft, step: StartRepairStep): string | undefined {
  const { machine, fault, remedy } = step;
  const peers = cluster.machines.filter(({ group }) => group.spec.flavor === machine.group.spec.flavor);
  const failing = peers.filter(({ instance }) => hasProvenFault(cluster, instance.id)).length;
  // Repairs wait while many machines fail at once. For a restart or a reboot, count one failing machine fewer, so that
  // a single machine that lies about failing can't postpone it (Safety 17).
  const counted = remedy === 'replace' ? failing : failing - 1;
  return isWave(counted, peers.length) ? waveRefusal(cluster, draft, fault.since)?.reason : undefined;
}

/**
 * True while the controller repairs another machine that can't start tasks, so that this machine's repair must wait.
 * The other machine's turn ends after a fixed time, whatever it reports, so that no machine can block all others
 * (Safety 17).
 */
export function isTurnOfAnother({ records, now }: ClusterWithQuorum, draft: Draft, instanceId: string): boolean {
  const planned = draft.dueActions.flatMap((action) => ('repair' in action ? (action.repair ?? []) : []));
  return [...(records.startRepairs?.values() ?? []), ...planned]
    .filter((other) => other.instanceId !== instanceId)
    .some(({ drainsSince, tried }) => now - (drainsSince ?? tried?.at ?? 0) < LIMITS.suspicion);
}
