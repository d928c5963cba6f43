import * as z from 'zod';
import { count, type Stored, time } from '../stored.ts';

/**
 * Why a volume should have data. Its machine then doesn't format it, although it looks like a new one.
 * - `used`: it had a healthy machine, or an earlier cluster had it. It is blank only if somebody filled it with zeros.
 * - `snapshot`: it comes from a snapshot, and is never formatted.
 */
export type StateVolumeHistory = Stored<typeof STATE_VOLUME_HISTORY>;
const STATE_VOLUME_HISTORY = z.enum(['used', 'snapshot']);

export type RootVolume = Stored<typeof ROOT_VOLUME>;
const ROOT_VOLUME = z.object({
  deviceName: z.string(),
  /** `undefined`: the size from the image. */
  sizeGiB: z.number().optional(),
  type: z.string(),
  /** KMS key for encryption. @default the account's default key */
  keyArn: z.string().optional(),
});

/** The parameters of a `RunInstances` call, as plain data that can be stored and sent again. */
export type LaunchRequest = Stored<typeof LAUNCH_REQUEST>;
const LAUNCH_REQUEST = z.object({
  clientToken: z.string(),
  launchTemplate: z.object({ id: z.string(), version: z.string() }),
  imageId: z.string(),
  instanceType: z.string(),
  /** Shell script, not yet base64. */
  userData: z.string(),
  count,
  /** An interface for a logical ID, a subnet for a group declared by size. */
  placement: z.discriminatedUnion('kind', [
    z.object({
      kind: z.literal('interface'),
      interfaceId: z.string(),
      /** The state volume that the boot waits for; `undefined` only in requests that older versions stored. */
      volumeId: z.string().optional(),
      /** @default the volume is new */
      volumeHistory: STATE_VOLUME_HISTORY.optional(),
    }),
    z.object({ kind: z.literal('subnet'), subnetId: z.string() }),
  ]),
  /** `undefined` only in requests that older versions stored: they used the image's own block device mapping. */
  rootVolume: ROOT_VOLUME.optional(),
  tags: z.record(z.string(), z.string()),
});

export type EarlierLaunch = Stored<typeof EARLIER_LAUNCH>;
const EARLIER_LAUNCH = z.object({
  instanceIds: z.array(z.string()),
  /** Milliseconds since the epoch. */
  launchedAt: time,
});

/** The instance types that EC2 has refused since a slot last asked for its group's first type. */
export type TypeSearch = Stored<typeof TYPE_SEARCH>;
const TYPE_SEARCH = z.object({
  /** The slot's failed launches before the search. */
  failures: count,
  refusals: z.array(z.object({ instanceType: z.string(), cause: z.string() })),
});

/** Written before a launch and completed after it, so that a crash between the two loses nothing. */
export type LaunchRecord = Stored<typeof LAUNCH>;
export const LAUNCH = z.object({
  slot: z.string(),
  group: z.string(),
  /** Counts the launches of the slot from 1. The EC2 client token is derived from it. */
  generation: z.number().int().positive(),
  /** How many instances this launch requested. */
  count,
  /** The complete request. EC2 refuses a client token with a request that differs in any way. */
  request: LAUNCH_REQUEST,
  state: z.enum(['intended', 'launched', 'failed']),
  /** The instances that EC2 returned; empty while `intended`. */
  instanceIds: z.array(z.string()),
  /** Milliseconds since the epoch. */
  intendedAt: time,
  launchedAt: time.optional(),
  /** When all its instances were first healthy; `undefined`: not yet. */
  confirmedAt: time.optional(),
  /** How many launches in a row before this one never became healthy. */
  failures: count,
  /** Those of them that EC2 neither refused nor ended. @default all */
  failedMachines: count.optional(),
  /** The AWS error code and message of the last launch, if it failed. */
  lastError: z.string().optional(),
  /** True if EC2 refused the last launch because of its image, which may be gone. */
  refusedImage: z.boolean().optional(),
  search: TYPE_SEARCH.optional(),
  /** The state volume that replaced the one in the launch request. */
  madeVolumeId: z.string().optional(),
  /** Earlier launches of the slot that are so recent that EC2 may omit their machines from an answer. */
  earlier: z.array(EARLIER_LAUNCH).default([]),
});
