import * as z from 'zod';
import { printableLine } from '../../../base/text/printable.ts';
import type {
  EngineProbe,
  MachineProbe,
  RaftAge,
  SoftwareState,
  SwarmNode,
} from '../../../cluster/seen/observation.ts';
import { type PagedList, partOfList } from '../node-pages.ts';
import { fileSystemsOf, linksOf, parseVolumeUse } from './disk-lines.ts';
import { checkCount, optionalText, PACKED, readNodes } from './node-lines.ts';
import { choice, json, matched, ReportError, ReportFields, shown, wholeNumber } from './report-fields.ts';
import { rolesOf } from './role-line.ts';
import { servicesOf } from './service-lines.ts';

/** `templates/README.md` describes the format of the report. */
export type ParsedReport =
  | {
      readonly ok: true;
      readonly probe: MachineProbe;
      /** Where to read the other nodes, if the list is too long for the report. */
      readonly more: PagedList | undefined;
    }
  | { readonly ok: false; readonly reason: string };

const VERSION = 'everswarm-probe 1';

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
  'missing',
  'logs',
  'roles',
  'free',
  'used',
  'root-free',
  'file-system',
  'root-file-system',
  'mounted',
  'raft',
  'raft-age',
  'certificate',
  'software',
  'engine',
  'info',
  'nodes',
  PACKED,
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
    return { ok: true, ...parse(text) };
  } catch (error) {
    if (error instanceof ReportError) return { ok: false, reason: error.message };
    throw error;
  }
}

function parse(text: string): { probe: MachineProbe; more: PagedList | undefined } {
  const facts = new ReportFields(FACTS);
  const lines = readNodes(text, VERSION, facts);
  const fact = (name: string) => facts.required(name);
  const { nodes, more } = listed(fact('nodes'), lines);
  const volumeMounted = choice('mounted', fact('mounted'), ['yes', 'no']) === 'yes';
  const raft = choice('raft', fact('raft'), ['present', 'none']);
  const clock = wholeNumber('clock', fact('clock')) * 1000;
  const disks = facts.optional('disks');
  const roles = facts.optional('roles');
  const [used, rootFree] = [facts.optional('used'), facts.optional('root-free')];
  const probe = {
    instanceId: matched('instance', fact('instance'), /^i-[0-9a-f]{8,17}$/),
    bootId: matched('boot-id', fact('boot-id'), /^[0-9a-f-]{36}$/),
    uptimeSeconds: wholeNumber('uptime', fact('uptime')),
    clock,
    boot: boot(fact('boot')),
    missingPackages: shownIfAny(facts.optional('missing')),
    unsentLogs: shownIfAny(facts.optional('logs')),
    ...(roles !== undefined && { roles: rolesOf(roles) }),
    freeBytes: fact('free') === 'none' ? undefined : wholeNumber('free', fact('free')),
    ...(used !== undefined && { usedBytes: wholeNumber('used', used) }),
    ...(rootFree !== undefined && { rootFreeBytes: wholeNumber('root-free', rootFree) }),
    ...fileSystemsOf(facts.optional('file-system'), facts.optional('root-file-system')),
    volumeMounted,
    raftState: raft === 'none' && !volumeMounted ? ('unknown' as const) : raft,
    raftAge: raftAge(facts.optional('raft-age')),
    certificateEnds:
      fact('certificate') === 'none' ? undefined : wholeNumber('certificate', fact('certificate')) * 1000,
    software: software(facts.optional('software')),
    engine: engine(fact('engine'), facts.optional('info')),
    nodes,
    nodesComplete: more === undefined,
    services: listOf(facts.optional('services'), (value) => servicesOf(value, clock)),
    volumes: listOf(facts.optional('volumes'), parseVolumeUse),
    disks: disks === undefined ? undefined : linksOf(disks),
    hasCommitted: choice('write', facts.optional('write') ?? 'none', ['committed', 'failed', 'none']) === 'committed',
  };
  const isEngineLate = fact('engine') === 'late' || hasTimedOut(probe.engine, fact('nodes'));
  return { probe: { ...probe, ...(isEngineLate && { isEngineLate }) }, more };
}

