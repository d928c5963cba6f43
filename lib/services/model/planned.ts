import type { IngressDeployment, IngressSpec } from '../../spec/spec.ts';
import type { Bundle } from '../compose/bundle.ts';
import type { Known } from '../swarm/answers.ts';
import type { Opening } from '../swarm/manager.ts';
import type { PlanOptions, StackPlan } from './stack-plan.ts';

/** What an operator has approved. */
export interface PlannedStack extends PlanOptions {
  readonly bundle: Bundle;
  readonly plan: StackPlan;
}

export interface NextRelease extends Opening {
  /** What runs is too large to keep. */
  readonly isTooLarge: boolean;
}

/** The load balancer, and what the spec says about the records that lead to it. */
export interface Ingress {
  readonly deployment: IngressDeployment;
  readonly spec: IngressSpec;
}

export interface PlannedDeployment extends PlannedStack {
  /** `undefined` if no service wants an address. */
  readonly ingress: Ingress | undefined;
  readonly release: NextRelease | undefined;
  /** `writeMarks` */
  readonly marks: ReadonlyMap<string, boolean>;
  readonly known: Known | undefined;
}
