import { momentInWords } from '../../base/text/words.ts';
import { computeNextBackupTime } from '../../cluster/disks/backups.ts';
import { copyRegionOf } from '../../spec/settings/disk-backup.ts';
import type { DiskBackupSpec } from '../../spec/spec.ts';

export interface FirstProtection {
  /**
   * Names the protection that `swarm.yaml` asks for and that the volume's backups still lack, such as `locked or copied
   * to eu-west-1`. Messages print this text after "no backup is" or after "not".
   */
  readonly missing: string;
  /**
   * When the next backup that gets a deletion lock or a copy in another Region is due, in milliseconds since the epoch.
   */
  readonly dueAt: number;
  /**
   * A complete sentence that says when the next backup that gets a deletion lock or a copy in another Region is due.
   */
  readonly due: string;
}

/**
 * Says when a volume will get its first backup that is locked against deletion or copied to another Region. That is the
 * time of the next regular backup, at the interval `every` in `swarm.yaml`, because other backups are neither locked
 * nor copied.
 * @returns `undefined` if `swarm.yaml` asks for neither a lock nor a copy
 */
export function describeFirstProtection(
  backup: DiskBackupSpec | undefined,
  ownRegion: string,
  now: number,
): FirstProtection | undefined {
  const copyRegion = copyRegionOf(backup, ownRegion);
  const features = [...(backup?.lock ? ['locked'] : []), ...(copyRegion ? [`copied to ${copyRegion}`] : [])];
  if (backup === undefined || features.length === 0) return undefined;
  const dueAt = computeNextBackupTime(now, backup);
  const due = `The next backup that is ${features.join(' and ')} is due at ${momentInWords(dueAt)}, and can take some hours.`;
  return { missing: features.join(' or '), dueAt, due };
}