/** The script's own words for a request that it has given up. */
const GAVE_UP = /^(docker info did not answer|failed no answer) within \d+ s$/;

/** False if either request has an error of the engine, such as that the Swarm has no leader. */
function hasTimedOut(engine: EngineProbe, nodes: string): boolean {
  const ofInfo = engine.state === 'up' ? engine.error : undefined;
  const ofNodes = nodes.startsWith('failed ') ? nodes : undefined;
  const errors = [ofInfo, ofNodes].filter((error) => error !== undefined);
  return errors.length > 0 && errors.every((error) => GAVE_UP.test(error));
}

function boot(value: string): MachineProbe['boot'] {
  if (value === 'running' || value === 'done') return { state: value };
  const failed = /^failed (.+)$/.exec(value);
  if (failed?.[1] !== undefined) return { state: 'failed', reason: printableLine(failed[1]) };
  throw new ReportError(`"boot" is ${shown(value)}, not running, done or failed with a reason`);
}

function software(value = 'none'): SoftwareState {
  if (value === 'none' || value === 'starting' || value === 'ok') return { state: value };
  const failed = /^failed (.+)$/.exec(value);
  if (failed?.[1] !== undefined) return { state: 'failed', reason: printableLine(failed[1]) };
  throw new ReportError(`"software" is ${shown(value)}, not none, starting, ok or failed with a reason`);
}

function shownIfAny(value: string | undefined): string | undefined {
  return value === undefined ? undefined : printableLine(value);
}

function raftAge(value: string | undefined): RaftAge | undefined {
  if (value === undefined || value === 'none') return undefined;
  const [index = '', changed = '', ...rest] = value.split(' ');
  if (rest.length > 0) throw new ReportError(`"raft-age" is ${shown(value)}`);
  return { index: wholeNumber('raft-age', index), writtenAt: wholeNumber('raft-age', changed) * 1000 };
}

function engine(value: string, info: string | undefined): EngineProbe {
  const state = choice('engine', value, ['up', 'late', 'down', 'stopped', 'failed']);
  if (state !== 'up') {
    if (info !== undefined) throw new ReportError('"info" is present although the engine is down');
    if (state === 'failed') return { state: 'down', failed: true };
    return state === 'stopped' ? { state: 'down', stopped: true } : { state: 'down' };
  }
  if (info === undefined) throw new ReportError('"info" is missing although the engine is up');
  const { nodeAddr, ...facts } = json('info', info, infoSchema);
  return { state: 'up', ...facts, nodeAddress: nodeAddr };
}

/**
 * People choose the texts of a service, and newer engines may report more about it. That must not cost the controller the
 * whole report, so a list that can't be read is only unknown.
 */
function listOf<T>(value: string | undefined, read: (value: string) => T): T | 'unknown' | undefined {
  if (value === undefined) return undefined;
  if (value === 'failed') return 'unknown';
  try {
    return read(value);
  } catch (error) {
    if (error instanceof ReportError) return 'unknown';
    throw error;
  }
}

interface Listed {
  /** `undefined` if the machine is not a manager or could not list them. */
  readonly nodes: readonly SwarmNode[] | undefined;
  readonly more: PagedList | undefined;
}

function listed(value: string, nodes: readonly SwarmNode[]): Listed {
  if (value === 'not-a-manager' || /^failed ./.test(value)) {
    if (nodes.length > 0) throw new ReportError(`${nodes.length} nodes are listed although "nodes" is ${shown(value)}`);
    return { nodes: undefined, more: undefined };
  }
  const part = /^part (.+)$/.exec(value)?.[1];
  if (part === undefined) {
    checkCount(nodes, wholeNumber('nodes', /^ok (.+)$/.exec(value)?.[1] ?? value));
    return { nodes, more: undefined };
  }
  const { count, list } = partOfList(part);
  checkCount(nodes, count);
  return { nodes, more: list };
}
