import { DescribeVolumesCommand, type EC2Client } from '@aws-sdk/client-ec2';
import { clusterFilter } from '../../../lib/aws/calls/aws-fields.ts';
import { readAllSnapshots } from '../../../lib/aws/ec2/disk-snapshots.ts';
import { TAG } from '../../../lib/base/names.ts';
import { TooSlowError, untilTrue } from '../until.ts';
import type { Measuring } from './measure.ts';

/** Until the next full hour, an hour in which AWS begins, and half an hour until the snapshot is complete. */
export const BACKUP_HOURS = 2.5;

type BackupTrial = Pick<Measuring, 'names' | 'clock' | 'findings' | 'tell' | 'awaitsBackup'> & {
  readonly clients: { readonly ec2: EC2Client };
};

/** Checks that AWS has backed up each volume. Unless the run waits, a missing backup proves nothing. */
export async function checkScheduledBackup(trial: BackupTrial): Promise<void> {
  const { names, clients, clock, findings, tell, awaitsBackup } = trial;
  const look = () => countBackups(clients.ec2, names.cluster);
  if (awaitsBackup) {
    tell(`waiting up to ${BACKUP_HOURS * 60} minutes for AWS's scheduled backups`);
    const wait = { what: 'each volume has a backup', seconds: BACKUP_HOURS * 3_600 };
    await untilTrue(clock, wait, async () => (await look()).isComplete).catch((error: unknown) => {
      if (!(error instanceof TooSlowError)) throw error;
    });
  }
  const { isComplete, found } = await look();
  if (isComplete || awaitsBackup) findings.check('scheduled-backup', isComplete, found);
  else findings.skipped.set('scheduled-backup', `${found} so far. To wait for the others, add --backup`);
}

/** It reads the snapshots as a restore does, so a backup without its volume's tags doesn't count. */
async function countBackups(ec2: EC2Client, cluster: string) {
  const Filters = [...clusterFilter(cluster), { Name: 'tag-key', Values: [TAG.backup] }];
  const { Volumes = [] } = await ec2.send(new DescribeVolumesCommand({ Filters }));
  const { ofLogicalIds, ofDisks } = await readAllSnapshots(ec2, cluster);
  const taken = [...ofLogicalIds, ...ofDisks].filter(({ schedule, state }) => schedule && state === 'completed');
  const count = Volumes.filter(({ VolumeId }) => taken.some(({ volumeId }) => volumeId === VolumeId)).length;
  return { isComplete: count > 0 && count === Volumes.length, found: `${count} of ${Volumes.length} volumes have one` };
}
