import type { Records } from '../records.ts';
import { filterUnreadable } from '../unreadable.ts';
import { isVolumeName } from './labels.ts';
import type { DiskRecord } from './records.ts';

type DiskRecords = Pick<Records, 'disks' | 'unreadable'>;

/**
 * The names of volumes with an EBS disk. A machine reserves them before it joins the Swarm, so that Docker can't create
 * local volumes with these names. An existing local volume with such a name is left alone.
 */
export function namesToReserve(records: DiskRecords): readonly string[] {
  const unreadableNames = filterUnreadable(records, 'disks').flatMap(({ id = '' }) => (isVolumeName(id) ? id : []));
  return [...listVolumeNames(records, () => true), ...unreadableNames];
}

/**
 * Lists the volume names that a manager reserves for EBS disks before it starts a restored Swarm. If the manager has a
 * local volume with such a name, it renames that local volume. Volumes that still wait for their first disk are
 * therefore left out, because the local volume may be the only copy of their data.
 */
export function namesToTakeOver(records: DiskRecords): readonly string[] {
  return listVolumeNames(
    records,
    ({ isReserved, isLost, diskId }) => isReserved === true || isLost === true || diskId !== undefined,
  );
}

function listVolumeNames({ disks }: DiskRecords, isIncluded: (record: DiskRecord) => boolean): readonly string[] {
  const records = [...(disks?.values() ?? [])].filter((record) => record.state !== 'ended' && isIncluded(record));
  return records.map(({ volume }) => volume).sort();
}
