import * as z from 'zod';
import { type JobsRecord, RUN_OUTCOMES } from '../../cluster/jobs/records.ts';
import { JOB_TROUBLES } from '../../cluster/swarm-events.ts';
import { count, time } from './items.ts';

const RUN = z.object({
  due: time,
  outcome: z.enum(RUN_OUTCOMES),
  why: z.string().optional(),
  count: count.optional(),
  claim: z.object({ via: z.string(), at: time }).optional(),
  startedAt: time.optional(),
  endedAt: time.optional(),
  exitCode: count.optional(),
  place: z.object({ nodeId: z.string(), until: time }).optional(),
  stoppedAt: time.optional(),
});

const TELLING = z.object({
  toldAt: time.optional(),
  untold: z
    .object({ outcome: z.enum(JOB_TROUBLES), why: z.string(), count, due: time.optional(), exitCode: count.optional() })
    .optional(),
});

const JOB = z.object({
  name: z.string(),
  schedule: z.object({ expression: z.string(), timezone: z.string(), timeout: count }).optional(),
  problem: z.string().optional(),
  isQuiet: z.boolean().optional(),
  decidedUntil: time,
  runs: z.array(RUN),
  failures: TELLING.optional(),
  misses: TELLING.optional(),
});

export const JOBS: z.ZodType<JobsRecord> = z.object({ revision: count, jobs: z.array(JOB) });
