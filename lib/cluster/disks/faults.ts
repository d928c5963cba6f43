import type { Cluster } from '../cluster.ts';
import type { MachineSpace } from '../seen/observation.ts';
import type { Disk } from './disks.ts';
import type { DiskFault, DiskRemount } from './records.ts';

/** What follows the name of a disk. */
export const FAULT_WORDS: Readonly<Record<DiskFault, string>> = {
  'read-only': 'has turned read-only',
  failing: 'has errors',
};

/** The remount of the volume's present disk, also one that is done. */
export function remountOf({ record }: Pick<Disk, 'record'>): DiskRemount | undefined {
  return record.remount?.diskId === record.diskId ? record.remount : undefined;
}

/** The remount that the controller works on. A person's order comes first. */
export function openRemountOf(disk: Disk): DiskRemount | undefined {
  const remount = remountOf(disk);
  return disk.order === undefined && remount?.step !== 'done' ? remount : undefined;
}

/** True if EC2 says that one of the machine's EBS volumes completes no I/O. It doesn't say which. */
export function hasImpairedEbs({ observation }: Cluster, instanceId: string | undefined): boolean {
  return observation.statusChecks?.get(instanceId ?? '')?.isEbsImpaired === true;
}

/** What a machine has said about its own disks in this pass. */
export function reportedSpace(cluster: Cluster, instanceId: string): MachineSpace | undefined {
  const answer = cluster.answerOf(instanceId);
  return answer?.kind === 'answered' ? answer.probe : cluster.observation.network?.get(instanceId)?.space;
}
