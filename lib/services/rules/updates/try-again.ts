import { reachedFrom } from '../../compose/order/needs.ts';
import { type ServiceSpec, withValue } from '../../docker/service-spec.ts';
import { FORCE_UPDATE, onlyTemplate } from '../../docker/spec-parts.ts';
import type { StackChange } from '../../model/stack-plan.ts';
import { runsOnce } from '../../swarm/specs/condition.ts';
import { isScheduled } from '../../swarm/specs/job-template.ts';
import type { Adjustment, PlannedService } from '../adjust-specs.ts';
import type { SwarmSituation } from '../situation.ts';

const REASONS = { paused: 'because Swarm paused its last update', failed: 'because its tasks fail' } as const;

const forcedOf = (spec: ServiceSpec | undefined): number => spec?.TaskTemplate?.ForceUpdate ?? 0;

/**
 * Starts new tasks for a service whose spec would not cause them:
 * - It has the spec of the files but doesn't run it. Without new tasks, Swarm would resume a paused update with the failing
 *   task that it has, and stop the old one at once.
 * - It runs once, and changes in any way. So the tasks of an earlier run never look like those of this one.
 * - Its migration or release step must run again.
 * - It needs another service with `restart: true`, and that one gets new tasks.
 */
export function tryAgain({ conditions, unscaled, compare }: SwarmSituation): Adjustment {
  const changesTasks = ({ spec, current }: PlannedService): boolean =>
    current !== undefined && compare(onlyTemplate(current), onlyTemplate(spec)).length > 0;
  const changesOnce = ({ spec, current }: PlannedService): boolean =>
    current !== undefined && runsOnce(spec) && compare(current, spec).length > 0;
  const whyStuck = ({ name, spec }: PlannedService): string | undefined => {
    const condition = conditions.get(name);
    if (condition === 'failed' && runsOnce(spec)) return 'because its last run did not succeed';
    if (unscaled.has(name)) return REASONS.paused;
    return condition === 'paused' || condition === 'failed' ? REASONS[condition] : undefined;
  };
  return (service, { planned, results, options: { approved, again } }) => {
    const { name, spec, current } = service;
    if (current === undefined || isScheduled(spec)) return {};
    const forced = withValue(spec, FORCE_UPDATE, forcedOf(current) + 1);
    if (approved !== undefined) {
      // Tasks come and go while a deployment runs. That must not change what the operator has approved.
      const change = approved.changes.find((one) => one.kind === 'service' && one.name === name);
      return forcedOf(change?.spec) > forcedOf(current) ? { spec: forced } : {};
    }
    const reason = again?.get(name);
    if (reason !== undefined) return { spec: forced, lines: [reason] };
    if (changesOnce(service)) return { spec: forced };
    if (changesTasks(service)) return {};
    const stuck = whyStuck(service);
    if (stuck !== undefined) return { spec: forced, lines: [stuck] };
    const needs = [...(results?.order?.needs ?? [])];
    const followed = reachedFrom(new Map(needs.map(([key, own]) => [key, own.filter((one) => one.restarts)])), [name]);
    const cause = planned.find(
      (one) =>
        followed.has(one.name) && (changesOnce(one) || changesTasks(one) || whyStuck(one) || again?.has(one.name)),
    );
    return cause === undefined ? {} : { spec: forced, lines: [`because ${cause.name} gets new tasks (restart: true)`] };
  };
}

/** Whether a change only starts the tasks again. Then the service keeps its version. */
export function onlyTriesAgain({ verb, differences }: StackChange): boolean {
  return verb === 'change' && differences.every(({ what }) => what === 'tasks');
}
