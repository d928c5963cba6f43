import * as z from 'zod';
import { printableLine } from '../../../base/text/printable.ts';
import { SECOND } from '../../../base/time.ts';
import type {
  EngineProbe,
  MachineProbe,
  RaftAge,
  SoftwareState,
  SwarmNode,
} from '../../../cluster/seen/observation.ts';
import { type PagedList, parseListPart } from '../node-pages.ts';
import { parseDiskLinks, parseFileSystems, parseVolumeUse } from './disk-lines.ts';
import { checkNodeCount, optionalText, PACKED_NODES_LINE, parseReportNodes } from './node-lines.ts';
import {
  parseChoice,
  parseJsonField,
  parseWholeNumber,
  quoteReportValue,
  ReportError,
  ReportFields,
  requireMatch,
} from './report-fields.ts';
import { parseRolesLine } from './role-line.ts';
import { parseServicesLine } from './service-lines.ts';
import { parseWatchdogLine } from './watchdog-line.ts';

/** A probe's parsed report, or the reason why it is invalid. `templates/README.md` describes the report's format. */
export type ParsedReport =
  | {
      readonly ok: true;
      readonly probe: MachineProbe;
      /** Where to read the other nodes, if the list is too long for the report. */
      readonly more: PagedList | undefined;
    }
  | { readonly ok: false; readonly reason: string };

const VERSION = 'everswarm-probe 1';

/** The cluster's status stores the step of each booting machine, so a step must be short. */
const MAX_STEP_LENGTH = 60;

const infoSchema = z.strictObject({
  version: z.string(),
  nodeId: optionalText,
  nodeAddr: optionalText,
  localState: z.enum(['inactive', 'pending', 'active', 'error', 'locked']),
  controlAvailable: z.boolean(),
  error: optionalText,
  clusterId: optionalText,
});

const FACTS = [
  'instance',
  'boot-id',
  'uptime',
  'clock',
  'boot',
  'boot-step',
  'missing',
  'logs',
  'keepalive',
  'watchdog',
  'roles',
  'free',
  'used',
  'root-free',
  'file-system',
  'root-file-system',
  'growable',
  'mounted',
  'raft',
  'raft-age',
  'certificate',
  'software',
  'engine',
  'info',
  'nodes',
  PACKED_NODES_LINE,
  'services',
  'volumes',
  'disks',
  'write',
];

/**
 * Parses a probe's standard output. It is strict, so that a partial report or one of another version is never used. Any
 * text gives a probe or a reason, never an exception.
 */
export function parseProbeReport(text: string): ParsedReport {
  try {
    return { ok: true, ...parseProbe(text) };
  } catch (error) {
    if (error instanceof ReportError) return { ok: false, reason: error.message };
    throw error;
  }
}

function parseProbe(text: string): { probe: MachineProbe; more: PagedList | undefined } {
  const facts = new ReportFields(FACTS);
  const lines = parseReportNodes(text, VERSION, facts);
  const fact = (name: string) => facts.required(name);
  const { nodes, more } = checkNodeList(fact('nodes'), lines);
  const volumeMounted = parseChoice('mounted', fact('mounted'), ['yes', 'no']) === 'yes';
  const raft = parseChoice('raft', fact('raft'), ['present', 'none']);
  const clock = parseWholeNumber('clock', fact('clock')) * SECOND;
  const disks = facts.optional('disks');
  const roles = facts.optional('roles');
  const keepaliveFailure = printableIfPresent(facts.optional('keepalive'));
  const bootStep = printableIfPresent(facts.optional('boot-step')?.slice(0, MAX_STEP_LENGTH));
  const used = facts.optional('used');
  const rootFree = facts.optional('root-free');
  const probe = {
    instanceId: requireMatch('instance', fact('instance'), /^i-[0-9a-f]{8,17}$/),
    bootId: requireMatch('boot-id', fact('boot-id'), /^[0-9a-f-]{36}$/),
    uptimeSeconds: parseWholeNumber('uptime', fact('uptime')),
    clock,
    boot: parseBootState(fact('boot')),
    ...(bootStep && { bootStep }),
    missingPackages: printableIfPresent(facts.optional('missing')),
    unsentLogs: printableIfPresent(facts.optional('logs')),
    ...(keepaliveFailure && { keepaliveFailure }),
    ...parseWatchdogLine(facts.optional('watchdog')),
    ...(roles !== undefined && { roles: parseRolesLine(roles) }),
    freeBytes: fact('free') === 'none' ? undefined : parseWholeNumber('free', fact('free')),
    ...(used !== undefined && { usedBytes: parseWholeNumber('used', used) }),
    ...(rootFree !== undefined && { rootFreeBytes: parseWholeNumber('root-free', rootFree) }),
    ...parseFileSystems(facts.optional('file-system'), facts.optional('root-file-system')),
    ...(facts.optional('growable') === 'yes' && { isGrowable: true as const }),
    volumeMounted,
    raftState: raft === 'none' && !volumeMounted ? ('unknown' as const) : raft,
    raftAge: parseRaftAge(facts.optional('raft-age')),
    certificateEnds:
      fact('certificate') === 'none' ? undefined : parseWholeNumber('certificate', fact('certificate')) * SECOND,
    software: parseSoftwareState(facts.optional('software')),
    engine: engine(fact('engine'), facts.optional('info')),
    nodes,
    nodesComplete: more === undefined,
    services: parseOptionalList(facts.optional('services'), (value) => parseServicesLine(value, clock)),
    volumes: parseOptionalList(facts.optional('volumes'), parseVolumeUse),
    disks: disks === undefined ? undefined : parseDiskLinks(disks),
    hasCommitted:
      parseChoice('write', facts.optional('write') ?? 'none', ['committed', 'failed', 'none']) === 'committed',
  };
  const isEngineLate = fact('engine') === 'late' || hasTimedOut(probe.engine, fact('nodes'));
  return { probe: { ...probe, ...(isEngineLate && { isEngineLate }) }, more };
}

