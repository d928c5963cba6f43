/**
 * Decides which services people are warned about. A warning is about a service that runs, but harms itself or others.
 * It causes a message and shows in the views, and nothing else follows from it (Safety 17).
 */

import * as z from 'zod';
import { bytesInWords } from '../../base/text/bytes.ts';
import { MINUTE } from '../../base/time.ts';
import { ALMOST_FULL_PERCENT } from '../disks/fullness.ts';
import { type Stored, time } from '../stored.ts';
import { WARNING_KINDS } from '../swarm-events.ts';
import type { DiskUser, MachineDiskUse, MachineFinding, MemoryKills } from './findings.ts';
import { adviseOnLogs } from './log-advice.ts';
import { adviseOnFullMachine, adviseOnOwnLimit } from './memory-advice.ts';

export type ServiceWarning = Stored<typeof SERVICE_WARNING>;
export const SERVICE_WARNING = z.object({
  kind: z.enum(WARNING_KINDS),
  /** The service that a person should change. For `outside-memory`, it is the newest victim. */
  service: z.string(),
  /** The services whose processes the kernel has killed. */
  victims: z.array(z.string()),
  instanceId: z.string(),
  /** What has happened, as a clause. It never contains text from containers or machines. */
  why: z.string(),
  /** What to do, in complete sentences. */
  remedy: z.string(),
  /** True if the warning needs no message now, because another message will notify people if the trouble lasts. */
  isQuiet: z.boolean().optional(),
  /** When the machine last reported this warning. */
  seenAt: time,
  /** When the event `Service Warning` reported this warning. @default never */
  notifiedAt: time.optional(),
  /**
   * True if the machine no longer reports the warning. It stays in the record, so that its return causes no new
   * message.
   */
  isOver: z.boolean().optional(),
});

type FoundWarning = Omit<ServiceWarning, 'instanceId' | 'seenAt' | 'notifiedAt' | 'isOver'>;

/** What one machine has reported about the memory, disk space and logs of its services. */
export interface MachineFindings {
  readonly instanceId: string;
  /** The machine's fixed IP address (logical ID), or else its instance ID. */
  readonly name: string;
  readonly findings: readonly MachineFinding[];
}

export interface WarningsCheck {
  /** The machines that have answered. */
  readonly machines: readonly MachineFindings[];
  /** The services that a manager lists, each with whether people want messages about it. */
  readonly services: ReadonlyMap<string, { readonly isWatched: boolean }>;
  readonly now: number;
}

export interface WarningsVerdict {
  readonly warnings: readonly ServiceWarning[];
  /** The warnings that get a message now. */
  readonly due: readonly ServiceWarning[];
}

/**
 * How long a warning about a service is remembered after it has ended. If the warning returns within this time, people
 * get no second message.
 */
const REMEMBERED_FOR = 360 * MINUTE;
/** A machine that has been silent for this long is probably gone, and its warnings end. */
const MAX_SILENCE = 10 * MINUTE;
/** The maximum number of stored warnings. Every run of the controller reads them, so the record must stay small. */
const MAX_WARNINGS = 30;
/** The maximum number of warnings from one machine, so that a single machine can't fill the record. */
const MAX_PER_MACHINE = 5;

/** Keeps only the services that a manager lists, because a machine could put any name into its report on memory. */
function withKnownServices(kills: MemoryKills, isKnown: (service: string) => boolean): MemoryKills {
  const { services, rest, outside = rest } = kills.memory;
  const unknownBytes = services.reduce((sum, { service, bytes }) => (isKnown(service) ? sum : sum + bytes), 0);
  const knownServices = services.filter(({ service }) => isKnown(service));
  return { ...kills, memory: { ...kills.memory, services: knownServices, rest: rest + unknownBytes, outside } };
}

function findMemoryWarnings(kills: readonly MemoryKills[], machine: string): readonly FoundWarning[] {
  const onFullMachine = kills.filter(({ isAtOwnLimit }) => !isAtOwnLimit);
  const advice = adviseOnFullMachine(onFullMachine, machine);
  const victims = onFullMachine.map(({ service }) => service);
  const atOwnLimit = kills
    .filter(({ isAtOwnLimit }) => isAtOwnLimit)
    .map((serviceKills): FoundWarning => ({ ...adviseOnOwnLimit(serviceKills), victims: [serviceKills.service] }));
  return advice === undefined ? atOwnLimit : [{ ...advice, victims }, ...atOwnLimit];
}

const SPACE_IN_WORDS: Readonly<Record<Extract<DiskUser, { service: unknown }>['kind'], string>> = {
  task: 'the files of a running task',
  log: 'the log of a running task',
  ended: 'the files of an ended task',
  volume: 'the files in a local volume',
};

/**
 * Returns a warning that names the service which fills a machine's almost full disk, if one takes a fifth of the disk
 * or more. CloudWatch's alarms report each full disk anyway, but can't name a service.
 */
