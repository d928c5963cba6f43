import * as z from 'zod';
import { RECORD_KINDS } from '../../cluster/open-records.ts';
import type { RecordId, RecordKind, RecordOf } from '../../cluster/records.ts';
import { TROUBLE_KINDS } from '../../cluster/swarm-events.ts';
import { DISK, DISK_ORDER } from './disk-items.ts';
import { count, type Item, type ItemKey, maybe, read, time } from './items.ts';
import { JOBS } from './job-items.ts';
import { SCALING } from './replica-items.ts';

/** How the records of one kind are stored. */
interface StoredKind<R> {
  /** The item's sort key. If it ends with `#`, the record's id follows. */
  readonly key: string;
  /** Names a record in messages. Its id follows. */
  readonly words: string;
  /** Reads an item. `undefined` if an operator has withdrawn the record. */
  readonly schema: z.ZodType<R | undefined>;
  /** Returns what the item holds. @default the record's fields */
  attributes?(record: R): object;
}

const LAUNCH = z.object({
  slot: z.string(),
  group: z.string(),
  generation: z.number().int().positive(),
  count,
  request: z.object({
    clientToken: z.string(),
    launchTemplate: z.object({ id: z.string(), version: z.string() }),
    imageId: z.string(),
    instanceType: z.string(),
    userData: z.string(),
    count,
    placement: z.discriminatedUnion('kind', [
      z.object({
        kind: z.literal('interface'),
        interfaceId: z.string(),
        volumeId: maybe(z.string()),
        volumeHistory: z.enum(['used', 'snapshot']).optional(),
      }),
      z.object({ kind: z.literal('subnet'), subnetId: z.string() }),
    ]),
    rootVolume: maybe(
      z.object({ deviceName: z.string(), sizeGiB: maybe(z.number()), type: z.string(), keyArn: z.string().optional() }),
    ),
    tags: z.record(z.string(), z.string()),
  }),
  state: z.enum(['intended', 'launched', 'failed']),
  instanceIds: z.array(z.string()),
  intendedAt: time,
  launchedAt: maybe(time),
  confirmedAt: maybe(time),
  failures: count,
  lastError: maybe(z.string()),
  refusedImage: maybe(z.boolean()),
  madeVolumeId: maybe(z.string()),
  earlier: z.array(z.object({ instanceIds: z.array(z.string()), launchedAt: time })).default([]),
});

const BEGUN = { instanceId: z.string(), since: time };

