import type { ServiceSpec } from '../docker/service-spec.ts';
import type { Difference } from '../docker/spec-parts.ts';
import type { Facts } from '../swarm/answers.ts';
import type { Conditions } from '../swarm/specs/condition.ts';

/** What the rules that keep a bad deployment harmless know about the Swarm. */
export interface Situation {
  readonly facts: Facts;
  readonly conditions: Conditions;
  /** The services that the controller doesn't scale, because Swarm has paused their update. By their short names. */
  readonly unscaled: ReadonlySet<string>;
  /** `compareSpecs` with the networks of the Swarm. */
  compare(from: ServiceSpec, to: ServiceSpec): readonly Difference[];
}
