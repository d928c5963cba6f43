import * as z from 'zod';
import type { SwarmNode } from '../../../cluster/seen/observation.ts';
import { json, ReportError, type ReportFields, reportLines, unpack } from './report-fields.ts';

/** Docker returns an empty string for "none". */
export const optionalText = z.string().transform((text) => (text === '' ? undefined : text));

const nodeSchema = z.strictObject({
  id: z.string().min(1),
  version: z.int().nonnegative(),
  hostname: z.string(),
  role: z.enum(['manager', 'worker']),
  availability: z.enum(['active', 'pause', 'drain']),
  state: z.enum(['ready', 'down', 'unknown', 'disconnected']),
  addr: z.string(),
  logicalId: optionalText,
  // Missing in reports of older versions.
  settings: optionalText.optional(),
  drained: optionalText.optional(),
  labelled: z.string().optional(),
  // Only in the leader's report.
  tasks: z.int().nonnegative().optional(),
  stopSeconds: z.int().nonnegative().optional(),
  manager: z
    .strictObject({
      reachability: z.enum(['reachable', 'unreachable', 'unknown']),
      leader: z.boolean(),
      addr: z.string(),
    })
    .nullable(),
});

/** In one report. Each node's random id takes 16 bytes, so not even 900 fit into 24,000 characters. */
const MOST_NODES = 1_000;

/** The compressed list of a report, as one of its facts. */
export const PACKED = 'nodes-gzip';

/** Reads a report. Adds its facts to `facts`, which must know `PACKED`. @returns the listed nodes @throws ReportError */
export function readNodes(text: string, version: string, facts: ReportFields): SwarmNode[] {
  const nodes: SwarmNode[] = [];
  for (const { name, value } of reportLines(text, version)) {
    if (name === 'node') nodes.push(swarmNode(value));
    else facts.add(name, value);
  }
  const packed = facts.optional(PACKED);
  return packed === undefined ? nodes : [...nodes, ...unpack(PACKED, packed, MOST_NODES).map(swarmNode)];
}

function swarmNode(value: string): SwarmNode {
  const { addr, manager, drained, settings, labelled, tasks, stopSeconds, ...facts } = json('node', value, nodeSchema);
  return {
    ...facts,
    address: addr,
    settings,
    drainedByUs: drained !== undefined,
    labelled,
    tasks,
    stopGrace: stopSeconds === undefined ? undefined : stopSeconds * 1000,
    raft:
      manager === null
        ? undefined
        : { reachability: manager.reachability, leader: manager.leader, address: manager.addr },
  };
}

/** Refuses an incomplete list, and a list with the same node twice. @throws ReportError */
export function checkCount(nodes: readonly SwarmNode[], count: number): void {
  if (count !== nodes.length) throw new ReportError(`"nodes" announces ${count} nodes, but ${nodes.length} are listed`);
  if (new Set(nodes.map(({ id }) => id)).size !== count) throw new ReportError('a node is listed twice');
}
