import { GetCommand, PutCommand } from '@aws-sdk/lib-dynamodb';
import * as z from 'zod';
import type { ClusterEntry } from '../cluster-directory.ts';
import { clusterKey, SK } from '../store/keys.ts';
import type { RegionAccess } from './leftover.ts';

const NOTES = z.object({
  /**
   * The past checks of which built images are in use, oldest first: the time of each check, and the EBS volumes that
   * held the Swarm's state then.
   */
  checks: z.array(z.object({ at: z.number(), volumes: z.array(z.string()) })),
  /**
   * Two times for each built image: when it was first pushed, and when a check last found it in use. The key is the
   * beginning of the image's digest.
   */
  used: z.record(z.string(), z.tuple([z.number(), z.number()])),
});

/**
 * The DynamoDB record of when each image that `everswarm deploy` has built was last in use, from which Everswarm
 * decides which images may be deleted. Times are milliseconds since the epoch.
 */
export type ImageNotes = z.output<typeof NOTES>;

const keyOf = (cluster: string) => ({ pk: clusterKey(cluster), sk: SK.images });

/**
 * Reads which images were in use when. Unreadable notes count as none, which keeps more images. @throws AWS's errors
 */
export async function readImageNotes({ dynamo }: RegionAccess, { cluster, table }: ClusterEntry): Promise<ImageNotes> {
  const { Item } = await dynamo.send(new GetCommand({ TableName: table, Key: keyOf(cluster), ConsistentRead: true }));
  return NOTES.safeParse(Item).data ?? { checks: [], used: {} };
}

/** Replaces the image notes as a whole, so that a check is never stored without its images. @throws AWS's errors */
export async function writeImageNotes({ dynamo }: RegionAccess, entry: ClusterEntry, notes: ImageNotes): Promise<void> {
  await dynamo.send(new PutCommand({ TableName: entry.table, Item: { ...keyOf(entry.cluster), ...notes } }));
}
