import * as z from 'zod';
import { count, type Stored, time } from '../stored.ts';

/**
 * Why the EBS volume with Docker's data (state volume) should not be empty, so that its machine doesn't format it.
 * - `used`: the volume had a healthy machine or an earlier cluster. It is only blank if somebody filled it with zeros.
 * - `snapshot`: the volume was created from a snapshot, and is never formatted.
 */
export type StateVolumeHistory = Stored<typeof STATE_VOLUME_HISTORY>;
const STATE_VOLUME_HISTORY = z.enum(['used', 'snapshot']);

const ROOT_VOLUME = z.object({
  deviceName: z.string(),
  /** The root volume's size, or `undefined` to use the size from the AMI. */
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
  /** The boot script, not yet encoded as base64. */
  userData: z.string(),
  count,
  /**
   * Where to launch: at the network interface of a fixed IP address, or in a subnet if the group has no fixed
   * addresses.
   */
  placement: z.discriminatedUnion('kind', [
    z.object({
      kind: z.literal('interface'),
      interfaceId: z.string(),
      /**
       * The EBS volume with Docker's data, which the boot waits for; `undefined` only in requests of older versions.
       */
      volumeId: z.string().optional(),
      /** Why the EBS volume should have data, so that the machine must not format it. @default the volume is new */
      volumeHistory: STATE_VOLUME_HISTORY.optional(),
    }),
    z.object({ kind: z.literal('subnet'), subnetId: z.string() }),
  ]),
  /** The root volume. Requests that older versions stored have none, and used the AMI's own block device mapping. */
  rootVolume: ROOT_VOLUME.optional(),
  tags: z.record(z.string(), z.string()),
});

const EARLIER_LAUNCH = z.object({
  instanceIds: z.array(z.string()),
  launchedAt: time,
});

/** The instance types that EC2 has refused in the current attempt to launch a machine with one of its group's types. */
export type TypeSearch = Stored<typeof TYPE_SEARCH>;
const TYPE_SEARCH = z.object({
  /** How many launches had failed in a row before the controller began to try the fallback types. */
  failures: count,
  refusals: z.array(z.object({ instanceType: z.string(), cause: z.string() })),
});

/** The record of a launch. It is written before the launch and completed after it, so that a crash loses nothing. */
export type LaunchRecord = Stored<typeof LAUNCH>;
export const LAUNCH = z.object({
  slot: z.string(),
  group: z.string(),
  /** Numbers the launches for one fixed IP address, or one group and zone, from 1. The EC2 client token contains it. */
  generation: z.number().int().positive(),
  /** How many instances this launch requested. */
  count,
  /** The complete request. EC2 refuses a client token with a request that differs in any way. */
  request: LAUNCH_REQUEST,
  state: z.enum(['intended', 'launched', 'failed']),
  /**
   * The IDs of the instances that `RunInstances` returned. The list is empty until EC2's answer is recorded, while
   * `state` is still `intended`.
   */
  instanceIds: z.array(z.string()),
  intendedAt: time,
  launchedAt: time.optional(),
  /** When all instances of the launch were first healthy, or `undefined` if that has not happened yet. */
  confirmedAt: time.optional(),
  /** How many launches in a row before this one never became healthy. */
  failures: count,
  /**
   * How many of the failed launches in a row (`failures`) gave a machine that never became healthy. Launches that EC2
   * refused, or whose instance EC2 itself terminated, don't count. @default all of them
   */
  failedMachines: count.optional(),
  /** The AWS error code and message of the last launch, if it failed. */
  lastError: z.string().optional(),
  /** True if EC2 refused the last launch because of its AMI, which may be gone. */
  refusedImage: z.boolean().optional(),
  /** An AMI that EC2 refused for this IP address or zone before the last launch, which used another AMI. */
  earlierRefusedImageId: z.string().optional(),
  search: TYPE_SEARCH.optional(),
  /** The ID of the EBS volume that the controller has created to replace the one in the launch request. */
  madeVolumeId: z.string().optional(),
  /** Earlier launches for the same address or zone that are so recent that EC2 may not list their machines yet. */
  earlier: z.array(EARLIER_LAUNCH).default([]),
});
