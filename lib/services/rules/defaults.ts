/**
 * Decides when a service gets the default settings that `deploy` adds. A running service gets a new default only when
 * it changes anyway, so that deploying an unchanged Compose file restarts nothing, even with a newer version of
 * Everswarm.
 */

import { networksOf, type ServiceSpec } from '../docker/service-spec.ts';
import { pickTaskReplacingFields, pickTaskTemplate } from '../docker/spec-parts.ts';
import { networkNames } from '../swarm/answers.ts';
import { compareSpecs } from '../swarm/specs/compare-specs.ts';
import type { PlannedService, RuleContext, ServiceRule } from './rule.ts';

/**
 * A default setting that `deploy` adds to services although the Compose files don't ask for it, such as a longer start
 * period for a health check.
 */
export interface ServiceDefault {
  /** When a running service gets the default: when Swarm replaces its `tasks`, or with any `write` to its spec. */
  readonly waitsFor: 'tasks' | 'write';
  /**
   * Returns the service's planned Swarm spec, plus those parts of this default setting that the running service already
   * has.
   */
  keep(service: PlannedService & { readonly current: ServiceSpec }, context: RuleContext): ServiceSpec;
  /** The rule that adds the default setting to a service that is new, or that changes anyway. */
  readonly add: ServiceRule;
  /**
   * The rule that is applied instead of `add` to a running service that doesn't change, and so doesn't get the default
   * yet. It may warn, for example, but it must not make Swarm replace tasks. @default nothing happens
   */
  readonly meanwhile?: ServiceRule;
}

const PARTS = {
  networks: (spec: ServiceSpec): ServiceSpec => ({ TaskTemplate: { Networks: networksOf(spec) } }),
  template: pickTaskTemplate,
  tasks: pickTaskReplacingFields,
  write: (spec: ServiceSpec) => spec,
};

interface Comparison extends Pick<RuleContext, 'known'> {
  readonly part: keyof typeof PARTS;
  readonly current: ServiceSpec;
  readonly differs: boolean;
}

/**
 * Caches comparisons of specs. A dozen rules compare the same two specs, which would otherwise take half of the
 * planning time for a large stack.
 */
const comparisons = new WeakMap<ServiceSpec, readonly Comparison[]>();

/** Whether a service is new, or this part of its spec differs from the running one. */
export function changesSpecPart(
  part: keyof typeof PARTS,
  { current, spec }: Pick<PlannedService, 'current' | 'spec'>,
  { known }: Pick<RuleContext, 'known'>,
): boolean {
  if (current === undefined) return true;
  const earlier = comparisons.get(spec) ?? [];
  const same = earlier.find((one) => one.part === part && one.current === current && one.known === known);
  if (same !== undefined) return same.differs;
  const differs = compareSpecs(PARTS[part](current), PARTS[part](spec), networkNames(known)).length > 0;
  comparisons.set(spec, [...earlier, { part, current, known, differs }]);
  return differs;
}

/**
 * Creates a rule that lets a running service keep a default setting that an earlier `deploy` has added. If the setting
 * would replace tasks (`waitsFor: 'tasks'`), this rule must come before any rule that compares two specs.
 */
export function keepDefault({ keep }: ServiceDefault) {
  return ({ current, ...service }: PlannedService, context: RuleContext): { readonly spec: ServiceSpec } => ({
    spec: current === undefined ? service.spec : keep({ ...service, current }, context),
  });
}

/** Creates a rule that adds a default to a service if the service is new or changes anyway. */
export function addWhenDue(serviceDefault: ServiceDefault): ServiceRule {
  return (service, context) => {
    const { spec } = serviceDefault.waitsFor === 'tasks' ? service : keepDefault(serviceDefault)(service, context);
    if (changesSpecPart(serviceDefault.waitsFor, { ...service, spec }, context))
      return serviceDefault.add(service, context);
    return { spec, ...serviceDefault.meanwhile?.({ ...service, spec }, context) };
  };
}
