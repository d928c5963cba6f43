/** Takes snapshots of disks. It is apart from `disk-snapshots.ts`, because some functions may only read snapshots. */

import { CreateSnapshotCommand, type EC2Client } from '@aws-sdk/client-ec2';
import { TAG } from '../../base/names.ts';
import type { VolumeMark } from '../../cluster/seen/observation.ts';
import { FAILED_DISK_MARK, formatReleaseDescription, type SnapshotRelease } from './disk-snapshots.ts';

/**
 * Why a snapshot of a disk is taken: a person wants a `backup`, the disk is new (`first`), is about to be deleted
 * (`last`) or has failed (`failure`), or `everswarm deploy` is about to make a `release`. Only that last kind expires.
 */
export type SnapshotPurpose =
  { readonly kind: 'backup' | 'first' | 'last' | 'failure' } | ({ readonly kind: 'release' } & SnapshotRelease);

export interface SnapshotSource {
  readonly cluster: string;
  /** The volume's name in Docker. */
  readonly volume: string;
  /** The EBS volume ID of the disk. */
  readonly id: string;
}

/** With `DryRun`, a call only checks the caller's rights, and throws `DryRunOperation` if they suffice. */
export type DryRunOption = { readonly DryRun?: true };

/**
 * Takes a snapshot with the caller's own rights. It has the data of this moment, but may stay pending for hours.
 * @returns its id
 * @throws AWS's errors; `isSnapshotTooSoon` recognises the transient ones
 */
export async function takeDiskSnapshot(
  ec2: EC2Client,
  source: SnapshotSource,
  purpose: SnapshotPurpose,
  { abortSignal, ...dryRun }: DryRunOption & { readonly abortSignal?: AbortSignal } = {},
): Promise<string | undefined> {
  const { cluster, volume, id } = source;
  const { Description, tags } = describePurpose(source, purpose);
  const allTags = { [TAG.cluster]: cluster, [TAG.volume]: volume, Name: `${cluster}/${volume}`, ...tags };
  const Tags = Object.entries(allTags).map(([Key, Value]) => ({ Key, Value }));
  const TagSpecifications = [{ ResourceType: 'snapshot' as const, Tags }];
  const input = { VolumeId: id, Description, TagSpecifications, ...dryRun };
  return (await ec2.send(new CreateSnapshotCommand(input), { abortSignal })).SnapshotId;
}

function describePurpose(source: SnapshotSource, purpose: SnapshotPurpose) {
  switch (purpose.kind) {
    case 'backup':
      return { Description: `A backup of ${source.volume}`, tags: { [TAG.madeBy]: 'operator' } };
    case 'first':
      return { Description: `The first backup of ${source.volume}`, tags: { [TAG.madeBy]: 'controller' } };
    case 'last':
      return {
        Description: `The last snapshot of ${source.volume}`,
        tags: { [TAG.mark]: 'retired' satisfies VolumeMark },
      };
    case 'failure':
      return {
        Description: `${source.volume} after its disk had failed. It is no backup.`,
        tags: { [TAG.madeBy]: 'controller', [TAG.mark]: FAILED_DISK_MARK },
      };
    case 'release':
      return {
        Description: formatReleaseDescription(source, purpose),
        tags: { [TAG.stack]: purpose.stack, [TAG.release]: purpose.id },
      };
  }
}
