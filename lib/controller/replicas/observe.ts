import * as z from 'zod';
import type { CommandRunner } from '../../aws/ssm/run-command.ts';
import { SECOND } from '../../base/time.ts';
import { REPLICA_LIMITS } from '../../cluster/replicas/labels.ts';
import type { Sighting } from '../../cluster/seen/observation.ts';
import { type ListedAutoscaledService, type ReplicaList, UPDATE_STATES } from '../../cluster/seen/replica-list.ts';
import { NETWORK_USE } from '../../cluster/services/network-use.ts';
import { askForList, parseListReport } from '../observe/reports/list-report.ts';
import { parseJsonField } from '../observe/reports/report-fields.ts';
import type { UsageReport } from '../observe/reports/usage-report.ts';
import { observeUsage } from '../observe/usage.ts';

/** Asks a manager for the services that are scaled automatically by their CPU use. */
export async function listReplicas(
  runner: CommandRunner,
  via: string,
  signal?: AbortSignal,
): Promise<Sighting<ReplicaList>> {
  return await askForList(runner, { document: 'replicas', via, signal }, parseReplicaReport);
}

/** Asks machines what their tasks have used since the controller last asked. Silent machines are left out. */
export async function measureTasks(
  runner: CommandRunner,
  instanceIds: readonly string[],
  signal?: AbortSignal,
): Promise<ReadonlyMap<string, UsageReport>> {
  const run: CommandRunner['run'] = (request) =>
    runner.run({ ...request, parameters: { reader: 'controller' }, signal });
  const answers = await observeUsage({ run, instanceIds });
  return new Map([...answers].flatMap(([id, answer]) => (answer.seen ? [[id, answer.value]] : [])));
}

const FORMAT = { version: 'everswarm-replicas 1', name: 'replicas', most: REPLICA_LIMITS.services + 1 };

const amount = z.int().nonnegative();
/** IDs are restricted to Docker's format, because they become parameters of a command. */
const id = z.string().regex(/^[0-9a-z]{1,64}$/);

const SERVICE = z.strictObject({
  id,
  name: z.string().max(63),
  version: amount,
  mode: z.enum(['replicated', 'global', 'job']),
  replicas: amount,
  labels: z.record(z.string(), z.string()),
  reserved: amount,
  limit: amount,
  update: z.enum(UPDATE_STATES),
  deployed: amount.nullable(),
  tasks: z.array(z.tuple([amount, id.nullable(), z.enum(['running', 'starting', 'unplaced']), amount])),
  networks: z.array(NETWORK_USE).default([]),
});

/** Parses a manager's list of autoscaled services (SSM document `replicas`). @returns `undefined` for any other text */
export function parseReplicaReport(text: string, instanceId: string): ReplicaList | undefined {
  return parseListReport(text, instanceId, FORMAT, (lines, _, total) => ({ services: lines.map(parseService), total }));
}

function parseService(line: string): ListedAutoscaledService {
  const { deployed, tasks, ...service } = parseJsonField('service', line, SERVICE);
  return {
    ...service,
    deployedFor: deployed === null ? undefined : deployed * SECOND,
    tasks: tasks.map(([slot, nodeId, state, age]) => ({ slot, nodeId: nodeId ?? undefined, state, age: age * SECOND })),
  };
}
