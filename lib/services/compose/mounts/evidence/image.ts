import { z } from 'zod';
import { printableLine } from '../../../../base/text/printable.ts';
import { below } from '../paths.ts';
import { isCode } from './signs.ts';

/** A worker can answer with any text. */
export const SEEN_PATH = z.string().max(4096).transform(printableLine);

/** Nanoseconds; 0 means Docker's default. */
const TIME = z.number().optional();

/** What an engine says about an image that it has: `templates/programs/look.py`. */
export const IMAGE_SEEN = z.object({
  /** Its `VOLUME` paths, also those of the images that it is built on. */
  volumes: z.array(SEEN_PATH).max(50),
  /** Its `CMD`, or else its `ENTRYPOINT`. */
  command: z.array(z.string()),
  /** Its variables that name a path for data. */
  paths: z.record(z.string(), SEEN_PATH),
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
});
export type ImageSeen = z.output<typeof IMAGE_SEEN>;

/** Whether a disk at this path would keep a part of the program as it is today. */
export function hasCodeAt(image: ImageSeen | undefined, path: string): boolean {
  return image?.files.some((file) => below(path, file) !== undefined && isCode(file)) === true;
}