function findDiskWarnings(disk: MachineDiskUse, machine: string): readonly FoundWarning[] {
  const size = disk.used + disk.free;
  const percent = Math.ceil((100 * disk.used) / Math.max(1, size));
  const [largest] = disk.users.filter((user) => 'service' in user);
  if (percent < ALMOST_FULL_PERCENT || !largest?.service || largest.bytes < size / 5) return [];
  const taken = `${SPACE_IN_WORDS[largest.kind]} of ${largest.service}: ${bytesInWords(largest.bytes)}`;
  return [
    {
      kind: 'disk-space',
      service: largest.service,
      victims: [],
      why: `the disk of ${machine} is ${percent} % full, and much of that is ${taken}`,
      remedy: 'Run `everswarm doctor`, which names the files and the command that frees the space.',
    },
  ];
}

/**
 * Returns a warning for each service on this machine whose logs cost too much or lose lines. The amounts are added up
 * over all machines, because CloudWatch bills a service's lines from all of them.
 */
function findLogWarnings({ findings }: MachineFindings, { machines }: WarningsCheck): readonly FoundWarning[] {
  const logVolumes = (machineFindings: readonly MachineFinding[]) =>
    machineFindings.filter((finding) => finding.kind === 'logs');
  const everywhere = logVolumes(machines.flatMap((machine) => machine.findings));
  return logVolumes(findings).flatMap(({ service }): readonly FoundWarning[] => {
    const advice = adviseOnLogs(
      service,
      everywhere.filter((finding) => finding.service === service),
    );
    return advice === undefined ? [] : [{ kind: 'logs', service, victims: [], ...advice }];
  });
}

function findMachineWarnings(machine: MachineFindings, check: WarningsCheck): readonly FoundWarning[] {
  const { name, findings } = machine;
  const { services } = check;
  const isKnown = (service: string) => services.has(service);
  const kills = findings.flatMap((finding) =>
    finding.kind === 'kills' && isKnown(finding.service) ? [withKnownServices(finding, isKnown)] : [],
  );
  const spaceWarnings = findings.flatMap((finding) => (finding.kind === 'disk' ? findDiskWarnings(finding, name) : []));
  return [...spaceWarnings, ...findMemoryWarnings(kills, name), ...findLogWarnings(machine, check)]
    .filter(({ service }) => isKnown(service))
    .slice(0, MAX_PER_MACHINE);
}

/**
 * The key that identifies a warning. It leaves out the machine, so that a service with tasks on several machines gets
 * only one warning of each kind. One program outside the services can have a new victim each minute, and still gets
 * only one warning.
 */
function buildWarningKey({ kind, service }: FoundWarning): string {
  return kind === 'outside-memory' ? kind : `${kind} ${service}`;
}

/**
 * Decides what happens to a warning that this check didn't find again. A missing answer doesn't end a warning at once.
 */
function judgeUnconfirmedWarning(
  warning: ServiceWarning,
  { machines, services, now }: WarningsCheck,
): readonly ServiceWarning[] {
  const hasAnswered = machines.some(({ instanceId }) => instanceId === warning.instanceId);
  const silence = now - warning.seenAt;
  if (!hasAnswered && silence < MAX_SILENCE && services.has(warning.service)) return [warning];
  return warning.notifiedAt !== undefined && silence < REMEMBERED_FOR ? [{ ...warning, isOver: true }] : [];
}

export function judgeWarnings(before: readonly ServiceWarning[], check: WarningsCheck): WarningsVerdict {
  const { now, services } = check;
  const notified = new Map(before.map((warning) => [buildWarningKey(warning), warning.notifiedAt]));
  const current = new Map<string, ServiceWarning>();
  for (const machine of check.machines) {
    for (const warning of findMachineWarnings(machine, check)) {
      const key = buildWarningKey(warning);
      if (current.has(key) && warning.isQuiet) continue;
      current.set(key, { ...warning, instanceId: machine.instanceId, seenAt: now, notifiedAt: notified.get(key) });
    }
  }
  const earlier = before
    .filter((warning) => !current.has(buildWarningKey(warning)))
    .flatMap((warning) => judgeUnconfirmedWarning(warning, check));
  const all = [...current.values(), ...earlier].slice(0, MAX_WARNINGS);
  const isDue = ({ service, victims, isQuiet, isOver, notifiedAt }: ServiceWarning) =>
    notifiedAt === undefined &&
    !isQuiet &&
    !isOver &&
    [service, ...victims].some((name) => services.get(name)?.isWatched);
  return {
    warnings: all.map((warning) => (isDue(warning) ? { ...warning, notifiedAt: now } : warning)),
    due: all.filter(isDue),
  };
}

/** Returns those of the stored warnings that still apply. */
export function activeWarnings(stored: readonly ServiceWarning[] = []): readonly ServiceWarning[] {
  return stored.filter(({ isOver }) => !isOver);
}
