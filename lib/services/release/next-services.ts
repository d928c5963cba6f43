import { findTransitiveDependencies, type ServiceNeed, type ServiceNeeds } from '../compose/order/needs.ts';
import type { StartOrder } from '../compose/results.ts';
import { mountsOf, nameOf, type ServiceSpec, shortName } from '../docker/service-spec.ts';
import { hasServed, listWrittenServiceChanges, type StackChange, type StackPlan } from '../model/stack-plan.ts';
import { listFixedPublishedPorts } from '../plan/order-changes.ts';
import { staysUp } from '../swarm/specs/check-settings.ts';
import { isJob } from '../swarm/specs/condition.ts';
import { isScheduled } from '../swarm/specs/job-template.ts';
import { runsSameProgram } from '../swarm/specs/same-program.ts';
import { hasServerPort, runsDatabaseServer } from '../swarm/specs/server-evidence.ts';
import type { GateVerdict } from './depends-on-conditions.ts';

/**
 * Sorts the services that a deployment has not created or updated yet by whether their `depends_on` conditions let them
 * go next.
 */
export interface ReleaseWave {
  /** The services whose `depends_on` conditions are met, so that they can be created or updated now. */
  readonly ready: readonly string[];
  /** The services that this deployment can never create or update, because a service that they need has failed. */
  readonly blocked: readonly string[];
  /** The services whose start or completion must be awaited before more services can be created or updated. */
  readonly awaited: readonly string[];
}

export interface WaveJudge {
  /**
   * Says whether one `depends_on` condition is met. Returns `undefined` if nothing has to be awaited, because it is
   * enough that the other service is created or updated earlier or at the same time.
   */
  need(need: ServiceNeed): GateVerdict | undefined;
  /**
   * Whether a service's update must wait although its dependencies are met, as when its previous migration still runs.
   */
  isBusy(name: string): boolean;
}

/**
 * Decides from `depends_on` which of the pending services can be created or updated next. Dependencies count through
 * services that don't change: if A needs an unchanged B, and B needs C, then A waits for C.
 * @param needs the dependencies, which must have no cycle
 */
export function chooseNextWave(needs: ServiceNeeds, pending: ReadonlySet<string>, judge: WaveJudge): ReleaseWave {
  const verdictsByService = new Map<string, GateVerdict>();
  const awaited = new Set<string>();
  const judgeNeed = (need: ServiceNeed): GateVerdict => {
    const before = judgeService(need.service);
    if (before !== 'met') return before;
    const verdict = judge.need(need);
    if (verdict === undefined) return 'met';
    if (pending.has(need.service)) return 'open';
    if (verdict === 'open') awaited.add(need.service);
    return verdict;
  };
  const decide = (name: string): GateVerdict => {
    const verdicts = (needs.get(name) ?? []).map((need) => {
      const verdict = judgeNeed(need);
      return verdict === 'failed' && !need.isRequired ? 'met' : verdict;
    });
    if (verdicts.includes('failed')) return 'failed';
    return verdicts.includes('open') || (pending.has(name) && judge.isBusy(name)) ? 'open' : 'met';
  };
  const judgeService = (name: string): GateVerdict => verdictsByService.getOrInsertComputed(name, decide);
  const listPendingWithVerdict = (verdict: GateVerdict) =>
    [...pending].filter((name) => judgeService(name) === verdict);
  return { ready: listPendingWithVerdict('met'), blocked: listPendingWithVerdict('failed'), awaited: [...awaited] };
}

type Plan = Pick<StackPlan, 'stack' | 'changes' | 'before'>;

function findCurrentSpec({ stack, before }: Plan, name: string): ServiceSpec {
  return before.services.find((service) => shortName(nameOf(service), stack) === name)?.Spec ?? {};
}

/**
 * Adds dependencies for published ports that move between services: if service B takes over a port from service A, then
 * B is updated after A. Any dependency of A that leads to B is dropped, because the two would otherwise wait for each
 * other.
 */
export function withPortHandovers(declaredNeeds: ServiceNeeds, plan: Plan): ServiceNeeds {
  const needs = new Map(declaredNeeds);
  const written = listWrittenServiceChanges(plan);
  for (const giver of written) {
    const keptPorts = listFixedPublishedPorts(giver.spec ?? {});
    const freedPorts = [...listFixedPublishedPorts(findCurrentSpec(plan, giver.name))].filter(
      (port) => !keptPorts.has(port),
    );
    for (const { name } of written.filter(({ spec }) =>
      freedPorts.some((port) => listFixedPublishedPorts(spec ?? {}).has(port)),
    )) {
      const remainingNeeds = (needs.get(giver.name) ?? []).filter(
        ({ service }) => !findTransitiveDependencies(needs, [service]).has(name),
      );
      needs.set(giver.name, remainingNeeds);
      needs.set(name, [...(needs.get(name) ?? []), { service: giver.name, ...HANDOVER }]);
    }
  }
  return needs;
}

