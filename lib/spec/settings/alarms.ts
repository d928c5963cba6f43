import { ALARMS, type AlarmKey } from '../../base/names.ts';
import { hasSwarm, machineCount, managerGroup } from '../groups/groups.ts';
import type { ClusterSpec } from '../spec.ts';
import { declaredBackups } from './backup.ts';
import { diskBackupOf } from './disks.ts';

const SWARM_ALARMS: readonly AlarmKey[] = [
  'quorum-at-risk',
  'quorum-lost',
  'credentials-old',
  'strangers',
  'volume-waiting',
  'disk-full',
  'refresh-held',
  'managers-silent',
];

/** Lists the alarms of a cluster, leaving out those that could never go off or would always be on. */
export function listClusterAlarms(spec: ClusterSpec): readonly AlarmKey[] {
  const pointless = listUnneededAlarms(spec);
  return ALARMS.filter((key) => !pointless.includes(key));
}

/** Counts a cluster's alarms as CloudWatch bills them: once for each metric. Only `requests-failing` has several. */
export function countBilledAlarms(spec: ClusterSpec): number {
  return listClusterAlarms(spec).reduce((sum, key) => sum + (key === 'requests-failing' ? 3 : 1), 0);
}

function listUnneededAlarms(spec: ClusterSpec): readonly AlarmKey[] {
  const hasBackups = declaredBackups(spec).length > 0 || diskBackupOf(spec) !== undefined;
  const hasWorkers = Object.values(spec.groups).some(({ flavor }) => flavor === 'swarm-worker');
  const unused: AlarmKey[] = [];
  if (!hasBackups) unused.push('backups-old');
  if (!hasWorkers) unused.push('worker-full');
  if (spec.ingress === undefined) unused.push('requests-failing');
  if (!hasSwarm(spec)) return [...unused, ...SWARM_ALARMS];
  return machineCount(managerGroup(spec).group) < 3 ? [...unused, 'quorum-at-risk'] : unused;
}
