/** Turns the kernel's kills into words: which service used the memory, and which limit to write for it. */
import { bytesInWords, MIB } from '../../base/text/bytes.ts';
import { shortList } from '../../base/text/few.ts';
import { spellNumber } from '../../base/text/words.ts';
import type { WarningKind } from '../swarm-events.ts';
import type { MemoryKills, ServiceMemory } from './findings.ts';

export interface MemoryAdvice {
  readonly kind: Extract<WarningKind, 'machine-memory' | 'outside-memory' | 'memory-limit'>;
  /** The service to change, or the newest victim if no service is to blame. */
  readonly service: string;
  /** A clause that says what has happened. */
  readonly why: string;
  /** What to do, in complete sentences. */
  readonly remedy: string;
}

type MachineMemory = MemoryKills['memory'];

/**
 * The share of a machine's memory that a recommended memory limit leaves free, for cached files and for the growth of
 * the other services.
 */
const HEADROOM = 0.15;
const LIMIT_STEP = 32 * MIB;
/** The lowest memory limit worth recommending, because few programs start with less. */
const MIN_LIMIT = 64 * MIB;
const LIMIT_FIELD = 'deploy.resources.limits.memory';

/** The highest limit for each task of a service that leaves the other services what they have used. */
function computeMaxLimitPerTask({ total, services, rest }: MachineMemory, name: string): number {
  const usedByOthers = services.reduce((sum, { service, bytes }) => (service === name ? sum : sum + bytes), rest);
  const tasks = services.find(({ service }) => service === name)?.tasks ?? 1;
  const room = (total * (1 - HEADROOM) - usedByOthers) / tasks;
  return Math.floor(room / LIMIT_STEP) * LIMIT_STEP;
}

function limitLine(bytes: number): string {
  return `\`${LIMIT_FIELD}: ${Math.ceil(bytes / MIB)}M\``;
}

/**
 * Chooses the service to blame when a machine has run out of memory. A database is often the largest user by design, so
 * it gets the blame only if no other service has at least a quarter of what the services use.
 */
function findCulprit({ services }: MachineMemory): ServiceMemory | undefined {
  const largestFirst = services.toSorted((a, b) => b.bytes - a.bytes);
  const used = services.reduce((sum, { bytes }) => sum + bytes, 0);
  return largestFirst.find(({ isDatabase, bytes }) => !isDatabase && bytes >= used / 4) ?? largestFirst[0];
}

/**
 * Returns the bytes that programs outside the services used, if those programs are to blame. Docker and the system alone
 * often use more than each of many small services, so it also takes a third of the machine.
 */
function findOutsideUse({ total, services, rest, outside = rest }: MachineMemory): number | undefined {
  return outside > total / 3 && services.every(({ bytes }) => outside > bytes) ? outside : undefined;
}

const OUTSIDE_REMEDY =
  "Look for a person's command, a container from `docker run`, or a flavor's software: in `everswarm machine shell`, " +
  '`ps aux --sort -rss` lists the largest processes first. If they need that memory, use larger machines.';

function formatProcessCount(count: number): string {
  return `${spellNumber(count)} ${count === 1 ? 'process' : 'processes'}`;
}

/**
 * Explains that the kernel has killed processes of a service because the service reached its own memory limit, and
 * recommends a higher limit if the machine has room for it.
 */
export function adviseOnOwnLimit({ service, limit, count, survived, memory }: MemoryKills): MemoryAdvice {
  const current = limit ?? 0;
  const killed = `the kernel has killed ${formatProcessCount(count)} of ${service} in the last 10 min`;
  const outcome = survived > 0 ? ', although its task kept running' : '';
  const why = `${killed}${outcome}, because the service reached its own memory limit of ${bytesInWords(current)}`;
  const higher = Math.min(2 * current, computeMaxLimitPerTask(memory, service));
  const remedy =
    higher > current
      ? `Raise the limit of ${service} to ${limitLine(higher)}, and deploy. If the service keeps growing, look for a leak.`
      : `The machine has no room for a higher ${LIMIT_FIELD}. Let ${service} use less memory, or use larger machines.`;
  return { kind: 'memory-limit', service, why, remedy };
}

function adviseOnCulprit({ service, isDatabase }: ServiceMemory, memory: MachineMemory): string {
  const room = computeMaxLimitPerTask(memory, service);
  if (room < MIN_LIMIT) return 'The services need more memory than the machine has. Use larger machines, or add one.';
  const fewer = isDatabase ? 'smaller buffers or fewer connections' : 'fewer workers';
  return (
    `Give ${service} the limit ${limitLine(room)}, and deploy, so that it can't take the memory of other services. ` +
    `If it needs more, configure ${fewer}, or use larger machines.`
  );
}

/**
 * Explains that the kernel has killed processes because a whole machine ran out of memory, and says what has used
 * the memory. That is often not the service whose processes were killed.
 * @param kills the killed processes on one machine, by service
 * @returns `undefined` if nothing was killed, or it is unknown which services used the memory
 */
export function adviseOnFullMachine(kills: readonly MemoryKills[], machine: string): MemoryAdvice | undefined {
  const [newest] = kills.toSorted((a, b) => a.age - b.age);
  const culprit = newest && findCulprit(newest.memory);
  if (newest === undefined || culprit === undefined) return undefined;
  const count = kills.reduce((sum, serviceKills) => sum + serviceKills.count, 0);
  const victims = shortList(kills.map(({ service }) => service));
  const killed = `the kernel has killed ${formatProcessCount(count)} of ${victims} in the last 10 min`;
  const describeUse = (who: string, bytes: number) =>
    `${machine} ran out of memory while ${who} used ${bytesInWords(bytes)} of its ${bytesInWords(newest.memory.total)}`;

  const outside = findOutsideUse(newest.memory);
  if (outside !== undefined) {
    const why = `${describeUse('programs outside the services', outside)}; ${killed}`;
    return { kind: 'outside-memory', service: newest.service, why, remedy: OUTSIDE_REMEDY };
  }
  const limit = culprit.limit === null ? 'has no limit' : `may use ${bytesInWords(culprit.limit)} for each task`;
  const why = `${describeUse(`${culprit.service}, which ${limit},`, culprit.bytes)}; ${killed}`;
  return { kind: 'machine-memory', service: culprit.service, why, remedy: adviseOnCulprit(culprit, newest.memory) };
}
