import { type Note, remark } from '../../../base/text/remarks.ts';
import { findAwaitedRunOnceServices } from '../../compose/order/start-order.ts';
import { hostPortsOf, type Mount, mountsOf, portsOf, type ServiceSpec, withValue } from '../../docker/service-spec.ts';
import { replicasOf } from '../../docker/spec-parts.ts';
import type { StackNow } from '../../model/stack-plan.ts';
import { hasAddress } from '../../swarm/addressed-service.ts';
import { hasCheck, staysUp } from '../../swarm/specs/check-settings.ts';
import { usesHostNetwork } from '../../swarm/specs/condition.ts';
import { outlineOf } from '../../swarm/specs/mounts.ts';
import { isSharing } from '../../swarm/specs/sharing.ts';
import { changesSpecPart, type ServiceDefault } from '../defaults.ts';
import { asLine, asNote } from '../findings.ts';
import { hasRoomForAnother } from '../places.ts';
import { isEvidentWorker, weighServerEvidence } from '../requests/servers.ts';
import type { PlannedService, RuleContext, RuleResult, ServiceCheck } from '../rule.ts';

/**
 * How long Swarm monitors a new task, in nanoseconds. Swarm's default of 5 s misses a program that gives up on its
 * database. Each update takes at least this long, because `deploy` waits for the result.
 */
export const UPDATE_MONITOR_NS = 15_000_000_000;
/**
 * The pause between the updates of two replicas, in nanoseconds. Swarm can take a task that exits with 0 for healthy
 * (decision 129). During the pause it notices that exit, and rolls back before it stops a second old task.
 */
const REPLICA_DELAY_NS = 2_000_000_000;
/** A restart delay of at least this many nanoseconds means that the service repeats a task, as cron would. */
const REPEATING_DELAY = 60_000_000_000;

const ORDER = ['UpdateConfig', 'Order'] as const;
const ON_FAILURE = ['UpdateConfig', 'FailureAction'] as const;
const MONITOR_PATH = ['UpdateConfig', 'Monitor'] as const;
const DELAY = ['UpdateConfig', 'Delay'] as const;
const ROLLBACK_ORDER = ['RollbackConfig', 'Order'] as const;

type Setting = readonly [
  path: typeof ORDER | typeof ON_FAILURE | typeof MONITOR_PATH | typeof DELAY | typeof ROLLBACK_ORDER,
  value: string | number,
];
/** All settings that `safeUpdates` may add to a service. */
const DEFAULTS: readonly Setting[] = [
  [ORDER, 'start-first'],
  [ON_FAILURE, 'rollback'],
  [MONITOR_PATH, UPDATE_MONITOR_NS],
  [DELAY, REPLICA_DELAY_NS],
  [ROLLBACK_ORDER, 'start-first'],
];

/**
 * The default `update_config` and `rollback_config`, which keep a service's old version serving until the new one
 * works: the new task starts first, and a failed update rolls back. Settings in the Compose files take precedence.
 */
export const safeUpdates: ServiceDefault = {
  // A running service gets these settings with any change of its spec, not only with new tasks. Swarm reads
  // `update_config` from the new spec, so the settings already apply to that same update.
  waitsFor: 'write',
  keep({ spec, current }) {
    const present = DEFAULTS.filter(([[config, field], value]) => current[config]?.[field] === value);
    return staysUp(spec) ? withDefaults(spec, present) : spec;
  },
  add: addSafeUpdates,
};

function addSafeUpdates(service: PlannedService, context: RuleContext): RuleResult {
  const { spec } = service;
  if (!staysUp(spec)) return {};
  const notes =
    hasAddress(spec) && !hasCheck(spec, context.evidence.images.get(service.name))
      ? [describeMissingHealthcheck(service.name)]
      : [];
  if (findUnsafeMount(spec) !== undefined) return { findings: notes.map(asNote) };
  const order = chooseUpdateOrder(service, context);
  const withOrder = withDefaults(spec, order.startsFirst ? [[ORDER, 'start-first']] : []);
  const withFailureAction = withDefaults(withOrder, getsRollback(service, context) ? [[ON_FAILURE, 'rollback']] : []);
  const startsFirst = withFailureAction.UpdateConfig?.Order === 'start-first';
  const rollsBack = withFailureAction.UpdateConfig?.FailureAction === 'rollback';
  // Swarm also pauses after the last replica, so a delay would only slow down a service with one replica.
  const hasSeveralTasks = (replicasOf(spec) ?? Infinity) > 1;
  const safe = withDefaults(withFailureAction, [
    ...(rollsBack ? [[MONITOR_PATH, UPDATE_MONITOR_NS] as const] : []),
    ...(rollsBack && startsFirst && hasSeveralTasks ? [[DELAY, REPLICA_DELAY_NS] as const] : []),
    ...(rollsBack && startsFirst ? [[ROLLBACK_ORDER, 'start-first'] as const] : []),
  ]);
  const lines = [
    ...(order.startsFirst ? [describeStartingFirst(service)] : []),
    ...(withFailureAction === withOrder ? [] : [remark('rollsBackOnFailure', 'a failed update rolls back')]),
  ];
  return { spec: safe, findings: [...(order.findings ?? []), ...lines.map(asLine), ...notes.map(asNote)] };
}

