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
  const unknown = filterUnreadable(records, 'disks').flatMap(({ id = '' }) => (isVolumeName(id) ? id : []));
  return [...listVolumeNames(records, () => true), ...unknown];
}

/**
 * The volume names that a manager reserves before it starts a restored Swarm. The manager renames a local volume with
 * such a name. So names that still wait for their first disk are left out, as their local volume may be the only data.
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
