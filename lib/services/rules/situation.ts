import type { ServiceSpec } from '../docker/service-spec.ts';
import type { SpecDifference } from '../docker/spec-parts.ts';
import type { SwarmFacts } from '../swarm/answers.ts';
import type { PriorConditions } from '../swarm/specs/condition.ts';

/** What the rules that keep a bad deployment harmless know about the Swarm. */
export interface SwarmSituation {
  readonly facts: SwarmFacts;
  readonly conditions: PriorConditions;
  /** The services that the controller doesn't scale, because Swarm has paused their update. By their short names. */
  readonly unscaled: ReadonlySet<string>;
  /** `compareSpecs` with the networks of the Swarm. */
  compare(from: ServiceSpec, to: ServiceSpec): readonly SpecDifference[];
}
