/**
 * The DynamoDB record of the data without a disk that a plan has last found in a service's containers. A later plan reads
 * it only if a machine doesn't answer the search, or a task has crashed (Safety 31).
 */

import * as z from 'zod';
import { printableLine } from '../../base/text/printable.ts';
import type { Stored } from '../../cluster/stored.ts';

const text = z.string().transform(printableLine);

export type FoundFolder = Stored<typeof FOUND_FOLDER>;
const FOUND_FOLDER = z.object({
  container: z.string(),
  /** The folder that needs a disk. */
  path: text,
  /** One of the files with data. */
  file: text,
  /** @default false */
  isDatabase: z.boolean().optional(),
});

export const FOUND_DATA = z.object({ folders: z.array(FOUND_FOLDER) });
