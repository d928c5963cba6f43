import { nameOf, shortName } from '../../docker/service-spec.ts';
import type { StackChange } from '../../model/stack-plan.ts';
import { isRun } from '../../swarm/specs/job-template.ts';
import type { PlanFindings } from '../findings.ts';
import type { OwnedDisks } from '../inventory/owned-disks.ts';
import type { PlannedService, RuleContext } from '../rule.ts';

/** The stack as a plan would leave it. `planned` has the final specs of all services, also of the unchanged ones. */
export interface PlannedState extends RuleContext {
  readonly changes: readonly StackChange[];
  readonly owned: OwnedDisks;
}

/**
 * One of the checks that judge the stack as a plan would leave it. A check has no side effects, and changes no service.
 */
export type ResultCheck = (state: PlannedState) => PlanFindings;

/** Lists all services that the stack has after the plan, also those that the plan doesn't touch. */
export function listServicesAfterPlan({ stack, planned, pruned, before }: RuleContext): readonly PlannedService[] {
  const touched = new Set([...planned.map(({ spec }) => spec), ...pruned].map(({ Name }) => Name));
  const untouched = before.services
    .filter(({ Spec }) => !touched.has(Spec.Name) && !isRun(Spec))
    .map(({ Spec }) => ({ name: shortName(nameOf({ Spec }), stack), spec: Spec, current: Spec, entry: undefined }));
  return [...planned, ...untouched];
}
