import * as z from 'zod';
import type { CommandRunner } from '../../aws/ssm/run-command.ts';
import { SECOND } from '../../base/time.ts';
import type { ProbeOutcome } from '../../cluster/seen/observation.ts';
import type { AddressedService, ServicesSeen } from '../../cluster/seen/services-seen.ts';
import { parseListReport } from './reports/list-report.ts';
import { parseJsonField, quoteReportValue, ReportError } from './reports/report-fields.ts';

/** The services whose labels ask for a URL on the load balancer, as a manager lists them. */
export type AddressList = Required<Pick<ServicesSeen, 'addressed' | 'isCut'>>;

/**
 * The two ways to ask machines through Systems Manager: for their state (the probe), and for the services that want a
 * URL.
 */
export interface MachineQuestions {
  /**
   * Asks machines for their state and their view of the Swarm.
   * @param witnesses the machines whose answers about the Swarm count
   * @param signal when it aborts, machines that have not answered count as silent
   */
  probe(
    instanceIds: readonly string[],
    witnesses: ReadonlySet<string>,
    signal: AbortSignal,
  ): Promise<ReadonlyMap<string, ProbeOutcome>>;
  /** Asks managers which services want a URL on the load balancer. @default the managers are not asked */
  listAddresses?(instanceIds: readonly string[], signal: AbortSignal): Promise<ReadonlyMap<string, AddressList>>;
}

interface MachinesToAsk {
  readonly instanceIds: readonly string[];
  readonly witnesses: ReadonlySet<string>;
  /** True if the cluster has a load balancer, so that services can have URLs. */
  readonly hasIngress: boolean;
  readonly signal: AbortSignal;
}

/**
 * Asks machines for their state and their view of the Swarm. If the cluster has a load balancer, it asks the managers
 * at the same time which services want a URL, and adds that list to their answers.
 */
export async function askMachines(
  questions: MachineQuestions,
  { instanceIds, witnesses, hasIngress, signal }: MachinesToAsk,
): Promise<ReadonlyMap<string, ProbeOutcome>> {
  const managers = instanceIds.filter((id) => witnesses.has(id));
  const [answers, lists] = await Promise.all([
    questions.probe(instanceIds, witnesses, signal),
    hasIngress && managers.length > 0 ? questions.listAddresses?.(managers, signal) : undefined,
  ]);
  if (lists === undefined) return answers;
  return new Map([...answers].map(([id, outcome]) => [id, withAddresses(outcome, lists.get(id))]));
}

/** Used if a manager's report lists no services, because none has a label that lets the controller move it. */
const NO_MOVABLE_SERVICES: ServicesSeen = { quietFor: 0, updating: 0, services: [] };

function withAddresses(outcome: ProbeOutcome, list: AddressList | undefined): ProbeOutcome {
  if (outcome.kind !== 'answered' || outcome.probe.services === 'unknown') return outcome;
  const services = { ...(outcome.probe.services ?? NO_MOVABLE_SERVICES), ...(list ?? { isCut: true }) };
  return { ...outcome, probe: { ...outcome.probe, services } };
}

/** Asks managers which services want a URL. A manager that gives no valid answer is missing from the result. */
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
  /** When the service was created, in seconds since the Unix epoch. */
  created: z.int().nonnegative(),
  host: z.string(),
  path: z.string(),
  port: z.string(),
  health: z.string(),
  protocol: z.string(),
  privateHost: z.string().optional(),
  key: z.string().optional(),
  allow: z.string().optional(),
  balancerCheck: z.string().optional(),
  derivedCheck: z.string().optional(),
  /** The published ports as `<container port>:<machine port>:<mode>`, separated by spaces. */
  ports: z.string(),
});

const FORMAT = { version: 'everswarm-addresses 1', name: 'services', most: 4_096 };

const PORT = /^(\d{1,5}):(\d{1,5}):(ingress|host)$/;

/** Parses the output of the SSM document `addresses`. Returns `undefined` for any other text. */
export function parseAddressReport(text: string, instanceId: string): AddressList | undefined {
  return parseListReport(text, instanceId, FORMAT, (lines, isCut) => ({
    addressed: lines.map(parseAddressedService),
    isCut,
  }));
}

function parseAddressedService(line: string): AddressedService {
  const { id, name, created, ports, ...labels } = parseJsonField('address', line, addressSchema);
  return {
    id,
    name,
    createdAt: created * SECOND,
    labels,
    ports: ports.split(' ').filter(Boolean).map(parsePublishedPort),
  };
}

function parsePublishedPort(text: string): AddressedService['ports'][number] {
  const [, target, published, mode] = PORT.exec(text) ?? [];
  if (mode === undefined) throw new ReportError(`"ports" has ${quoteReportValue(text)}`);
  return { target: Number(target), published: Number(published), mode: mode === 'host' ? mode : 'ingress' };
}
