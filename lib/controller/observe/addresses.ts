import * as z from 'zod';
import type { CommandRunner } from '../../aws/ssm/run-command.ts';
import type { ProbeOutcome } from '../../cluster/seen/observation.ts';
import type { AddressedService, ServicesSeen } from '../../cluster/seen/services-seen.ts';
import { parseListReport } from './reports/list-report.ts';
import { json, ReportError, shown } from './reports/report-fields.ts';

/** The services that want an address, as a manager lists them. */
export type AddressList = Required<Pick<ServicesSeen, 'addressed' | 'isCut'>>;

/** Both ways to ask machines. */
export interface MachineQuestions {
  /**
   * @param witnesses machines whose answers about the Swarm count
   * @param signal when it aborts, machines that have not answered are silent
   */
  probe(
    instanceIds: readonly string[],
    witnesses: ReadonlySet<string>,
    signal: AbortSignal,
  ): Promise<ReadonlyMap<string, ProbeOutcome>>;
  /** Asks managers which services want an address on the load balancer. @default there is none */
  listAddresses?(instanceIds: readonly string[], signal: AbortSignal): Promise<ReadonlyMap<string, AddressList>>;
}

interface Asked {
  readonly instanceIds: readonly string[];
  readonly witnesses: ReadonlySet<string>;
  /** Whether services can have addresses. */
  readonly hasIngress: boolean;
  readonly signal: AbortSignal;
}

/** Probes machines. Meanwhile, the managers among them list the services that want an address. */
export async function askMachines(
  questions: MachineQuestions,
  { instanceIds, witnesses, hasIngress, signal }: Asked,
): Promise<ReadonlyMap<string, ProbeOutcome>> {
  const managers = instanceIds.filter((id) => witnesses.has(id));
  const [answers, lists] = await Promise.all([
    questions.probe(instanceIds, witnesses, signal),
    hasIngress && managers.length > 0 ? questions.listAddresses?.(managers, signal) : undefined,
  ]);
  if (lists === undefined) return answers;
  return new Map([...answers].map(([id, outcome]) => [id, withAddresses(outcome, lists.get(id))]));
}

/** No service has a label for moves. */
const NONE: ServicesSeen = { quietFor: 0, updating: 0, services: [] };

function withAddresses(outcome: ProbeOutcome, list: AddressList | undefined): ProbeOutcome {
  if (outcome.kind !== 'answered' || outcome.probe.services === 'unknown') return outcome;
  const services = { ...(outcome.probe.services ?? NONE), ...(list ?? { isCut: true }) };
  return { ...outcome, probe: { ...outcome.probe, services } };
}

/** Asks managers which services want an address. One that gives no valid answer is not in the result. */
export async function observeAddresses(
  runner: CommandRunner,
  instanceIds: readonly string[],
  signal?: AbortSignal,
): Promise<ReadonlyMap<string, AddressList>> {
  const outcomes = await runner.run({ document: 'addresses', instanceIds, parameters: {}, signal });
  return new Map(
    [...outcomes].flatMap(([id, outcome]) => {
      const list = outcome.kind === 'finished' ? parseAddressReport(outcome.stdout, id) : undefined;
      return list === undefined ? [] : [[id, list] as const];
    }),
  );
}

const addressSchema = z.strictObject({
  id: z.string().min(1),
  name: z.string(),
  /** Seconds since the epoch. */
  created: z.int().nonnegative(),
  host: z.string(),
  path: z.string(),
  port: z.string(),
  health: z.string(),
  protocol: z.string(),
  privateHost: z.string().optional(),
  key: z.string().optional(),
  allow: z.string().optional(),
  /** `<in the container>:<on the machines>:<mode>`, separated by spaces. */
  ports: z.string(),
});

const FORMAT = { version: 'everswarm-addresses 1', name: 'services', most: 4_096 };

const PORT = /^(\d{1,5}):(\d{1,5}):(ingress|host)$/;

/** Reads the output of the document `addresses`. */
export function parseAddressReport(text: string, instanceId: string): AddressList | undefined {
  return parseListReport(text, instanceId, FORMAT, (lines, isCut) => ({
    addressed: lines.map(addressedService),
    isCut,
  }));
}

function addressedService(line: string): AddressedService {
  const { id, name, created, ports, ...labels } = json('address', line, addressSchema);
  return { id, name, createdAt: created * 1000, labels, ports: ports.split(' ').filter(Boolean).map(publishedPort) };
}

function publishedPort(text: string): AddressedService['ports'][number] {
  const [, target, published, mode] = PORT.exec(text) ?? [];
  if (mode === undefined) throw new ReportError(`"ports" has ${shown(text)}`);
  return { target: Number(target), published: Number(published), mode: mode === 'host' ? mode : 'ingress' };
}
