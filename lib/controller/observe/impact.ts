import * as z from 'zod';
import type { CommandRunner } from '../../aws/ssm/run-command.ts';
import { printableLine } from '../../base/text/printable.ts';
import type { ImpactSeen, LocalCopies, WorkloadsSeen } from '../../cluster/seen/impact-seen.ts';
import type { Sighting } from '../../cluster/seen/observation.ts';
import { parseListReport } from './reports/list-report.ts';
import { parseJsonField } from './reports/report-fields.ts';

type Runner = Pick<CommandRunner, 'run'>;

/** An image that a service uses, and that its registry no longer has. */
export interface MissingImage {
  readonly service: string;
  readonly image: string;
  /** True if the registry refuses the cluster's credentials, and may still have the image. @default false */
  readonly isRefused?: boolean;
}

/**
 * Has a manager ask the registries about the images of all services. An image counts as missing only if its registry
 * says so or refuses the cluster's credentials, and not if the registry limits requests or doesn't answer.
 * @param via the instance id of a manager
 */
export async function findMissingImages(
  runner: Runner,
  via: string,
  signal?: AbortSignal,
): Promise<Sighting<readonly MissingImage[]>> {
  const workloads = await listWorkloads(runner, via, signal);
  if (workloads === undefined) return { seen: false, reason: `${via} does not list the images of the services` };
  const missing = workloads.services.filter(({ isImageMissing }) => isImageMissing);
  return {
    seen: true,
    value: missing.map(({ name, image, isImageRefused }) => ({
      service: name,
      image,
      ...(isImageRefused && { isRefused: true }),
    })),
  };
}

interface ImpactOptions {
  /** The manager that lists the services. */
  readonly via: string;
  readonly instanceIds: readonly string[];
  /** The services and nodes that the manager has already listed in this round. @default the manager is asked */
  readonly workloads?: WorkloadsSeen | undefined;
  readonly signal?: AbortSignal | undefined;
}

/**
 * Collects what is needed to tell which services would stop without these machines. It asks a manager which services
 * run on which nodes, and then asks the machines which volumes and images they have locally.
 */
export async function observeImpact(runner: Runner, options: ImpactOptions): Promise<ImpactSeen> {
  const { via, instanceIds, signal } = options;
  const workloads = options.workloads ?? (await listWorkloads(runner, via, signal));
  const missing = workloads?.services.flatMap(({ image, isImageMissing }) => (isImageMissing ? image : [])) ?? [];
  const parameters = { step: 'copies', images: [...new Set(missing)].slice(0, MAX_IMAGES).join() };
  const outcomes = await runner.run({ document: 'impact', instanceIds, parameters, signal });
  const machines = instanceIds.map((id) => {
    const outcome = outcomes.get(id);
    const copies = outcome?.kind === 'finished' ? parseCopies(outcome.stdout, id) : undefined;
    return [id, { copies, launch: undefined }] as const;
  });
  return { workloads, machines: new Map(machines) };
}

async function listWorkloads(runner: Runner, via: string, signal?: AbortSignal): Promise<WorkloadsSeen | undefined> {
  const outcomes = await runner.run({
    document: 'impact',
    instanceIds: [via],
    parameters: { step: 'workloads' },
    signal,
  });
  const outcome = outcomes.get(via);
  return outcome?.kind === 'finished' ? parseWorkloads(outcome.stdout, via) : undefined;
}

/**
 * At most this many images are sent to a machine, because an SSM document and its parameters share 100,000 bytes.
 */
const MAX_IMAGES = 50;
const FORMAT = { version: 'everswarm-impact 1', most: 4_097 };

const TEXT = z.string().transform(printableLine);
const IMAGE = z.string().regex(/^[\w.:/@-]{0,500}$/);
const RESOURCES = z.object({ cpus: z.number(), memoryMiB: z.number() });
const MOVEMENT = z.object({
  id: z.string(),
  replicas: z.number(),
  restart: z.enum(['start-first', 'in-turn', 'all-at-once']),
  update: z.enum(['done', 'running', 'paused', 'failed']),
  changedFor: z.number(),
  stopGrace: z.number(),
  unplaced: z.number(),
  busyOn: z.array(z.string()),
});
const SERVICE = z.object({
  name: TEXT,
  mode: z.enum(['replicated', 'global', 'job']),
  image: IMAGE.catch(''),
  isImageMissing: z.boolean(),
  isImageRefused: z.boolean().optional(),
  hosts: z.array(TEXT),
  constraints: z.array(z.string()),
  reserved: RESOURCES,
  maxPerNode: z.number(),
  hostPorts: z.array(z.string()),
  runsOn: z.array(z.string()),
  isStarting: z.boolean(),
  movement: MOVEMENT,
  disposablePaths: z.array(TEXT).optional(),
});
const NODE = z.object({ id: z.string(), attributes: z.record(z.string(), z.string()), free: RESOURCES });
const WORKLOAD_ENTRY = z.union([z.object({ service: SERVICE }), z.object({ node: NODE })]);
const VOLUME = z.string().regex(/^[\w.-]{1,255}$/);
/** A task chooses its paths, and the stored status, which names them, must stay small. */
const PATH = TEXT.transform((path) => path.slice(0, 255));
const TASK_DATA = z.object({
  service: TEXT,
  path: PATH,
  file: PATH,
  source: PATH.transform((one) => one || undefined),
  stoppedContainer: z
    .string()
    .regex(/^[0-9a-f]{12}$/)
    .optional(),
});
const COPY_ENTRY = z.union([
  z.object({ volume: VOLUME }),
  z.object({ saved: VOLUME }),
  z.object({ data: TASK_DATA }),
  z.object({ isUnfinished: z.literal(true) }),
  z.object({ image: z.string() }),
]);

/**
 * Parses a manager's list of services and nodes (the SSM document `impact`, with `workloads`).
 * @returns `undefined` for any other text
 */
export function parseWorkloads(text: string, instanceId: string): WorkloadsSeen | undefined {
  return parseListReport(text, instanceId, { ...FORMAT, name: 'workloads' }, (lines, isCut) => {
    const entries = lines.map((line) => parseJsonField('workload', line, WORKLOAD_ENTRY));
    const nodes = entries.flatMap((entry) => ('node' in entry ? entry.node : []));
    const services = entries.flatMap((entry) => ('service' in entry ? entry.service : []));
    return { services, nodes: isCut ? undefined : nodes };
  });
}

/**
 * Parses which data and images a machine has locally (the SSM document `impact`, with `copies`).
 * @returns `undefined` for any other text
 */
export function parseCopies(text: string, instanceId: string): LocalCopies | undefined {
  return parseListReport(text, instanceId, { ...FORMAT, name: 'copies' }, (lines) => {
    const entries = lines.map((line) => parseJsonField('copy', line, COPY_ENTRY));
    return {
      volumes: entries.flatMap((entry) => ('volume' in entry ? entry.volume : [])),
      images: entries.flatMap((entry) => ('image' in entry ? entry.image : [])),
      saved: entries.flatMap((entry) => ('saved' in entry ? entry.saved : [])),
      taskData: entries.flatMap((entry) => ('data' in entry ? entry.data : [])),
      isUnfinished: entries.some((entry) => 'isUnfinished' in entry),
    };
  });
}
