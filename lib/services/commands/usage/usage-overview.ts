import { compareText } from '../../../base/text/text-order.ts';
import type { Timestamp } from '../../../base/time.ts';
import type { InstanceSeen } from '../../../cluster/seen/observation.ts';
import type { Reservations, ServiceReservation } from '../../../controller/observe/reports/reservations-report.ts';
import type { ReportedResources, UsageReport } from '../../../controller/observe/reports/usage-report.ts';
import type { MachineAnswer } from '../../../controller/observe/usage.ts';
import { estimateSurcharge, type Surcharge } from '../../../spec/cost/busy-machine.ts';
import { isNamedAsRun } from '../../swarm/specs/job-template.ts';

/** What `top` shows. An unknown figure is `undefined`, and never 0. */
export interface UsageOverview {
  readonly cluster: string;
  readonly at: Timestamp;
  /** The services, the busiest first; `undefined` if no manager has listed them. */
  readonly services: readonly ServiceUsage[] | undefined;
  /**
   * Why `services` is incomplete or `undefined`, such as that no manager has answered. It is `undefined` if there is no
   * such problem.
   */
  readonly unlisted: string | undefined;
  /** The machines, sorted by group and IP address. */
  readonly machines: readonly MachineUsage[];
}

export interface ResourceAmounts {
  /** The number of CPUs: 1.5 keeps one and a half CPUs busy. */
  readonly cpus: number;
  readonly memoryBytes: number;
}

/** A reservation or a limit, which can lack the CPUs, the memory or both. */
export type DeclaredAmounts = { readonly [Key in keyof ResourceAmounts]: number | undefined };

export interface ServiceUsage {
  readonly name: string;
  readonly stack: string | undefined;
  /** The total use of the service's tasks that have figures; `undefined` if no task has figures. */
  readonly used: ResourceAmounts | undefined;
  /**
   * The CPUs and memory that all running tasks of the service reserve together. `limit` adds up their limits in the
   * same way.
   */
  readonly reserved: DeclaredAmounts;
  readonly limit: DeclaredAmounts;
  /** The service's running tasks, according to a manager. */
  readonly tasks: readonly TaskOverview[];
}

export interface TaskOverview {
  /**
   * The task's replica number in its service (Swarm's slot). `undefined` for a global service, and for a task without
   * CPU and memory figures.
   */
  readonly slot: number | undefined;
  /** The IP address of the task's machine. */
  readonly machine: string;
  readonly used: ResourceAmounts | undefined;
  readonly reserved: DeclaredAmounts;
  readonly limit: DeclaredAmounts;
}

export interface MachineUsage {
  readonly instanceId: string;
  readonly address: string | undefined;
  readonly group: string | undefined;
  readonly instanceType: string | undefined;
  /** Why the machine gave no figures. */
  readonly noAnswer: string | undefined;
  /** The CPU figures of the machine and its tasks are averages over this many seconds. */
  readonly seconds: number | undefined;
  /** What the whole machine uses, including the system and containers that are not tasks. */
  readonly used: ResourceAmounts | undefined;
  /** What the tasks of all services reserve on the machine; `undefined` unless a manager has listed all services. */
  readonly reserved: ResourceAmounts | undefined;
  readonly total: ResourceAmounts | undefined;
  /** What a burstable machine costs extra while it runs above its CPU baseline. */
  readonly surcharge: Surcharge | undefined;
}

export interface UsageFacts {
  readonly cluster: string;
  readonly at: Timestamp;
  /** The machines that were asked, with their answers. */
  readonly machines: readonly { readonly instance: InstanceSeen; readonly answer: MachineAnswer<UsageReport> }[];
  /** A manager's list of the services' reservations; `undefined` if the cluster has no Swarm. */
  readonly reservations: MachineAnswer<Reservations> | undefined;
  /** The services to show. @default all services */
  readonly chosen?: readonly ServiceReservation[] | undefined;
}

