import type { RegionSettings } from './settings.ts';

/** How long AWS's own work takes. `instant`: as long as this computer needs. `ec2`: as long as published for AWS. */
export type Pace = 'instant' | 'ec2';

export const DEFAULT_PACE: Pace = 'instant';

/** @throws PaceError */
export function paceNamed(name: string): Pace {
  if (name === 'instant' || name === 'ec2') return name;
  throw new PaceError(name);
}

export class PaceError extends Error {
  readonly code = 'Pace';
  constructor(name: string) {
    super(`--pace is ${JSON.stringify(name)}. Use "instant" or "ec2".`);
    this.name = 'PaceError';
  }
}

/**
 * The instance status checks of two machines that turned their network off. Source: the recorded status checks in
 * docs/dev/aws-facts.md. The lab assumes the same delays for the checks of a host and of volumes.
 */
export const RECORDED_STATUS_CHECKS = [
  { statusCheckMilliseconds: 252_000, impairedSinceMilliseconds: 206_000 },
  { statusCheckMilliseconds: 363_000, impairedSinceMilliseconds: 203_000 },
] as const satisfies readonly Partial<RegionSettings>[];

/** How long AWS needs, in milliseconds, as far as it is published. `npm run verify:aws` measures each of them. */
export const EC2_DELAYS = {
  // 4.9 s from `pending` to `running`. Then 7 to 20 s until the system answers, of which the lab's own machines need
  // 2 to 4 s. Source: daemonology.net, "EC2 boot time benchmarking" (2021, c5.xlarge).
  pendingMilliseconds: 5_000,
  firmwareMilliseconds: 10_000,
  // EC2 cuts the power if a system "does not cleanly shut down within a few minutes". Source: EC2 API Reference,
  // RebootInstances. For terminations AWS publishes no figure.
  cleanStopMilliseconds: 4 * 60_000,
  ...RECORDED_STATUS_CHECKS[0],
  // "Starting with a couple of seconds of wait time". Source: EC2 Developer Guide, "Eventual consistency".
  instanceVisibleMilliseconds: 2_000,
  // 0.5 to 1 s. Source: github.com/boto/boto3/issues/2701.
  invocationVisibleMilliseconds: 500,
  // The agent reports its health every five minutes. Source: README of amazon-ssm-agent, `HealthFrequencyMinutes`.
  agentLostMilliseconds: 5 * 60_000,
  // Assumptions, because AWS publishes no figures. Logs of Terraform mostly show 20 to 30 s for a termination.
  // The lab assumes the same on a dead host, where it may take far longer.
  shutdownMilliseconds: 30_000,
  powerCutNoticeMilliseconds: 60_000,
  attachMilliseconds: 2_000,
  createVolumeMilliseconds: 2_000,
  eventDelayMilliseconds: 1_000,
} as const satisfies Partial<RegionSettings>;

/** How long Systems Manager needs for a command, besides the time of its script. */
export const SSM_DELAYS = {
  invocationVisibleMilliseconds: EC2_DELAYS.invocationVisibleMilliseconds,
  // One recording of 2019. Source: cloud-custodian, tests/data/placebo/test_ssm_send_command.
  deliveryMilliseconds: 400,
  // An assumption, because AWS publishes no figure.
  resultMilliseconds: 400,
} as const satisfies Partial<RegionSettings>;

export const PACES: Readonly<Record<Pace, Partial<RegionSettings>>> = {
  instant: {},
  ec2: {
    ...EC2_DELAYS,
    // Only status checks show a dead host. Source: EC2 User Guide, "Status checks for Amazon EC2 instances".
    terminatesDeadInstances: false,
    // A termination includes a clean shutdown. Source: EC2 API Reference, TerminateInstances.
    terminateHow: 'clean',
    // "Within 60 seconds", all name servers know a change. Source: Route 53 API Reference, ChangeResourceRecordSets.
    recordMilliseconds: 60_000,
    // Source: aws-cloudformation/aws-cloudformation-resource-providers-ssm, `CreateHandler.java` for documents.
    documentMilliseconds: 30_000,
    ...SSM_DELAYS,
    // Assumptions, because AWS publishes no figures.
    lastRunMilliseconds: 2_000,
    certificateMilliseconds: 2 * 60_000,
    // For a small volume. Large ones take hours.
    snapshotMilliseconds: 30_000,
    optimizeVolumeMilliseconds: 5 * 60_000,
    // A new size takes effect after "a few seconds". Source: EBS User Guide, "Monitor the progress of volume modifications".
    modifyVolumeMilliseconds: 5_000,
  },
};
