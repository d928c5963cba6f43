import type { PolicySchedule } from './policy.ts';

const HOUR = 3_600_000;
const DAY = 24 * HOUR;

/**
 * When a policy is due next, at `from` or later. Times are milliseconds since the epoch.
 *
 * Schedules that coincide share one snapshot, with the tags and copies of all, and "the highest retention period". AWS
 * doesn't say what that means for counts, and the lab takes the highest count. Source:
 * https://docs.aws.amazon.com/ebs/latest/userguide/dlm-elements.html
 */
export function nextRun(schedules: readonly PolicySchedule[], from: number, enabledAt: number) {
  const at = Math.min(...schedules.map((one) => dueTime(one, from, enabledAt)));
  const due = schedules.filter((one) => dueTime(one, from, enabledAt) === at);
  const longest = due.reduce((a, b) => (b.RetainRule.Count > a.RetainRule.Count ? b : a));
  const schedule: PolicySchedule = {
    ...longest,
    TagsToAdd: due.flatMap(({ TagsToAdd }) => TagsToAdd),
    CrossRegionCopyRules: due.flatMap(({ CrossRegionCopyRules = [] }) => CrossRegionCopyRules),
  };
  return { at, schedule };
}

/**
 * Without a start time, AWS chooses one within the next 24 hours, and the lab takes the latest. Source:
 * https://docs.aws.amazon.com/dlm/latest/APIReference/API_CreateRule.html
 */
function dueTime({ CreateRule: rule }: PolicySchedule, from: number, enabledAt: number): number {
  if ('Interval' in rule) {
    const [first, interval] = [enabledAt + DAY, rule.Interval * HOUR];
    return first + Math.max(0, Math.ceil((from - first) / interval)) * interval;
  }
  const hours = rule.CronExpression.split(' ')[1]?.split(',') ?? [];
  return from + Math.min(...hours.map((hour) => (Number(hour) * HOUR - (from % DAY) + DAY) % DAY));
}
