import * as z from 'zod';
import { type Stored, time } from '../stored.ts';

/** The backups that protect the data of one volume. A missing time means that there is no such backup. */
export type BackupSummary = Stored<typeof BACKUP_SUMMARY>;
const BACKUP_SUMMARY = z.object({
  /** When the newest regular backup began. The setting `every` gives the interval of these backups. */
  daily: time.optional(),
  /** When the last of the backups' locks ends, counting only locks that no user can remove. */
  lockedUntil: time.optional(),
  /** The volume's copies in another Region. @default the cluster copies no backups */
  copy: z
    .object({
      region: z.string(),
      /** When the data in the newest complete copy was backed up. */
      takenAt: time.optional(),
      lockedUntil: time.optional(),
      /**
       * The error with which the Region of the copies failed to list them. If it is set, `takenAt` and `lockedUntil`
       * are the last values that were known.
       */
      unknown: z.string().optional(),
    })
    .optional(),
});

/** What the controller last knew about the backups of one volume. */
export type CheckedBackups = Stored<typeof CHECKED_BACKUPS>;
export const CHECKED_BACKUPS = z.object({
  /** When the controller first checked this volume's backups. */
  since: time,
  /** When the newest backup began, or `undefined` if there is no backup. */
  newest: time.optional(),
  /** When the complete backup began that a restore of the disk would use. */
  restorable: time.optional(),
  // The fields from here on describe a volume's schedules, locks and copies. They are set only if the backup settings
  // in `swarm.yaml` include `hourly`, `lock` or `copyTo`.
  ...BACKUP_SUMMARY.shape,
  /**
   * The backup schedules that the controller has been checking, with the times of its first (`since`) and last
   * (`until`) check of them. A backup that was due before `since` never counts as late.
   */
  watched: z.object({ schedules: z.string(), since: time, until: time }).optional(),
  /** Since when every check has failed to lock a backup, in which Region, and why. */
  unlocked: z.object({ since: time, region: z.string(), why: z.string() }).optional(),
});