/** Every kind of record. `../cluster/records.ts` explains them. */
const KINDS: { readonly [K in RecordKind]: StoredKind<RecordOf<K>> } = {
  launches: { key: 'STATE#LAUNCH#', words: 'the launch record of', schema: LAUNCH },
  genesis: {
    key: 'STATE#GENESIS',
    words: 'the genesis',
    schema: z.object({
      seed: z.string(),
      claimedAt: time,
      clusterId: maybe(z.string()),
      begunOn: maybe(z.string()),
    }),
  },
  suspicions: {
    key: 'STATE#SUSPICION#',
    words: 'the suspicion of',
    schema: z.object({ instanceId: z.string(), symptom: z.string(), since: time, restartedAt: maybe(time) }),
  },
  operations: {
    key: 'STATE#OPERATION#',
    words: 'the operation of',
    schema: z.discriminatedUnion('kind', [
      z.object({ ...BEGUN, kind: z.enum(['leaving', 'rolling', 'handed-over']) }),
      z.object({ ...BEGUN, kind: z.literal('settings'), hash: z.string(), appliedAt: time }),
    ]),
  },
  missingVolumes: {
    key: 'STATE#MISSING-VOLUME#',
    words: 'the missing volume of',
    schema: z.object({
      logicalId: z.string(),
      since: time,
      givenUp: z.boolean().optional(),
      madeVolumeId: maybe(z.string()),
    }),
  },
  mode: {
    key: 'STATE#MODE',
    words: 'the mode',
    schema: z.object({ mode: z.enum(['active', 'removing']) }).transform(({ mode }) => mode),
    attributes: (mode) => ({ mode }),
  },
  rollouts: {
    key: 'STATE#ROLLOUT#',
    words: 'the rollout of',
    schema: z.object({
      group: z.string(),
      good: maybe(z.object({ version: z.number().int().positive(), hash: z.string() })),
      pause: maybe(z.object({ hash: z.string(), by: z.string(), reason: z.string(), at: time })),
      resumedAt: maybe(time),
    }),
  },
  outage: {
    key: 'STATE#OUTAGE',
    words: 'the replacement of the only manager',
    schema: z.object({
      logicalId: z.string(),
      instanceId: z.string(),
      hash: z.string(),
      consent: z.enum(['order', 'window']),
      at: time,
      problem: maybe(z.string()),
      failing: maybe(z.object(BEGUN)),
    }),
  },
  recovery: {
    key: 'STATE#RECOVERY',
    words: 'the recovery',
    schema: z
      .object({
        recovery: maybe(
          z.object({
            survivor: z.string(),
            clusterId: z.string(),
            snapshots: z.record(z.string(), z.string()).optional(),
            by: z.string(),
            requestedAt: time,
          }),
        ),
        begunAt: time.optional(),
      })
      .transform(({ recovery, begunAt }) => recovery && { ...recovery, ...(begunAt !== undefined && { begunAt }) }),
  },
  rotation: {
    key: 'STATE#ROTATION',
    words: 'the rotation of the join tokens',
    schema: z.object({ at: time, generations: z.record(z.string(), count) }),
  },
  pause: {
    key: 'STATE#PAUSE',
    words: 'the pause of the controller',
    schema: z
      .object({ pause: maybe(z.object({ by: z.string(), reason: z.string(), at: time })) })
      .transform(({ pause }) => pause),
  },
  retry: {
    key: 'STATE#RETRY',
    words: 'the request to repeat launches',
    schema: z.object({ by: z.string(), generations: z.record(z.string(), count) }),
  },
  orders: {
    key: 'STATE#ORDER#',
    words: 'the order for',
    schema: z
      .object({
        order: maybe(
          z.object({
            instanceId: z.string(),
            what: z.enum(['replace', 'drain']),
            outageFor: z.string().optional(),
            by: z.string(),
            reason: z.string(),
            at: time,
          }),
        ),
      })
      .transform(({ order }) => order),
  },
  imageChecks: {
    key: 'STATE#IMAGE-CHECK#',
    words: 'the image check of',
    schema: z.object({
      group: z.string(),
      at: time,
      problem: maybe(z.string()),
      refreshedTo: maybe(z.string()),
      isHeld: z.boolean().optional(),
    }),
  },
  sizes: {
    key: 'STATE#SIZE#',
    words: 'the size of',
    schema: z.object({
      group: z.string(),
      size: count,
      at: time,
      reason: z.string(),
      shrunkAt: maybe(time),
      patience: maybe(count),
      leaving: maybe(z.array(z.string())),
    }),
  },
  backupCheck: {
    key: 'STATE#BACKUP-CHECK',
    words: 'the check of the backups',
    schema: z.object({
      at: time,
      volumes: z.record(z.string(), z.object({ since: time, newest: time.optional() })),
      expired: z.array(z.object({ id: z.string(), volume: z.string() })).optional(),
    }),
  },
  disks: { key: 'STATE#DISK#', words: 'the disk of', schema: DISK },
  diskOrders: { key: 'STATE#DISK-ORDER#', words: 'the order for the volume', schema: DISK_ORDER },
  scaling: { key: 'STATE#SCALING', words: 'the replicas of services', schema: SCALING },
  jobs: { key: 'STATE#JOBS', words: 'the jobs', schema: JOBS },
  watch: {
    key: 'STATE#WATCH',
    words: 'the services in trouble',
    schema: z.object({
      revision: count.optional(),
      services: z.array(
        z.object({
          name: z.string(),
          kind: z.enum(TROUBLE_KINDS),
          why: z.string(),
          since: time,
          checks: count.optional(),
          seenAt: time.optional(),
          isMoved: z.boolean().optional(),
          wanted: count.optional(),
          toldAt: maybe(time),
          worksSince: maybe(time),
        }),
      ),
    }),
  },
};

/** The sort key of a record's item. */
export function recordKey<K extends RecordKind>(kind: K, id: RecordId<K>): string {
  return `${KINDS[kind].key}${id ?? ''}`;
}

/** What messages call a record. */
export function recordName<K extends RecordKind>(kind: K, id: RecordId<K>): string {
  const { words } = KINDS[kind];
  return id === undefined ? words : `${words} ${id}`;
}

/** The attributes of a record's item, besides its key. */
export function recordAttributes<K extends RecordKind>(kind: K, record: RecordOf<K>): object {
  const { attributes }: StoredKind<RecordOf<K>> = KINDS[kind];
  return attributes?.(record) ?? Object(record);
}

/** Returns the kind of the record in an item. `undefined`: the item has no record, or one of a later version. */
export function kindOfKey(sk: string): RecordKind | undefined {
  return RECORD_KINDS.find((kind) => {
    const { key } = KINDS[kind];
    return key.endsWith('#') ? sk.startsWith(key) : sk === key;
  });
}

/** @returns `undefined` if an operator has withdrawn it @throws GarbledItemError */
export function readRecord<K extends RecordKind>(kind: K, key: ItemKey, item: Item): RecordOf<K> | undefined {
  const { schema }: StoredKind<RecordOf<K>> = KINDS[kind];
  return read(schema, key, item);
}

/** The id in the sort key of a record's item. */
export function idOfKey(kind: RecordKind, sk: string): string | undefined {
  const { key } = KINDS[kind];
  return key.endsWith('#') ? sk.slice(key.length) : undefined;
}
