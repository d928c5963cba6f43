import * as z from 'zod';
import { parseListReport } from './list-report.ts';
import { parseJsonField } from './report-fields.ts';
import type { ReportedResources } from './usage-report.ts';

/** How much CPU and memory the services reserve and where their tasks run, as a manager lists it. */
export interface Reservations {
  readonly services: readonly ServiceReservation[];
  /** True if services are missing because the report had no space. Services without tasks are left out first. */
  readonly isCut: boolean;
}

export interface ServiceReservation {
  readonly name: string;
  readonly stack: string | undefined;
  /** What each task of the service reserves. 0 stands for no reservation. */
  readonly reserved: ReportedResources;
  readonly limit: ReportedResources;
  /** How many of the service's tasks run on each machine, by the machine's IP address. */
  readonly running: ReadonlyMap<string, number>;
}

const FORMAT = { version: 'everswarm-reservations 1', name: 'services', most: 2_001 };

// An amount of CPU or memory. It need not be a safe integer, because Docker accepts numbers that JavaScript can't hold
// exactly, and one service with such a number must not make the whole report invalid.
const amount = z.number().nonnegative();
const resources = z.tuple([amount, amount]).transform(([cpus, memoryBytes]) => ({ cpus, memoryBytes }));

const serviceSchema = z.strictObject({
  name: z.string(),
  stack: z.string().transform((stack) => stack || undefined),
  reserved: resources,
  limit: resources,
  running: z.record(z.string(), z.int().positive()).transform((counts) => new Map(Object.entries(counts))),
});

/** Parses a manager's report of the CPU and memory that services reserve (SSM document `reservations`). */
export function parseReservations(text: string, instanceId: string): Reservations | undefined {
  return parseListReport(text, instanceId, FORMAT, (lines, isCut) => ({
    services: lines.map((line) => parseJsonField('service', line, serviceSchema)),
    isCut,
  }));
}
