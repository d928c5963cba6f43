import { Aws, CfnCondition, Fn } from 'aws-cdk-lib';
import type { CfnLifecyclePolicy } from 'aws-cdk-lib/aws-dlm';
import type { Construct } from 'constructs';
import { BACKUP_SCHEDULES, TAG } from '../../../base/names.ts';
import { hoursOf } from '../../../spec/settings/backup.ts';
import { copyDaysOf } from '../../../spec/settings/disk-backup.ts';
import type { DiskBackupSpec } from '../../../spec/spec.ts';

const HOURS = Array.from({ length: 24 }, (_, hour) => hour);

/**
 * The schedules of one policy. They never coincide: AWS would take one snapshot for both, and may count it among the
 * hourly ones, which expire during a lock.
 */
export function backupSchedules(scope: Construct, backup: DiskBackupSpec): CfnLifecyclePolicy.ScheduleProperty[] {
  const hours = HOURS.filter((hour) => hour % hoursOf(backup) === 0);
  const daily = { ...schedule(BACKUP_SCHEDULES.daily, hours, backup.keep), ...copying(scope, backup) };
  if (backup.hourly === undefined) return [daily];
  const otherHours = HOURS.filter((hour) => !hours.includes(hour));
  return [daily, schedule(BACKUP_SCHEDULES.hourly, otherHours, backup.hourly)];
}

/** @param hours in UTC */
function schedule(name: string, hours: readonly number[], count: number): CfnLifecyclePolicy.ScheduleProperty {
  return {
    name,
    // Everything that finds a backup finds it by the tags of its volume.
    copyTags: true,
    // With a mere interval, AWS would begin at a time of its choice, up to a day later.
    createRule: { cronExpression: `cron(0 ${hours.join(',')} * * ? *)` },
    // All schedules of a policy expire by count or all by age, and a policy can't change that.
    retainRule: { count },
  };
}

function copying(scope: Construct, backup: DiskBackupSpec): CfnLifecyclePolicy.ScheduleProperty {
  if (backup.copyTo === undefined) return {};
  // A rescue deploys the same template in the Region of the copies.
  const isThere = new CfnCondition(scope, 'InRegionOfCopies', {
    expression: Fn.conditionEquals(Aws.REGION, backup.copyTo),
  });
  const rule = {
    Target: backup.copyTo,
    Encrypted: true,
    CopyTags: true,
    RetainRule: { Interval: copyDaysOf(backup), IntervalUnit: 'DAYS' },
  };
  return {
    tagsToAdd: [{ key: TAG.region, value: Aws.REGION }],
    crossRegionCopyRules: Fn.conditionIf(isThere.logicalId, Aws.NO_VALUE, [rule]),
  };
}
