import * as z from 'zod';
import { type Stored, time } from '../stored.ts';

/** What protects the data of one volume. An absent time means that there is no such backup. */
export type BackupSummary = Stored<typeof BACKUP_SUMMARY>;
const BACKUP_SUMMARY = z.object({
  /** When the newest backup of the schedule `every` began. */
  daily: time.optional(),
  /** When the last lock ends that no user can remove. */
  lockedUntil: time.optional(),
  /** @default the cluster copies nothing */
  copy: z
    .object({
      region: z.string(),
      /** The time of the data in the newest complete copy. */
      takenAt: time.optional(),
      lockedUntil: time.optional(),
      /** Why the Region didn't say. The controller's record then has the times that it last knew. */
      unknown: z.string().optional(),
    })
    .optional(),
});

/** What the controller last knew about the backups of one volume. */
export type CheckedBackups = Stored<typeof CHECKED_BACKUPS>;
export const CHECKED_BACKUPS = z.object({
  /** When the controller first looked. */
  since: time,
  /** When the newest backup began; `undefined`: there is none. */
  newest: time.optional(),
  /** The same for the complete backup that a restore of a disk would take. */
  restorable: time.optional(),
  // The rest is only for disks with `hourly`, `lock` or `copyTo`.
  ...BACKUP_SUMMARY.shape,
  /** The schedules, and when the controller first and last checked them. Nothing is late that was due earlier. */
  watched: z.object({ schedules: z.string(), since: time, until: time }).optional(),
  /** Each check since then has left a backup without its lock. */
  unlocked: z.object({ since: time, region: z.string(), why: z.string() }).optional(),
});
