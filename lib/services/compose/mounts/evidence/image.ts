import * as z from 'zod';
import { printableLine } from '../../../../base/text/printable.ts';
import { below } from '../paths.ts';
import { isCode } from './signs.ts';

/** A worker can answer with any text. */
export const SEEN_PATH = z.string().max(4096).transform(printableLine);

/** Nanoseconds; 0 means Docker's default. */
const TIME = z.number().optional();

/** What an engine says about an image that it has: `templates/everswarm/session/look.py`. */
export const IMAGE_SEEN = z.object({
  /** Its `VOLUME` paths, also those of the images that it is built on. */
  volumes: z.array(SEEN_PATH).max(50),
  /** Its `CMD`, or else its `ENTRYPOINT`. */
  command: z.array(z.string()),
  /** `undefined` on a cluster of an earlier version. */
  entrypoint: z.array(z.string().transform(printableLine)).optional(),
  /** Its variables that name a path for data. */
  paths: z.record(z.string(), SEEN_PATH),
  /** Its variables such as `PG_MAJOR`. `undefined` on a cluster of an earlier version. */
  versions: z.record(z.string(), z.string()).optional(),
  check: z
    .object({
      Test: z.array(z.string()).nullish(),
      Interval: TIME,
      StartPeriod: TIME,
      StartInterval: TIME,
      Retries: z.number().optional(),
    })
    .nullable(),
  /** Some files of each kind, below its volumes and the paths that were asked for. */
  files: z.array(SEEN_PATH),
  /**
   * Those folders that it has where a volume is. `digest` is `null` without files, and only root may write to a closed
   * one. A cluster of an earlier version tells neither this nor `owners`.
   */
  folders: z.record(SEEN_PATH, z.object({ digest: z.string().nullable(), isClosed: z.boolean() })).optional(),
  /** `uid:gid` by a service's `user`. The empty name stands for the image's `USER`. */
  owners: z
    .record(
      z.string(),
      z
        .string()
        .regex(/^\d{1,10}:\d{1,10}$/)
        .catch('0:0'),
    )
    .optional(),
});
export type InspectedImage = z.output<typeof IMAGE_SEEN>;

/** Whether a disk at this path would keep a part of the program as it is today. */
export function hasCodeAt(image: InspectedImage | undefined, path: string): boolean {
  return image?.files.some((file) => below(path, file) !== undefined && isCode(file)) === true;
}
