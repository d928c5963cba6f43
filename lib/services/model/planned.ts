import type { IngressDeployment, IngressSpec } from '../../spec/spec.ts';
import type { Bundle } from '../compose/bundle.ts';
import type { SwarmInventory } from '../swarm/answers.ts';
import type { ReleaseOpening } from '../swarm/manager.ts';
import type { PlanOptions, StackPlan } from './stack-plan.ts';

/** What an operator has approved. */
export interface PlannedStack extends PlanOptions {
  readonly bundle: Bundle;
  readonly plan: StackPlan;
}

export interface NextRelease extends ReleaseOpening {
  /** What runs is too large to keep. */
  readonly isTooLarge: boolean;
}

/** The load balancer, and what the spec says about the records that lead to it. */
export interface PlannedIngress {
  readonly deployment: IngressDeployment;
  readonly spec: IngressSpec;
}

export interface PlannedDeployment extends PlannedStack {
  /** `undefined` if no service wants an address. */
  readonly ingress: PlannedIngress | undefined;
  readonly release: NextRelease | undefined;
  /** `writeMarks` */
  readonly marks: ReadonlyMap<string, boolean>;
  readonly known: SwarmInventory | undefined;
}
