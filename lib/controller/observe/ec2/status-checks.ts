import {
  type EC2Client,
  type InstanceStatus,
  type InstanceStatusSummary,
  paginateDescribeInstanceStatus,
} from '@aws-sdk/client-ec2';
import type { Timestamp } from '../../../base/time.ts';
import type { StatusChecks } from '../../../cluster/seen/observation.ts';

/** DescribeInstanceStatus takes at most 100 ids. */
const MAX_IDS = 100;

/** Scheduled EC2 events that end or interrupt an instance. `system-maintenance` usually does neither. */
const INTERRUPTIONS: ReadonlySet<string> = new Set([
  'instance-retirement',
  'instance-stop',
  'instance-reboot',
  'system-reboot',
]);

/**
 * Reads what EC2's status checks have found on these running instances, with one call for up to 1,000 instances in the
 * account.
 */
export async function readStatusChecks(
  ec2: EC2Client,
  instanceIds: readonly string[],
): Promise<ReadonlyMap<string, StatusChecks>> {
  if (instanceIds.length === 0) return new Map();
  const requestedIds = new Set(instanceIds);
  // EC2 refuses a request that has both a page size and instance IDs.
  const pages =
    instanceIds.length <= MAX_IDS
      ? paginateDescribeInstanceStatus({ client: ec2 }, { InstanceIds: [...instanceIds] })
      : paginateDescribeInstanceStatus({ client: ec2, pageSize: 1000 }, {});
  const checksById = new Map<string, StatusChecks>();
  for await (const page of pages) {
    for (const status of page.InstanceStatuses ?? []) {
      const checks = toStatusChecks(status);
      const { InstanceId: id = '' } = status;
      if (requestedIds.has(id) && Object.values(checks).some((finding) => finding !== undefined))
        checksById.set(id, checks);
    }
  }
  return checksById;
}

function toStatusChecks({
  SystemStatus,
  InstanceStatus,
  AttachedEbsStatus,
  Events = [],
}: InstanceStatus): StatusChecks {
  // Find the next scheduled EC2 event that will interrupt the instance, such as its retirement. EC2 still lists an
  // event for up to a week after its end, and only the event's description says that it is over.
  const [next] = Events.filter(
    ({ Code = '', Description = '' }) => INTERRUPTIONS.has(Code) && !/^\[(Completed|Canceled)\]/.test(Description),
  ).sort((a, b) => (a.NotBefore?.getTime() ?? 0) - (b.NotBefore?.getTime() ?? 0));
  return {
    hostFailedSince: findFailureStart(SystemStatus),
    unreachableSince: findFailureStart(InstanceStatus),
    ...(AttachedEbsStatus?.Status === 'impaired' && { isEbsImpaired: true }),
    scheduledEvent: next && { event: next.Code ?? '', at: next.NotBefore?.getTime() },
  };
}

/**
 * Returns since when an EC2 status check has been failing. Without a time from EC2, the failure counts as old (0). That
 * is safe, because the controller acts on it only if the machine doesn't answer either.
 */
function findFailureStart(summary: InstanceStatusSummary | undefined): Timestamp | undefined {
  if (summary?.Status !== 'impaired') return undefined;
  return summary.Details?.find(({ ImpairedSince }) => ImpairedSince !== undefined)?.ImpairedSince?.getTime() ?? 0;
}
