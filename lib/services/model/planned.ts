import type { Bundle } from '../compose/bundle.ts';
import type { SwarmInventory } from '../swarm/answers.ts';
import type { ReleaseOpening } from '../swarm/manager.ts';
import type { PlannedIngress, StackPlanInput } from './plan-input.ts';
import type { StackPlan } from './stack-plan.ts';

/** A plan that a person has approved, together with the input and the files that it was made from. */
export interface PlannedStack {
  readonly input: StackPlanInput;
  readonly bundle: Bundle;
  readonly plan: StackPlan;
}

export interface NextRelease extends ReleaseOpening {
  /** The specs of the running services are too large to store, so no rollback can return to them. */
  readonly isTooLarge: boolean;
}

export interface PlannedDeployment extends PlannedStack {
  /** The load balancer. It is `undefined` if no service wants a URL. */
  readonly ingress: PlannedIngress | undefined;
  readonly release: NextRelease | undefined;
  /**
   * The Docker configs to create (`true`) or remove (`false`) before the release, by name. Each config is a marker that
   * records one fact, such as that a disk's data may be incomplete because its service's first start was interrupted.
   */
  readonly marks: ReadonlyMap<string, boolean>;
  readonly known: SwarmInventory | undefined;
  /**
   * How the URL of each service answered just before the release, by the service's full name: it worked, or failed with
   * this HTTP status. A service is missing if it gave no answer.
   */
  readonly urlsBefore?: ReadonlyMap<string, 'works' | number> | undefined;
}
