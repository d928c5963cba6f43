import {
  DeleteVolumeCommand,
  DescribeInstancesCommand,
  DescribeVolumesCommand,
  type EC2Client,
  TerminateInstancesCommand,
} from '@aws-sdk/client-ec2';
import type { Clock } from '../../../lib/base/clock.ts';
import { TRIAL_TAG } from '../names.ts';
import { untilTrue } from '../until.ts';

/** EC2 may need minutes to terminate a machine that hangs. */
const SECONDS = 20 * 60;

/** Terminates a run's trial machines and deletes their volumes. @throws TooSlowError, AWS's errors */
export async function removeTrialMachines(ec2: EC2Client, clock: Clock, cluster: string): Promise<void> {
  await terminateTrialMachines(ec2, clock, cluster);
  const { Volumes = [] } = await ec2.send(new DescribeVolumesCommand({ Filters: [tagFilter(cluster)] }));
  for (const { VolumeId } of Volumes) await ec2.send(new DeleteVolumeCommand({ VolumeId }));
}

/** @throws TooSlowError, AWS's errors */
export async function terminateTrialMachines(ec2: EC2Client, clock: Clock, cluster: string): Promise<void> {
  const ids = await trialMachines(ec2, cluster);
  if (ids.length === 0) return;
  await ec2.send(new TerminateInstancesCommand({ InstanceIds: [...ids], SkipOsShutdown: true, Force: true }));
  const wait = { what: `${ids.join(', ')} are terminated`, seconds: SECONDS };
  await untilTrue(clock, wait, async () => (await trialMachines(ec2, cluster)).length === 0);
}

async function trialMachines(ec2: EC2Client, cluster: string): Promise<readonly string[]> {
  const alive = { Name: 'instance-state-name', Values: ['pending', 'running', 'stopping', 'stopped', 'shutting-down'] };
  const { Reservations = [] } = await ec2.send(new DescribeInstancesCommand({ Filters: [tagFilter(cluster), alive] }));
  return Reservations.flatMap(({ Instances = [] }) => Instances).flatMap(({ InstanceId }) => InstanceId ?? []);
}

function tagFilter(cluster: string) {
  return { Name: `tag:${TRIAL_TAG}`, Values: [cluster] };
}