/** A change of a running service's order is no mere remark, because its team may rely on the previous order. */
function describeStartingFirst({ current }: PlannedService): Note {
  const changesOrder = current !== undefined && current.UpdateConfig?.Order !== 'start-first';
  if (changesOrder) return 'an update now starts the new task first, so two tasks run for a moment';
  return remark('startsNewTaskFirst', 'an update starts the new task first');
}

/** Whether a service gets `failure_action: rollback` as a default with its next change. */
export function getsRollback(service: PlannedService, { results, before }: RuleContext): boolean {
  const { name, spec } = service;
  if (!staysUp(spec) || spec.UpdateConfig?.FailureAction || findUnsafeMount(spec) !== undefined) return false;
  return !findAwaitedRunOnceServices(results.order).has(name) && mayRollBack(service, before);
}

/** Adds these settings to a spec's `UpdateConfig` and `RollbackConfig`, except those that the spec already has. */
function withDefaults(spec: ServiceSpec, settings: readonly Setting[]): ServiceSpec {
  return settings.reduce((result, [path, value]) => {
    const [config, field] = path;
    if (result[config]?.[field]) return result;
    // Without `Parallelism`, Swarm would replace all tasks at once.
    const base = result[config] ? result : withValue(result, [config], { Parallelism: 1 });
    return withValue(base, path, value);
  }, spec);
}

/** Whether a service gets `order: start-first` as a default, and what the plan says about that. */
type OrderChoice = Pick<RuleResult, 'findings'> & { readonly startsFirst?: true };

function chooseUpdateOrder(service: PlannedService, context: RuleContext): OrderChoice {
  const { spec, current } = service;
  if (spec.UpdateConfig?.Order) return {};
  const didStartFirst = current?.UpdateConfig?.Order === 'start-first';
  // The label `shared` says that a volume can have two writers, and not that a scheduler may run twice.
  const mayRunTwice = isSharing(spec) && !isEvidentWorker(service.name, spec);
  if (!(hasAddress(spec) || didStartFirst || mayRunTwice || isInnerServer(service, context))) return {};
  if (hasHostPort(spec)) return chooseStopFirst("two tasks can't share a port of their machine");

  const hasRoom = hasRoomToStartFirst(service, context);
  if (didStartFirst) return keepStartingFirst(service, hasRoom);
  if (hasRoom) return { startsFirst: true };
  return chooseStopFirst(`${isSharing(spec) ? "the disk's machine has no" : 'no machine has'} room for another one`);
}

/** Whether a service serves requests behind another service, and has a health check that tells when it is ready. */
function isInnerServer(service: PlannedService, context: RuleContext): boolean {
  if (!hasCheck(service.spec, context.evidence.images.get(service.name))) return false;
  return weighServerEvidence(service, context) === 'evident';
}

function hasRoomToStartFirst(
  { name, spec, current }: PlannedService,
  { planned, nodes, cluster }: RuleContext,
): boolean {
  const others = planned.flatMap((other) => (other.current === undefined && other.name !== name ? [other.spec] : []));
  return hasRoomForAnother({ spec, isNew: current === undefined, others, nodes, cluster: cluster.spec });
}

function chooseStopFirst(reason: string): OrderChoice {
  return { findings: [asLine(`an update stops the old task first, because ${reason}`)] };
}

function keepStartingFirst({ name, spec, current = {} }: PlannedService, hasRoom: boolean): OrderChoice {
  const note =
    `no machine has room for another task of ${name}, so its update will wait; add a machine, or add to deploy: ` +
    'update_config: { order: stop-first }';
  const shrinks = (replicasOf(spec) ?? 0) < (replicasOf(current) ?? 0);
  return { startsFirst: true, findings: hasRoom || shrinks ? [] : [asNote(note)] };
}

