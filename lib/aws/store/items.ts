import * as z from 'zod';
import { printableLine } from '../../base/text/printable.ts';
import { count, time } from '../../cluster/stored.ts';
import { SpecError } from '../../spec/error.ts';
import { joinSpec, splitSpec } from '../../spec/json.ts';
import { INGRESS_DEPLOYMENT } from '../../spec/settings/ingress-deployment.ts';
import type { CommittedSpec, Deployment } from '../../spec/spec.ts';
import { GarbledItemError, UnwritableItemError } from './errors.ts';
import { EVENT, type EventRecord, type LoggedNotice } from './events.ts';
import { mergeLaterFields } from './older-shapes.ts';
import { type ClusterStatus, STATUS } from './status.ts';
import type { UnreadableSpec } from './store.ts';

/** An item as the document client returns it. */
export type TableItem = Readonly<Record<string, unknown>>;
export interface ItemKey {
  readonly pk: string;
  readonly sk: string;
}

const LEASE = z.object({
  owner: z.string().optional(),
  fence: count.default(0),
  leaseUntil: time.optional(),
  wanted: count.default(0),
  done: count.default(0),
});
export type LeaseItem = z.output<typeof LEASE>;

const DEPLOYMENT = {
  launchTemplates: z.record(z.string(), z.object({ id: z.string(), version: z.string() })),
  subnets: z.array(z.object({ id: z.string(), zone: z.string(), cidr: z.string() })),
  volumeKeyArn: z.string().optional(),
  ebsKeys: z.array(z.string()).optional(),
  securityGroupId: z.string().optional(),
  logGroup: z.string().optional(),
  tokenRotationHours: count.optional(),
  volumes: z.record(z.string(), z.string()).optional(),
  adoptedVolumes: z.record(z.string(), z.string()).optional(),
  amiParameters: z.array(z.string()).optional(),
  roles: z.record(z.string(), z.string()).optional(),
  buckets: z.record(z.string(), z.string()).optional(),
  resource: z.string().optional(),
  publicAddresses: z.array(z.string()).optional(),
  ingress: INGRESS_DEPLOYMENT.optional(),
  // `satisfies` makes the compiler demand a schema for every field of `Deployment`. A field without a schema would
  // silently be dropped when the item is read.
} satisfies Record<keyof Deployment, z.ZodType>;

const PIN = z.object({
  imageId: z.string(),
  rootDeviceName: z.string(),
  rootSizeGiB: z.number().optional(),
  pinnedAt: time,
});

const COMMITTED = z.object({
  version: z.number().int().positive(),
  spec: z.string(),
  notify: z.object({ email: z.array(z.string()), chat: z.string().optional() }).optional(),
  access: z.string().optional(),
  deployment: z.object(DEPLOYMENT),
  // The AMI of each group. Items from before automatic AMI updates lack `pinnedAt`, the time when the AMI was chosen.
  images: z.record(
    z.string(),
    PIN.extend({
      pinnedAt: time.optional(),
      refresh: z.object({ from: PIN, fromHash: z.string(), isWithdrawn: z.boolean().optional() }).optional(),
      automaticFor: z.string().optional(),
      unfinishedPins: z.array(time).optional(),
    }),
  ),
  committedAt: time,
  committedBy: z.string(),
  confirmed: z
    .object({ instanceIds: z.array(z.string()), volumes: z.array(z.string()), services: z.array(z.string()) })
    .optional(),
});

const DECISIONS = z.object({ decisions: count.default(0) });

/**
 * Reads the DynamoDB item with the controller's lock (lease). Like all readers of items, it throws a GarbledItemError
 * that names the item's key.
 */
export const readLease = (key: ItemKey, item: TableItem): LeaseItem => parseItem(LEASE, key, item);
/** Reads from a rollout's DynamoDB item how often operators have paused or resumed the rollout. */
export const readDecisions = (key: ItemKey, item: TableItem): number => parseItem(DECISIONS, key, item).decisions;
export const readStatus = (key: ItemKey, item: TableItem): ClusterStatus => parseItem(STATUS, key, item);
export const readEvent = (key: ItemKey, item: TableItem): EventRecord => parseItem(EVENT, key, mergeLaterFields(item));
export const readNotice = (key: ItemKey, item: TableItem): LoggedNotice =>
  parseItem(EVENT.required({ notice: true }), key, mergeLaterFields(item));

