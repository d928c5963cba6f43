import { findTransitiveDependencies } from '../../compose/order/needs.ts';
import { nameOf, type ServiceSpec, shortName, withValue } from '../../docker/service-spec.ts';
import { FORCE_UPDATE } from '../../docker/spec-parts.ts';
import type { StackChange } from '../../model/stack-plan.ts';
import { runsOnce } from '../../swarm/specs/condition.ts';
import { isScheduled } from '../../swarm/specs/job-template.ts';
import { scalingOf } from '../../swarm/specs/scaling-of.ts';
import { changesSpecPart } from '../defaults.ts';
import { asLine } from '../findings.ts';
import type { PlannedService, RuleContext, RuleResult, ServiceRule } from '../rule.ts';

const REASONS = {
  paused: 'because Swarm paused its last update',
  failed: 'because its tasks fail',
  stopped: 'because it has no task, and its restart policy lets Swarm start none',
} as const;

const forceUpdateOf = (spec: ServiceSpec | undefined): number => spec?.TaskTemplate?.ForceUpdate ?? 0;

/**
 * Forces new tasks for a service whose spec would not cause them, in these cases:
 * - The service has the planned spec but doesn't run it. Swarm would otherwise resume a paused update with the failing
 * task, and stop the old task at once.
 * - The service runs once, and changes in any way. The tasks of an earlier run must not look like those of this run.
 * - The service's migration or release step must run again.
 * - The service depends on another service with `restart: true`, and that service gets new tasks.
 */
export function forceNewTasks(service: PlannedService, context: RuleContext): RuleResult {
  const { name, spec, current } = service;
  const { reruns } = context.intent;
  if (current === undefined || isScheduled(spec)) return {};
  const forced = withValue(spec, FORCE_UPDATE, forceUpdateOf(current) + 1);

  const reason = reruns.get(name);
  if (reason !== undefined) return { spec: forced, findings: [asLine(reason)] };
  if (changesSingleRun(service, context)) return { spec: forced };
  if (changesTasks(service, context)) return {};
  const stuck = explainWhyStuck(service, context);
  if (stuck !== undefined) return { spec: forced, findings: [asLine(stuck)] };
  const cause = findRestartedDependency(name, context);
  return cause === undefined
    ? {}
    : { spec: forced, findings: [asLine(`because ${cause.name} gets new tasks (restart: true)`)] };
}

/**
 * Forces new tasks only where the approved plan has forced them. Tasks come and go during a deployment, and that must
 * not change what the user has approved.
 */
export const forceApprovedTasks: ServiceRule = ({ name, spec, current }, { intent }) => {
  if (current === undefined || isScheduled(spec)) return {};
  const change = intent.approved?.changes.find((one) => one.kind === 'service' && one.name === name);
  const isDue = forceUpdateOf(change?.spec) > forceUpdateOf(current);
  return isDue ? { spec: withValue(spec, FORCE_UPDATE, forceUpdateOf(current) + 1) } : {};
};

function changesTasks(service: PlannedService, context: RuleContext): boolean {
  return service.current !== undefined && changesSpecPart('template', service, context);
}

function changesSingleRun(service: PlannedService, context: RuleContext): boolean {
  return service.current !== undefined && runsOnce(service.spec) && changesSpecPart('write', service, context);
}

function explainWhyStuck({ name, spec }: PlannedService, { stack, before, results }: RuleContext): string | undefined {
  const condition = before.conditions.get(name);
  if (condition === 'failed' && runsOnce(spec)) return 'because its last run did not succeed';
  if (condition === 'stopped') return results.order?.once.has(name) ? undefined : REASONS.stopped;
  const running = before.services.find((one) => shortName(nameOf(one), stack) === name);
  // An autoscaled service with a paused update gets new tasks even if all its tasks run, because the controller doesn't
  // scale a service while its update is paused.
  if (scalingOf(running?.Spec) && running?.UpdateStatus?.State?.endsWith('paused')) return REASONS.paused;
  return condition === 'paused' || condition === 'failed' ? REASONS[condition] : undefined;
}

/** Finds a service that gets new tasks, and on which the named service depends with `restart: true`. */
function findRestartedDependency(name: string, context: RuleContext): PlannedService | undefined {
  const { planned, results, intent } = context;
  const needs = [...(results.order?.needs ?? [])];
  const restarting = new Map(needs.map(([key, own]) => [key, own.filter((one) => one.restarts)]));
  const followed = findTransitiveDependencies(restarting, [name]);
  const getsTasks = (one: PlannedService): boolean =>
    changesSingleRun(one, context) ||
    changesTasks(one, context) ||
    explainWhyStuck(one, context) !== undefined ||
    intent.reruns.has(one.name);
  return planned.find((one) => followed.has(one.name) && getsTasks(one));
}

/** Whether a change only starts the tasks again. Then the service keeps its version. */
export function onlyForcesNewTasks({ verb, differences }: StackChange): boolean {
  return verb === 'change' && differences.every(({ kind }) => kind === 'tasks');
}
