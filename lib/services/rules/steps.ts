/** Runs the steps that `guarantees.ts` lists. */

import type { PlanCommand, PlanIntent } from '../model/plan-input.ts';
import { attributeFindings, type PlanFindings } from './findings.ts';
import type { PlannedState, ResultCheck } from './result/planned-state.ts';
import type {
  AdjustedService,
  PlannedService,
  RuleContext,
  RuleResult,
  ServiceCheck,
  ServiceRule,
  StackRule,
} from './rule.ts';

/**
 * A command can plan three times: before its images are built, for the plan that the person sees, and again for the
 * remaining changes after the person has approved.
 */
export type PlanStage = 'beforeBuild' | 'shown' | 'approved';

/** When a step runs. */
export interface StepSchedule {
  /** @default all commands */
  readonly commands?: readonly PlanCommand[];
  /** @default all stages */
  readonly stages?: readonly PlanStage[];
}

export type RuleStep = StepSchedule &
  ({ readonly adjust: ServiceRule } | { readonly adjustAll: StackRule } | { readonly check: ServiceCheck });

/** A step that judges the stack as the plan would leave it. */
export type ResultStep = StepSchedule &
  (
    | { readonly check: (service: PlannedService, state: PlannedState) => PlanFindings }
    | { readonly checkAll: ResultCheck }
  );

export function selectDueSteps<Step extends StepSchedule>(steps: readonly Step[], intent: PlanIntent): readonly Step[] {
  const stage = stageOf(intent);
  return steps
    .filter(({ commands }) => commands?.includes(intent.command) ?? true)
    .filter(({ stages }) => stages?.includes(stage) ?? true);
}

function stageOf({ approved, isBeforeBuild }: PlanIntent): PlanStage {
  if (approved !== undefined) return 'approved';
  return isBeforeBuild ? 'beforeBuild' : 'shown';
}

/**
 * Collects each service's final spec and findings. A step is applied to every service before the next step begins, so
 * that each step sees what the earlier steps did to all services.
 */
export function applyRules(steps: readonly RuleStep[], context: RuleContext): readonly AdjustedService[] {
  let services = context.planned.map((service): AdjustedService => ({ ...service, findings: [] }));
  for (const step of steps) {
    const results = runStep(step, { ...context, planned: services });
    services = services.map((service) => {
      const { findings = [], ...changed } = results.get(service.name) ?? {};
      return { ...service, ...changed, findings: [...service.findings, ...attributeFindings(service.name, findings)] };
    });
  }
  return services;
}

function runStep(step: RuleStep, context: RuleContext): ReadonlyMap<string, RuleResult> {
  if ('adjustAll' in step) return step.adjustAll(context);
  const apply = (service: PlannedService): RuleResult =>
    'adjust' in step ? step.adjust(service, context) : { findings: step.check(service, context) };
  return new Map(context.planned.map((service) => [service.name, apply(service)]));
}

export function checkResult(steps: readonly ResultStep[], state: PlannedState): PlanFindings {
  return steps.flatMap((step) =>
    'checkAll' in step
      ? step.checkAll(state)
      : state.planned.flatMap((service) => attributeFindings(service.name, step.check(service, state))),
  );
}
