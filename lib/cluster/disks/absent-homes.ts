import type { Cluster } from '../cluster.ts';
import { answerOf } from '../health/health.ts';
import { isDead } from '../health/status-checks.ts';
import type { AbsentHome } from '../last-known.ts';
import { LIMITS } from '../limits.ts';
import { type Disk, liveMachineAt } from './disks.ts';

/** True if the pass has not asked the managers, although one could answer. */
export function awaitsAnswers(cluster: Cluster): boolean {
  const { swarm, instances, trustedManagers } = cluster;
  const running = instances.filter(({ id, state }) => trustedManagers.has(id) && state === 'running');
  return swarm.kind === 'notAsked' && running.some((one) => answerOf(cluster, one) === undefined);
}

/** A missing answer alone neither begins nor ends an absence (Safety 42). */
function presenceAt(cluster: Cluster, logicalId: string): 'present' | 'absent' | 'unknown' {
  const machine = liveMachineAt(cluster, logicalId);
  if (machine === undefined || machine.state === 'pending' || isDead(cluster, machine)) return 'absent';

  const isReady = cluster.nodesOn(machine.id).some(({ state }) => state === 'ready');
  if (isReady || cluster.answerOf(machine.id)?.kind === 'answered') return 'present';
  return machine.state === 'unknown' && !awaitsAnswers(cluster) ? 'absent' : 'unknown';
}

function lastAbsenceOf({ input }: Cluster, logicalId: string): AbsentHome | undefined {
  return input.lastKnown?.absentHomes?.find((one) => one.logicalId === logicalId);
}

/** The homes with data that have no machine, or only one that is dead or out of reach. */
export function absentHomes(cluster: Cluster): readonly AbsentHome[] {
  const homes = new Set(cluster.disks.flatMap(({ record }) => (record.state === 'used' ? record.home : [])));
  return [...homes].flatMap((logicalId) => {
    const presence = presenceAt(cluster, logicalId);
    if (presence === 'present') return [];
    return lastAbsenceOf(cluster, logicalId) ?? (presence === 'absent' ? { logicalId, since: cluster.now } : []);
  });
}

/** For how many milliseconds the disk's home has been absent; `undefined` unless a person should think of a move. */
export function strandedFor(cluster: Cluster, { record }: Disk): number | undefined {
  const lasted = cluster.now - (lastAbsenceOf(cluster, record.home)?.since ?? cluster.now);
  if (lasted < LIMITS.stranded || record.state !== 'used') return undefined;
  return presenceAt(cluster, record.home) === 'absent' ? lasted : undefined;
}

/** True if a disk will soon be stranded, and the hourly check may have missed its last backup. */
export function needsBackupCheck({ input, records, now }: Cluster): boolean {
  const dueTimes = input.lastKnown?.absentHomes?.map(({ since }) => since + LIMITS.strandedBackups) ?? [];
  return dueTimes.some((due) => due <= now && (records.backupCheck?.at ?? 0) < due);
}