/** Says that an update will interrupt the requests to a running server, and which line avoids that, if one does. */
export const announcePause: ServiceCheck = (service, context) => {
  const { name, spec } = service;
  const isChecked = hasCheck(spec, context.evidence.images.get(name)) === true;
  if (!stopsBeforeReady(service, isChecked) || !changesSpecPart('tasks', service, context)) return [];
  const evidence = hasAddress(spec) ? 'evident' : weighServerEvidence(service, context);
  if (evidence === 'none') return [];

  const line = asLine('pauses until its new task is ready');
  const mustStopFirst = Boolean(spec.UpdateConfig?.Order) || findUnsafeMount(spec) !== undefined || hasHostPort(spec);
  if (mustStopFirst || !hasRoomToStartFirst(service, context)) return [line];
  const order = `${isChecked ? '' : 'give it a healthcheck, and '}add to deploy: update_config: { order: start-first }`;
  const remedy =
    evidence === 'evident'
      ? 'to avoid that pause, give it a healthcheck'
      : `if ${name} may run twice for a moment, ${order}`;
  return [line, asNote(`an update of ${name} stops the old task before the new one answers; ${remedy}`)];
};

/** Whether an update can stop all tasks of a running service before one of the new tasks is ready. */
function stopsBeforeReady({ spec, current }: PlannedService, isChecked: boolean): boolean {
  if (current === undefined || !staysUp(spec) || spec.UpdateConfig?.Order === 'start-first') return false;
  const replicas = Math.min(replicasOf(spec) ?? 1, replicasOf(current) ?? 1);
  const atOnce = spec.UpdateConfig?.Parallelism ?? 1;
  const takesTurns = isChecked && atOnce > 0 && atOnce < replicas;
  return replicas > 0 && !takesTurns;
}

function mayRollBack({ name, spec, current }: PlannedService, { conditions }: StackNow): boolean {
  // A service whose last update is paused gets no automatic rollback. Swarm would roll back to the spec of that failed
  // update, and stop the older tasks that still serve.
  if (conditions.get(name) === 'paused' && current?.RollbackConfig?.Order !== 'start-first') return false;
  // Only a service that is meant to keep running gets an automatic rollback. Swarm counts any task that ends as a
  // failure, even with exit code 0, so it would roll a migration back and run its old version again.
  const restart = spec.TaskTemplate?.RestartPolicy?.Condition || 'any';
  const repeats = (spec.TaskTemplate?.RestartPolicy?.Delay ?? 0) >= REPEATING_DELAY;
  if (restart === 'any' && !repeats) return true;
  // The service's restart policy would also suit a migration or a periodic job. So the service gets an automatic
  // rollback only if it looks like a server: it has ports or a health check, and its task has not ended. Ports and a
  // health check alone prove nothing, because a migration often inherits them from its app.
  const hasEnded = conditions.get(name) === 'finished' || conditions.get(name) === 'failed';
  return !hasEnded && (portsOf(spec).length > 0 || hasCheck(spec) === true);
}

/** Whether a mount's data outlives the service's tasks. An anonymous volume doesn't, because each task gets its own. */
function outlivesTask({ Type, Source, ReadOnly }: Mount): boolean {
  if (Type === 'bind') return !ReadOnly && !Source?.endsWith('.sock');
  return Type !== 'tmpfs' && Boolean(Source);
}

/**
 * Finds a mount whose data a second task or the previous version could harm. A service with such a mount gets neither
 * start-first updates nor automatic rollbacks as a default.
 */
export function findUnsafeMount(spec: ServiceSpec): Mount | undefined {
  return listUnsafeMounts(spec)[0];
}

export function listUnsafeMounts(spec: ServiceSpec): readonly Mount[] {
  const lasting = mountsOf(spec).filter(outlivesTask);
  if (!isSharing(spec)) return lasting;
  const shared = outlineOf(spec).mounts.filter(({ isShared, kind }) => isShared && kind !== 'local');
  return lasting.filter(({ Source, ReadOnly }) => !ReadOnly && !shared.some(({ volume }) => volume === Source));
}

function hasHostPort(spec: ServiceSpec): boolean {
  return usesHostNetwork(spec) || hostPortsOf(spec).length > 0;
}

function describeMissingHealthcheck(name: string): string {
  return `${name} has no healthcheck; unless its image has one, Swarm sends requests to a new task before it is ready`;
}
