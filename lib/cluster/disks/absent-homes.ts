import type { Cluster } from '../cluster.ts';
import { findAnswer } from '../health/health.ts';
import { isDead } from '../health/status-checks.ts';
import type { AbsentHome } from '../last-known.ts';
import { LIMITS } from '../limits.ts';
import { type Disk, liveMachineAt } from './disks.ts';

/**
 * True if the state of the Swarm is unknown only because the controller has not sent its current health probe yet,
 * although a running manager could answer it.
 */
export function awaitsManagerAnswers(cluster: Cluster): boolean {
  const { swarm, instances, trustedManagers } = cluster;
  const running = instances.filter(({ id, state }) => trustedManagers.has(id) && state === 'running');
  return swarm.kind === 'notAsked' && running.some((manager) => findAnswer(cluster, manager) === undefined);
}

/**
 * Says whether a working machine has this fixed IP address (logical ID). A missing answer alone gives `unknown`, and so
 * neither begins nor ends an absence (Safety 42).
 */
function judgePresence(cluster: Cluster, logicalId: string): 'present' | 'absent' | 'unknown' {
  const machine = liveMachineAt(cluster, logicalId);
  if (machine === undefined || machine.state === 'pending' || isDead(cluster, machine)) return 'absent';

  const isReady = cluster.nodesOn(machine.id).some(({ state }) => state === 'ready');
  if (isReady || cluster.answerOf(machine.id)?.kind === 'answered') return 'present';
  return machine.state === 'unknown' && !awaitsManagerAnswers(cluster) ? 'absent' : 'unknown';
}

function findRecordedAbsence({ input }: Cluster, logicalId: string): AbsentHome | undefined {
  return input.lastKnown?.absentHomes?.find((absence) => absence.logicalId === logicalId);
}

/** Finds the fixed IP addresses where disks with data belong, but whose machine is missing, dead or unreachable. */
export function findAbsentHomes(cluster: Cluster): readonly AbsentHome[] {
  const diskAddresses = new Set(cluster.disks.flatMap(({ record }) => (record.state === 'used' ? record.home : [])));
  return [...diskAddresses].flatMap((logicalId) => {
    const presence = judgePresence(cluster, logicalId);
    if (presence === 'present') return [];
    return findRecordedAbsence(cluster, logicalId) ?? (presence === 'absent' ? { logicalId, since: cluster.now } : []);
  });
}

/**
 * Returns for how many milliseconds a disk's machine has been absent, once that is long enough for a person to consider
 * moving the disk. Otherwise returns `undefined`.
 */
export function measureStrandedTime(cluster: Cluster, { record }: Disk): number | undefined {
  const lasted = cluster.now - (findRecordedAbsence(cluster, record.home)?.since ?? cluster.now);
  if (lasted < LIMITS.stranded || record.state !== 'used') return undefined;
  return judgePresence(cluster, record.home) === 'absent' ? lasted : undefined;
}

/**
 * True if a disk's machine has been gone so long that people will soon be told to move the disk, and the backups have
 * not been checked since. That advice depends on the disk's last backup.
 */
export function needsBackupCheck({ input, records, now }: Cluster): boolean {
  const dueTimes = input.lastKnown?.absentHomes?.map(({ since }) => since + LIMITS.strandedBackups) ?? [];
  return dueTimes.some((due) => due <= now && (records.backupCheck?.at ?? 0) < due);
}
