import { Aws, CfnCondition, Fn } from 'aws-cdk-lib';
import type { CfnLifecyclePolicy } from 'aws-cdk-lib/aws-dlm';
import type { Construct } from 'constructs';
import { BACKUP_SCHEDULES, TAG } from '../../../base/names.ts';
import { backupIntervalHours } from '../../../spec/settings/backup.ts';
import { computeCopyRetentionDays } from '../../../spec/settings/disk-backup.ts';
import type { DiskBackupSpec } from '../../../spec/spec.ts';

const HOURS = Array.from({ length: 24 }, (_, hour) => hour);

/**
 * The daily and hourly schedules of a backup policy. They never run in the same hour, because AWS would take one
 * snapshot for both and might count it as hourly, so that it would expire while it is still locked.
 */
export function backupSchedules(scope: Construct, backup: DiskBackupSpec): CfnLifecyclePolicy.ScheduleProperty[] {
  const hours = HOURS.filter((hour) => hour % backupIntervalHours(backup) === 0);
  const daily = { ...buildSchedule(BACKUP_SCHEDULES.daily, hours, backup.keep), ...crossRegionCopyRule(scope, backup) };
  if (backup.hourly === undefined) return [daily];
  const otherHours = HOURS.filter((hour) => !hours.includes(hour));
  return [daily, buildSchedule(BACKUP_SCHEDULES.hourly, otherHours, backup.hourly)];
}

/** A schedule that keeps the newest `count` snapshots. @param hours the hours of the day, in UTC */
function buildSchedule(name: string, hours: readonly number[], count: number): CfnLifecyclePolicy.ScheduleProperty {
  return {
    name,
    // Each snapshot gets its volume's tags, because Everswarm finds backups by those tags.
    copyTags: true,
    // The schedule is a cron expression, because with an interval AWS would begin at a time of its choice, up to a day
    // later.
    createRule: { cronExpression: `cron(0 ${hours.join(',')} * * ? *)` },
    // Snapshots always expire by count, because the schedules of a policy must all expire by count or all by age, and
    // an existing policy can't switch.
    retainRule: { count },
  };
}

function crossRegionCopyRule(scope: Construct, backup: DiskBackupSpec): CfnLifecyclePolicy.ScheduleProperty {
  if (backup.copyTo === undefined) return {};
  // After a disaster, the same template is deployed in the Region of the copies, where it must not copy to itself.
  const isRegionOfCopies = new CfnCondition(scope, 'InRegionOfCopies', {
    expression: Fn.conditionEquals(Aws.REGION, backup.copyTo),
  });
  const rule = {
    Target: backup.copyTo,
    Encrypted: true,
    CopyTags: true,
    RetainRule: { Interval: computeCopyRetentionDays(backup), IntervalUnit: 'DAYS' },
  };
  return {
    tagsToAdd: [{ key: TAG.region, value: Aws.REGION }],
    crossRegionCopyRules: Fn.conditionIf(isRegionOfCopies.logicalId, Aws.NO_VALUE, [rule]),
  };
}
