/** What a machine's monitor reports about memory, disk space and logs. Nobody verifies it (templates/README.md). */
import * as z from 'zod';
import type { Stored } from '../stored.ts';

const amount = z.int().nonnegative();
const serviceName = z.string().max(100);
/** The memory limit of one task in bytes, or `null` without a limit. */
const limit = amount.nullable();

/** What all tasks of one service used on a machine, at their peak in the minute before a kill. */
export type ServiceMemory = Stored<typeof SERVICE_MEMORY>;
const SERVICE_MEMORY = z.object({
  service: serviceName,
  bytes: amount,
  tasks: z.int().min(1),
  limit,
  isDatabase: z.boolean(),
});

/** The processes of one service that the kernel has killed for one cause in the last ten minutes. */
export type MemoryKills = Stored<typeof MEMORY_KILLS>;
export const MEMORY_KILLS = z.object({
  service: serviceName,
  limit,
  /** True if the service reached its own limit, and false if the whole machine ran out of memory. */
  isAtOwnLimit: z.boolean(),
  count: z.int().min(1),
  /** How many of the killed processes were only child processes, so that their task kept running. */
  survived: amount,
  /** The seconds since the kernel last killed one of the service's processes for lack of memory. */
  age: amount,
  memory: z.object({
    total: z.int().min(1),
    /** The services that used the most memory, the largest first. */
    services: z.array(SERVICE_MEMORY).max(10).readonly(),
    /** The bytes of memory that the system and all services outside the list `services` used. */
    rest: amount,
    /** The most bytes that programs outside all services used, including the system. Version 0.3.0 doesn't report it. */
    outside: amount.optional(),
  }),
});

const SERVICE_SPACE_FIELDS = { service: serviceName, bytes: amount };

/** Something that takes space on the disk of a machine's engine. */
export type DiskUser = Stored<typeof DISK_USER>;
const DISK_USER = z.discriminatedUnion('kind', [
  // The space of ended tasks and unused images, which the machine's cleanup of Docker would remove.
  z.object({ kind: z.literal('removable'), bytes: amount }),
  // The disk space of the container images that the machine's regular cleanup of Docker doesn't remove.
  z.object({ kind: z.literal('images'), bytes: amount }),
  z.object({
    kind: z.literal('task'),
    ...SERVICE_SPACE_FIELDS,
    /** The task's slot number or, for a global service, the ID of its node. */
    slot: z.string().max(64),
    /** The file or folder that takes most of the task's space. */
    largest: z
      .object({
        path: z.string().max(400),
        isFile: z.boolean(),
        isTemporary: z.boolean(),
        /** True if the image has code in the folder. @default false */
        isBesideCode: z.boolean().optional(),
      })
      .nullable(),
  }),
  z.object({ kind: z.literal('log'), ...SERVICE_SPACE_FIELDS }),
  z.object({
    kind: z.literal('ended'),
    ...SERVICE_SPACE_FIELDS,
    id: z.string().regex(/^[0-9a-f]{12}$/),
    /**
     * Why the machine's regular cleanup of Docker keeps this stopped container. `last` means that it is the newest
     * container of a service that no longer runs on the machine.
     */
    why: z.enum(['newest', 'last', 'data', 'recent', 'unsent-logs']),
  }),
  z.object({ kind: z.literal('volume'), service: serviceName.nullable(), bytes: amount, volume: z.string().max(200) }),
]);

export type MachineDiskUse = Stored<typeof DISK_USE>;
export const DISK_USE = z.object({
  used: amount,
  free: amount,
  /** What takes the most space on the disk, the largest first. Empty if Docker didn't report the sizes in time. */
  users: z.array(DISK_USER).max(10),
});

/** What the tasks of one service have logged on a machine with `logs: cloudwatch`. */
export type LogVolume = Stored<typeof LOG_VOLUME>;
const LOG_VOLUME = z.object({
  service: serviceName,
  /** The bytes that CloudWatch would bill for each of the last five minutes, the newest minute first. */
  bytesByMinute: z.array(amount).length(5),
  /** An estimate of the lines that Docker has deleted in the last ten minutes, before the machine had sent them. */
  lostLines: amount,
});

export type MachineFinding = Stored<typeof MACHINE_FINDING>;
export const MACHINE_FINDING = z.discriminatedUnion('kind', [
  MEMORY_KILLS.extend({ kind: z.literal('kills') }),
  DISK_USE.extend({ kind: z.literal('disk') }),
  LOG_VOLUME.extend({ kind: z.literal('logs') }),
  /** Docker has not answered a simple request in time. The machine may hang, or only be busy. */
  z.object({ kind: z.literal('silent-engine') }),
]);