const HANDOVER = { until: 'written', isRequired: true, restarts: false } as const;

/**
 * Lets a failing service wait for the databases that are down, and that this release starts. Its new task would
 * otherwise crash once more, and Swarm would then pause its update or roll it back, although the cause is fixed.
 * @param declaredNeeds all other dependencies, because a wait that would form a cycle with them is left out
 */
export function withRecoveringDatabases(declaredNeeds: ServiceNeeds, plan: Plan): ServiceNeeds {
  const needs = new Map(declaredNeeds);
  const servers = listWrittenServiceChanges(plan).filter(({ spec = {} }) => staysUp(spec));
  const databases = servers.filter(({ spec = {} }) => runsDatabaseServer(spec));
  const recovering = databases.filter(({ spec }) => !hasServed(plan.before, spec?.Name ?? ''));
  const isFailing = (name: string) => ['failed', 'paused'].includes(plan.before.conditions.get(name) ?? '');
  for (const { name } of servers.filter((one) => isFailing(one.name) && !databases.includes(one))) {
    // A failing service keeps its reservation until its update, so a database may have no room before that update.
    const holdsRoom = reservesResources(findCurrentSpec(plan, name));
    const awaited = recovering
      .filter(({ spec = {} }) => !(holdsRoom && reservesResources(spec)))
      .filter((database) => !findTransitiveDependencies(needs, [database.name]).has(name));
    needs.set(name, [...(needs.get(name) ?? []), ...awaited.map((one) => ({ service: one.name, ...RECOVERY }))]);
  }
  return needs;
}

const RECOVERY = { until: 'started', isRequired: false, restarts: false } as const;

/**
 * Lets each cron job wait for all migrations, also without `depends_on`. The job's next run would otherwise meet the old
 * schema with its new code, and keep that code if a migration fails. No service can wait for a job, so no cycle arises.
 */
export function withJobsAfterMigrations(order: StartOrder, plan: Plan): StartOrder {
  const written = listWrittenServiceChanges(plan);
  const swarmJobs = written.filter(({ spec = {} }) => isJob(spec)).map(({ name }) => name);
  const migrations = [...new Set([...order.once.keys(), ...swarmJobs])];
  const needs = new Map(order.needs);
  for (const { name } of written.filter(({ spec = {} }) => isScheduled(spec))) {
    const declared = needs.get(name) ?? [];
    const isDeclared = (migration: string) =>
      declared.some(({ service, until }) => service === migration && until === 'completed');
    const added = migrations.filter((one) => !isDeclared(one)).map((service) => ({ service, ...MIGRATION }));
    needs.set(name, [...declared, ...added]);
  }
  return { ...order, needs };
}

const MIGRATION = { until: 'completed', isRequired: true, restarts: false } as const;

/**
 * Whether a service that the plan removes must go before these changes are written, because they may need its port, its
 * data or its room. Otherwise the service keeps running until the end of the release.
 */
export function isInTheWay(plan: Plan, removed: string, written: readonly StackChange[]): boolean {
  const spec = findCurrentSpec(plan, removed);
  const reserves = reservesResources(spec);
  const occupied = new Set(listPortsAndMounts(spec));
  // A renamed worker must not run beside its old self. A renamed server may, because its visitors still need the old one.
  const isRenamed = ({ verb, spec: next = {} }: StackChange) =>
    verb === 'add' && !hasServerPort(spec) && runsSameProgram(spec, next);
  return written.some(
    (change) =>
      reserves || isRenamed(change) || listPortsAndMounts(change.spec ?? {}).some((claim) => occupied.has(claim)),
  );
}

function reservesResources(spec: ServiceSpec): boolean {
  return Object.values(spec.TaskTemplate?.Resources?.Reservations ?? {}).some(Boolean);
}

/** The published ports and the mount sources of a service, which another service may be unable to share. */
function listPortsAndMounts(spec: ServiceSpec): readonly string[] {
  return [...listFixedPublishedPorts(spec), ...mountsOf(spec).flatMap((mount) => mount.Source || [])];
}
