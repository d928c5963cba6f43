import { ALARMS, type AlarmKey } from '../../base/names.ts';
import { hasSwarm, machineCount, managerGroup } from '../groups/groups.ts';
import type { ClusterSpec } from '../spec.ts';
import { declaredBackups } from './backup.ts';
import { diskBackupOf } from './disks.ts';

const OF_A_SWARM: readonly AlarmKey[] = [
  'quorum-at-risk',
  'quorum-lost',
  'credentials-old',
  'strangers',
  'volume-waiting',
  'disk-full',
  'refresh-held',
  'managers-silent',
];

/** The alarms of a cluster. It has none that could never go off, or always would. */
export function alarmsOf(spec: ClusterSpec): readonly AlarmKey[] {
  const pointless = pointlessAlarms(spec);
  return ALARMS.filter((key) => !pointless.includes(key));
}

/** CloudWatch bills an alarm once for each of its metrics. Only `requests-failing` has several. */
export function billedAlarmsOf(spec: ClusterSpec): number {
  return alarmsOf(spec).reduce((sum, key) => sum + (key === 'requests-failing' ? 3 : 1), 0);
}

function pointlessAlarms(spec: ClusterSpec): readonly AlarmKey[] {
  const hasBackups = declaredBackups(spec).length > 0 || diskBackupOf(spec) !== undefined;
  const hasWorkers = Object.values(spec.groups).some(({ flavor }) => flavor === 'swarm-worker');
  const unused: AlarmKey[] = [];
  if (!hasBackups) unused.push('backups-old');
  if (!hasWorkers) unused.push('worker-full');
  if (spec.ingress === undefined) unused.push('requests-failing');
  if (!hasSwarm(spec)) return [...unused, ...OF_A_SWARM];
  return machineCount(managerGroup(spec).group) < 3 ? [...unused, 'quorum-at-risk'] : unused;
}