/** What the probe's script reports if a request to Docker has timed out. */
const TIMEOUT_MESSAGE = /^(docker info did not answer|failed no answer) within \d+ s$/;

/** True if the probe's requests to Docker failed only by timing out, and not with an error such as "no leader". */
function hasTimedOut(engine: EngineProbe, nodes: string): boolean {
  const infoError = engine.state === 'up' ? engine.error : undefined;
  const nodesError = nodes.startsWith('failed ') ? nodes : undefined;
  const errors = [infoError, nodesError].filter((error) => error !== undefined);
  return errors.length > 0 && errors.every((error) => TIMEOUT_MESSAGE.test(error));
}

function parseBootState(value: string): MachineProbe['boot'] {
  if (value === 'running' || value === 'done') return { state: value };
  const failed = /^failed (.+)$/.exec(value);
  if (failed?.[1] !== undefined) return { state: 'failed', reason: printableLine(failed[1]) };
  throw new ReportError(`"boot" is ${quoteReportValue(value)}, not running, done or failed with a reason`);
}

function parseSoftwareState(value = 'none'): SoftwareState {
  if (value === 'none' || value === 'starting' || value === 'ok') return { state: value };
  const failed = /^failed (.+)$/.exec(value);
  if (failed?.[1] !== undefined) return { state: 'failed', reason: printableLine(failed[1]) };
  throw new ReportError(`"software" is ${quoteReportValue(value)}, not none, starting, ok or failed with a reason`);
}

function printableIfPresent(value: string | undefined): string | undefined {
  return value === undefined ? undefined : printableLine(value);
}

function parseRaftAge(value: string | undefined): RaftAge | undefined {
  if (value === undefined || value === 'none') return undefined;
  const [index = '', changed = '', ...rest] = value.split(' ');
  if (rest.length > 0) throw new ReportError(`"raft-age" is ${quoteReportValue(value)}`);
  return { index: parseWholeNumber('raft-age', index), writtenAt: parseWholeNumber('raft-age', changed) * SECOND };
}

function engine(value: string, info: string | undefined): EngineProbe {
  const state = parseChoice('engine', value, ['up', 'late', 'down', 'stopped', 'failed']);
  if (state !== 'up') {
    if (info !== undefined) throw new ReportError('"info" is present although the engine is down');
    if (state === 'failed') return { state: 'down', failed: true };
    return state === 'stopped' ? { state: 'down', stopped: true } : { state: 'down' };
  }
  if (info === undefined) throw new ReportError('"info" is missing although the engine is up');
  const { nodeAddr, ...facts } = parseJsonField('info', info, infoSchema);
  return { state: 'up', ...facts, nodeAddress: nodeAddr };
}

/**
 * Parses the probe's list of services or volumes. An unreadable list only becomes `unknown`, and doesn't invalidate the
 * whole report, because people choose the texts of a service, and newer engines may report more about it.
 */
function parseOptionalList<T>(value: string | undefined, read: (value: string) => T): T | 'unknown' | undefined {
  if (value === undefined) return undefined;
  if (value === 'failed') return 'unknown';
  try {
    return read(value);
  } catch (error) {
    if (error instanceof ReportError) return 'unknown';
    throw error;
  }
}

interface NodeList {
  /** The Swarm's nodes, or `undefined` if the machine is not a manager or could not list them. */
  readonly nodes: readonly SwarmNode[] | undefined;
  readonly more: PagedList | undefined;
}

function checkNodeList(value: string, nodes: readonly SwarmNode[]): NodeList {
  if (value === 'not-a-manager' || /^failed ./.test(value)) {
    if (nodes.length > 0)
      throw new ReportError(`${nodes.length} nodes are listed although "nodes" is ${quoteReportValue(value)}`);
    return { nodes: undefined, more: undefined };
  }
  const part = /^part (.+)$/.exec(value)?.[1];
  if (part === undefined) {
    checkNodeCount(nodes, parseWholeNumber('nodes', /^ok (.+)$/.exec(value)?.[1] ?? value));
    return { nodes, more: undefined };
  }
  const { count, list } = parseListPart(part);
  checkNodeCount(nodes, count);
  return { nodes, more: list };
}
