import { momentInWords } from '../../base/text/words.ts';
import { computeNextBackupTime } from '../../cluster/disks/backups.ts';
import { copyRegionOf } from '../../spec/settings/disk-backup.ts';
import type { DiskBackupSpec } from '../../spec/spec.ts';

export interface FirstProtection {
  /**
   * The protection of backups that `swarm.yaml` asks for, such as `locked or copied to eu-west-1`. The text fits after
   * "no backup is" and after "not".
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
 * Says when a volume gets its first backup that is locked against deletion or copied to another Region. Only scheduled
 * backups at the interval `every` get that protection, so it begins with the next of them.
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
