import type { StackChange } from '../../model/stack-plan.ts';
import type { PlanFindings } from '../findings.ts';
import type { OwnedDisks } from '../inventory/owned-disks.ts';
import type { RuleContext } from '../rule.ts';

/** The stack as a plan would leave it. `planned` has the final specs of all services, also of the unchanged ones. */
export interface PlannedState extends RuleContext {
  readonly changes: readonly StackChange[];
  readonly owned: OwnedDisks;
}

/**
 * One of the checks that judge the stack as a plan would leave it. A check has no side effects, and changes no service.
 */
export type ResultCheck = (state: PlannedState) => PlanFindings;