export function readCommitted(key: ItemKey, item: TableItem): CommittedSpec {
  const { spec, notify, access, images: pins, ...rest } = parseItem(COMMITTED, key, item);
  const images = Object.fromEntries(
    Object.entries(pins).map(([name, pin]) => [name, { ...pin, pinnedAt: pin.pinnedAt ?? rest.committedAt }]),
  );
  try {
    const joined = joinSpec({ spec, access }, `${key.pk} / ${key.sk}`);
    return { ...rest, images, spec: { ...joined, ...(notify && { notify }) } };
  } catch (error) {
    if (error instanceof SpecError) throw new GarbledItemError(key, error.message);
    throw error;
  }
}

/**
 * Reads the version and the AWS resources, where possible, from a stored `swarm.yaml` whose item is otherwise invalid.
 */
export function readSpecRemains(key: ItemKey, item: TableItem): Omit<UnreadableSpec, 'found'> {
  const { version, deployment } = COMMITTED.shape;
  const remains = { version: version.optional().catch(undefined), deployment: deployment.optional().catch(undefined) };
  return parseItem(z.object(remains), key, item);
}

/**
 * Converts a version of the cluster's settings (`swarm.yaml`) to its DynamoDB item. The settings are one attribute of
 * JSON text, which people can read and which avoids DynamoDB's limits on depth and numbers.
 * `notify` and the roles are separate attributes, because a failed update can bring back an older controller, which
 * would refuse settings that contain them.
 */
export function writeCommitted(committed: CommittedSpec): TableItem {
  const { notify, ...spec } = committed.spec;
  return { ...storable({ ...committed, ...splitSpec(spec) }), ...(notify && { notify }) };
}

/**
 * Returns a copy of an object without the fields that are `undefined` or null, at any depth. It is applied to DynamoDB
 * items before they are written and after they are read, because both values mean "absent". Earlier versions of
 * Everswarm stored null, and all versions can read an absent attribute.
 */
export function storable(value: object): TableItem {
  const present = Object.entries(value).filter(([, part]) => part !== undefined && part !== null);
  return Object.fromEntries(present.map(([name, part]) => [name, storablePart(part)]));
}

function storablePart(part: unknown): unknown {
  if (Array.isArray(part)) return part.map(storablePart);
  return typeof part === 'object' && part !== null ? storable(part) : part;
}

/** Validates an item against a schema. @throws GarbledItemError */
export function parseItem<T extends z.ZodType>(schema: T, key: ItemKey, item: TableItem): z.output<T> {
  const result = z.safeParse(schema, storable(item));
  if (result.success) return result.data;
  const problems = result.error.issues.slice(0, 3).map((issue) => `${issue.path.join('.')}: ${issue.message}`);
  throw new GarbledItemError(key, printableLine(problems.join('; ')));
}

export type ItemReader<T> = (key: ItemKey, item: TableItem) => T;

/** Reads an item, and returns the GarbledItemError of an invalid item instead of throwing it. */
export function tryRead<T>(reader: ItemReader<T>, key: ItemKey, item: TableItem): T | GarbledItemError {
  try {
    return reader(key, item);
  } catch (error) {
    if (error instanceof GarbledItemError) return error;
    throw error;
  }
}

/**
 * Builds the item for a value, and checks that it can be read again. Every write passes through this function.
 * @throws UnwritableItemError
 */
export function buildValidatedItem(reader: ItemReader<unknown>, key: ItemKey, value: object): TableItem {
  const item = { ...storable(value), ...key };
  const outcome = tryRead(reader, key, item);
  if (outcome instanceof GarbledItemError) throw new UnwritableItemError(outcome);
  return item;
}
