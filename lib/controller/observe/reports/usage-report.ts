import * as z from 'zod';
import { parseListReport } from './list-report.ts';
import { json } from './report-fields.ts';

export interface ReportedResources {
  /** Thousandths of a processor. */
  readonly cpus: number;
  readonly memoryBytes: number;
}

/** What a machine and its tasks use. This is the machine's own claim. */
export interface UsageReport {
  /** The CPU figures are the mean of this time. */
  readonly seconds: number;
  readonly total: ReportedResources;
  readonly used: ReportedResources;
  /** It lacks the tasks that the engine didn't measure. No task uses more than the machine has. */
  readonly tasks: readonly TaskUsage[];
}

export interface TaskUsage {
  /** The service's name. Only a manager knows whether it has tasks on this machine. */
  readonly service: string;
  /** `undefined` for a global service. */
  readonly slot: number | undefined;
  readonly used: ReportedResources;
}

const FORMAT = { version: 'everswarm-usage 1', name: 'usage', most: 502 };

/** These limits are above those of EC2's largest types. */
const [MOST_CORES, MOST_BYTES] = [2_048, 2 ** 46];
const amount = z.int().nonnegative();

const machineSchema = z.strictObject({
  seconds: amount.max(3_600),
  cores: z.int().min(1).max(MOST_CORES),
  cpus: amount,
  totalMemory: z.int().min(1).max(MOST_BYTES),
  memory: amount,
});
const taskSchema = z.tuple([z.string(), amount.max(1e9).nullable(), amount, amount]);

/** Reads the output of the document `usage`. */
export function parseUsageReport(text: string, instanceId: string): UsageReport | undefined {
  return parseListReport(text, instanceId, FORMAT, ([first = '', ...lines]) => {
    const machine = json('machine', first, machineSchema);
    const total = { cpus: machine.cores * 1000, memoryBytes: machine.totalMemory };
    const limited = (cpus: number, bytes: number): ReportedResources => ({
      cpus: Math.min(cpus, total.cpus),
      memoryBytes: Math.min(bytes, total.memoryBytes),
    });
    const tasks = lines.map((line): TaskUsage => {
      const [service, slot, cpus, bytes] = json('task', line, taskSchema);
      return { service, slot: slot ?? undefined, used: limited(cpus, bytes) };
    });
    return { seconds: machine.seconds, total, used: limited(machine.cpus, machine.memory), tasks };
  });
}
