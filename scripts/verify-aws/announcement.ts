import { UNIT_PRICES } from '../../lib/spec/cost/prices.ts';
import type { Account } from './account.ts';
import { BACKUP_HOURS } from './cluster/scheduled-backup.ts';
import { MANAGERS, WORKERS, ZONES } from './cluster/spec.ts';
import type { RunNames } from './names.ts';

/**
 * The machines that a run can use, with dollars per hour in us-east-1.
 * Source: https://aws.amazon.com/ec2/pricing/on-demand/
 */
export const MACHINE_TYPES = { 't4g.small': 0.0168, 'c6g.medium': 0.034 } as const;
export type MachineType = keyof typeof MACHINE_TYPES;

/**
 * The types that an account on AWS's free plan can launch.
 * Source: https://github.com/RhinoSecurityLabs/cloudgoat/issues/375
 */
export const FREE_PLAN_TYPES: readonly MachineType[] = ['t4g.small'];

/** An estimate: on AWS, CloudFormation takes much longer than in the lab. */
const HOURS = 1.5;
/** The cluster's machines and one trial machine. */
const MACHINES = MANAGERS + WORKERS + 1;
const HOURS_PER_MONTH = 730;

/** Dollars per hour in us-east-1, without free tiers. Sources: the pricing pages of VPC, EBS and CloudWatch. */
const OTHER_COSTS = [
  // Each machine has a public IPv4 address, and the load balancer one in each zone.
  (MACHINES + ZONES) * UNIT_PRICES.ipv4,
  UNIT_PRICES.balancer,
  // Each machine has a root volume, and each manager another volume: gp3, 30 GiB.
  ((MACHINES + MANAGERS) * 30 * 0.08) / HOURS_PER_MONTH,
  // A last snapshot of each manager's volume, if it were full, and the output of `exec`.
  (MANAGERS * 30 * 0.05) / HOURS_PER_MONTH + 0.04 * 0.09,
  // The project: two secrets, and 3 GiB of disks with their snapshots.
  (2 * 0.4 + 3 * (0.08 + 0.05)) / HOURS_PER_MONTH,
  // Ten metrics, ten alarms and a dashboard.
  (10 * 0.3 + 10 * 0.1 + 3) / HOURS_PER_MONTH,
];

/** What a run costs in us-east-1, in dollars. Rounded up to ten cents, for CPU credits, Lambda and other small things. */
export function dollarsOf(type: MachineType, hours = HOURS): number {
  const perHour = OTHER_COSTS.reduce((sum, cost) => sum + cost, MACHINES * MACHINE_TYPES[type]);
  return Math.ceil(perHour * hours * 10) / 10;
}

interface AnnouncedRun {
  readonly names: RunNames;
  readonly type: MachineType;
  readonly zones: readonly string[];
  readonly awaitsBackup: boolean;
}

/** What a run will do, for the person who must allow it. */
export function announcement(
  { id, region, caller }: Account,
  { names, type, zones, awaitsBackup }: AnnouncedRun,
): readonly string[] {
  const hours = awaitsBackup ? HOURS + BACKUP_HOURS : HOURS;
  return [
    `Account ${id} in ${region}, as ${caller}`,
    '',
    'This creates a small cluster, deploys a project to it, terminates and replaces its machines, and measures what AWS',
    'does. Then it removes everything that it has created. It changes nothing else in the account.',
    '',
    `  stack ${names.stack}`,
    `    ${MANAGERS} managers, ${WORKERS} worker and 1 trial machine at a time: ${type} in ${zones.join(', ')}`,
    `    a VPC, ${MANAGERS} Elastic IP addresses, a load balancer, and the functions, roles and alarms of a cluster`,
    `    policies for hourly backups without locks, and snapshots of each manager's volume`,
    '    a role for a service, with its token; two roles that deploy and operate',
    '  the project, which your Docker builds',
    '    two disks of up to 2 GiB with their snapshots, a repository in ECR, and a stored secret',
    `  stack ${names.toolkitStack}`,
    '    roles and a bucket, for the CDK',
    '',
    `It takes up to ${hours * 60} minutes and costs about $${dollarsOf(type, hours).toFixed(2)} in us-east-1, ` +
      'and up to twice as much elsewhere.',
  ];
}