export function createUsageOverview({ cluster, at, machines, reservations, chosen }: UsageFacts): UsageOverview {
  const listed = reservations?.seen === true ? reservations.value : undefined;
  const reports = new Map(
    machines.flatMap(({ instance, answer }) => (answer.seen ? [[instance.privateIp, answer.value] as const] : [])),
  );
  const isTruncated = listed?.isCut === true;
  const truncationReason = isTruncated
    ? `a manager's report has room for only ${listed.services.length} services`
    : undefined;
  // The temporary services of a cron job's ended runs are left out, because they use no CPU or memory and would crowd
  // the list.
  const shownServices =
    chosen ?? listed?.services.filter((one, _, all) => one.running.size > 0 || !isNamedAsRun(one.name, all));
  return {
    cluster,
    at,
    services: shownServices?.map((service) => calculateServiceUsage(service, reports)).sort(busiestFirst),
    unlisted: reservations?.seen === false ? reservations.reason : truncationReason,
    machines: machines
      .map(({ instance, answer }) =>
        calculateMachineUsage(instance, answer, isTruncated ? undefined : listed?.services),
      )
      .sort(
        (a, b) =>
          compareText(a.group ?? '', b.group ?? '') || compareText(padIpAddress(a.address), padIpAddress(b.address)),
      ),
  };
}

/**
 * Adds up the use of a service's tasks. A worker can claim anything, so its report counts only for as many tasks of the
 * service as a manager sees on that worker.
 */
function calculateServiceUsage(
  service: ServiceReservation,
  reports: ReadonlyMap<string | undefined, UsageReport>,
): ServiceUsage {
  const { name, stack, running } = service;
  const perTask = { reserved: toDeclaredAmounts(service.reserved, 1), limit: toDeclaredAmounts(service.limit, 1) };
  const measured = [...running].flatMap(([machine, count]) => {
    const reportedTasks = reports.get(machine)?.tasks.filter((task) => task.service === name) ?? [];
    return Array.from({ length: count }, (_, index) => ({ machine, task: reportedTasks[index] }));
  });
  const figures = measured.flatMap(({ task }) => task?.used ?? []);
  return {
    name,
    stack,
    used: figures.length === 0 ? undefined : toResourceAmounts(sum(figures)),
    reserved: toDeclaredAmounts(service.reserved, measured.length),
    limit: toDeclaredAmounts(service.limit, measured.length),
    tasks: measured
      .map(({ machine, task }) => ({
        slot: task?.slot,
        machine,
        used: task && toResourceAmounts(task.used),
        ...perTask,
      }))
      .sort((a, b) => (a.slot ?? Number.MAX_VALUE) - (b.slot ?? Number.MAX_VALUE)),
  };
}

function calculateMachineUsage(
  { id, privateIp, group, instanceType }: InstanceSeen,
  answer: MachineAnswer<UsageReport>,
  services: readonly ServiceReservation[] | undefined,
): MachineUsage {
  const report = answer.seen ? answer.value : undefined;
  const reserved = services?.map((service) => multiply(service.reserved, service.running.get(privateIp ?? '') ?? 0));
  return {
    instanceId: id,
    address: privateIp,
    group,
    instanceType,
    noAnswer: answer.seen ? undefined : answer.reason,
    seconds: report?.seconds,
    used: report && toResourceAmounts(report.used),
    reserved: reserved && toResourceAmounts(sum(reserved)),
    total: report && toResourceAmounts(report.total),
    surcharge:
      report && estimateSurcharge(instanceType ?? '', Math.round((100 * report.used.cpus) / report.total.cpus)),
  };
}

/**
 * Sorts services by CPU use. Services without figures come before idle services, and services without tasks come last.
 */
function busiestFirst(a: ServiceUsage, b: ServiceUsage): number {
  return rankByLoad(b) - rankByLoad(a) || compareText(a.name, b.name);
}

function rankByLoad({ used, tasks }: ServiceUsage): number {
  // The rank counts hundredths of a CPU, as `top` shows them. Otherwise idle services would swap with each refresh.
  if (used) return Math.round(used.cpus * 100);
  return tasks.length > 0 ? 0.5 : -1;
}

function padIpAddress(address = ''): string {
  return address.replace(/\d+/g, (part) => part.padStart(3, '0'));
}

function sum(all: readonly ReportedResources[]): ReportedResources {
  const sumUp = (key: keyof ReportedResources) => all.reduce((total, resources) => total + resources[key], 0);
  return { cpus: sumUp('cpus'), memoryBytes: sumUp('memoryBytes') };
}

function multiply({ cpus, memoryBytes }: ReportedResources, count: number): ReportedResources {
  return { cpus: cpus * count, memoryBytes: memoryBytes * count };
}

function toResourceAmounts({ cpus, memoryBytes }: ReportedResources): ResourceAmounts {
  return { cpus: cpus / 1000, memoryBytes };
}

function toDeclaredAmounts(perTask: ReportedResources, count: number): DeclaredAmounts {
  const { cpus, memoryBytes } = toResourceAmounts(multiply(perTask, count));
  return { cpus: cpus || undefined, memoryBytes: memoryBytes || undefined };
}
