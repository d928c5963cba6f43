import * as z from 'zod';
import type { LoadReport, ResourcesSeen, ServiceLoad, TasksSeen } from '../../../cluster/seen/loads-seen.ts';
import { parseListReport } from './list-report.ts';
import { parseJsonField, quoteReportValue, ReportError } from './report-fields.ts';

const serviceSchema = z.strictObject({
  id: z.string().min(1),
  name: z.string(),
  replicated: z.boolean(),
  global: z.boolean(),
  /** The CPU that each task reserves, in billionths of a processor. */
  cpus: z.int().nonnegative().default(0),
  /** The memory that each task reserves, in bytes. */
  memory: z.int().nonnegative().default(0),
  constraints: z.array(z.string()).nullish(),
  platforms: z.array(z.object({ Architecture: z.string().default('') })).nullish(),
  most: z.int().nonnegative().default(0),
  ports: z
    .array(z.object({ Protocol: z.string(), PublishedPort: z.int().default(0), PublishMode: z.string().default('') }))
    .nullish(),
  tasks: z.array(z.string()),
});

/** Docker images and machines have different names for some architectures. This maps an image's name to a machine's. */
const ARCHITECTURES: Readonly<Record<string, string>> = { amd64: 'x86_64', arm64: 'aarch64' };

const FORMAT = { version: 'everswarm-loads 1', name: 'loads', most: 16_385 };
const NODE = /^(\S+) (\d+) (\d+)$/;
const TASKS = /^(\d+) (\S+)(?: (.+))?$/;

/** Parses a manager's report of the nodes' CPU and memory and of what services reserve (SSM document `loads`). */
export function parseLoadReport(text: string, instanceId: string): LoadReport | undefined {
  return parseListReport(text, instanceId, FORMAT, parseLoads);
}

function parseLoads(lines: readonly string[], isCut: boolean): LoadReport {
  const machines: LoadReport['machines'][number][] = [];
  const services: z.output<typeof serviceSchema>[] = [];
  for (const line of lines) {
    const space = line.indexOf(' ');
    const kind = line.slice(0, space);
    const rest = line.slice(space + 1);
    if (kind === 'node') {
      const [, nodeId = '', cpus, memory] = requireLoadsMatch(NODE, rest);
      machines.push({ nodeId, resources: toResources(Math.floor, Number(cpus), Number(memory)) });
    } else if (kind === 'service') services.push(parseJsonField('service', rest, serviceSchema));
    else throw new ReportError(`unknown line ${quoteReportValue(line)} in "loads"`);
  }
  return { machines, services: services.map(toServiceLoad), isCut };
}

function parseTasks(text: string): TasksSeen {
  const [, count, nodeId, refusal] = requireLoadsMatch(TASKS, text);
  return { nodeId: nodeId === '-' ? undefined : nodeId, count: Number(count), ...(refusal && { refusal }) };
}

function requireLoadsMatch(pattern: RegExp, text: string): RegExpExecArray {
  const match = pattern.exec(text);
  if (match === null) throw new ReportError(`"loads" has ${quoteReportValue(text)}`);
  return match;
}

function toMode({ global, replicated }: z.output<typeof serviceSchema>): ServiceLoad['mode'] {
  if (global) return 'global';
  return replicated ? 'replicated' : 'job';
}

function toServiceLoad(service: z.output<typeof serviceSchema>): ServiceLoad {
  const architectures = (service.platforms ?? []).map(({ Architecture: name }) => ARCHITECTURES[name] ?? name);
  return {
    id: service.id,
    name: service.name,
    mode: toMode(service),
    reserved: toResources(Math.ceil, service.cpus, service.memory),
    constraints: service.constraints ?? [],
    mostPerNode: service.most === 0 ? undefined : service.most,
    hostPorts: (service.ports ?? []).flatMap(({ Protocol, PublishedPort, PublishMode }) =>
      PublishMode === 'host' && PublishedPort > 0 ? [`${Protocol}/${PublishedPort}`] : [],
    ),
    // If one of the service's platforms names no architecture, the image runs on every architecture. An empty list
    // stands for that.
    architectures: architectures.includes('') ? [] : architectures,
    tasks: service.tasks.map(parseTasks),
  };
}

/** Converts Docker's units. Callers round machines down and tasks up, so that no task seems to fit where it doesn't. */
function toResources(round: (value: number) => number, nanoCpus: number, bytes: number): ResourcesSeen {
  return { cpus: round(nanoCpus / 1e6), memoryMiB: round(bytes / 2 ** 20) };
}
