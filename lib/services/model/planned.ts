import type { Bundle } from '../compose/bundle.ts';
import type { SwarmInventory } from '../swarm/answers.ts';
import type { ReleaseOpening } from '../swarm/manager.ts';
import type { PlannedIngress, StackPlanInput } from './plan-input.ts';
import type { StackPlan } from './stack-plan.ts';

/** What an operator has approved. */
export interface PlannedStack {
  readonly input: StackPlanInput;
  readonly bundle: Bundle;
  readonly plan: StackPlan;
}

export interface NextRelease extends ReleaseOpening {
  /** What runs is too large to keep. */
  readonly isTooLarge: boolean;
}

export interface PlannedDeployment extends PlannedStack {
  /** `undefined` if no service wants an address. */
  readonly ingress: PlannedIngress | undefined;
  readonly release: NextRelease | undefined;
  /** The marks of disks whose first start was cut, by name: true sets one, and false removes it. */
  readonly marks: ReadonlyMap<string, boolean>;
  readonly known: SwarmInventory | undefined;
}
